// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/notifications.h"

#include "plugins/object/kv/keys.h"

namespace parley::kv {
namespace {

/// Indexed by EventClass.
constexpr std::string_view event_class_letters = "$lszhtgxednKE";
constexpr std::uint64_t event_classes_of_a = bit_of(EventClass::New) - 1;

/// 0 for an unknown letter.
std::uint64_t event_classes_of(char letter) {
  if (letter == 'A') return event_classes_of_a;
  const std::size_t index = event_class_letters.find(letter);
  return index == std::string_view::npos ? 0 : std::uint64_t{1} << index;
}

}  // namespace

std::optional<std::uint64_t> parse_event_classes(std::string_view letters) {
  std::uint64_t bits = 0;
  for (const char letter : letters) {
    if (event_classes_of(letter) == 0) return std::nullopt;
    bits |= event_classes_of(letter);
  }
  return bits;
}

std::string print_event_classes(std::uint64_t bits) {
  std::string letters;
  for (const char letter : std::string_view{"Ag$lshzxetdnKE"}) {
    const std::uint64_t classes = event_classes_of(letter);
    if ((bits & classes) != classes) continue;
    letters += letter;
    bits &= ~classes;
  }
  return letters;
}

void publish_notification(State& state, std::size_t database, std::string_view event,
                          std::string_view key) {
  const auto publish = [&](EventClass channels, std::string channel, std::string_view suffix,
                           std::string_view payload) {
    if (!state.settings.notifies(channels)) return;
    channel.append(std::to_string(database)).append("__:").append(suffix);
    state.events.publish(channel, payload, state.version);
  };
  publish(EventClass::Keyspace, "__keyspace@", key, event);
  publish(EventClass::Keyevent, "__keyevent@", event, key);
}

}  // namespace parley::kv
