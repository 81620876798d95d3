// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/settings.h"

#include <array>

#include "plugins/object/kv/commands.h"

namespace parley::kv {
namespace {

struct SettingSpec {
  std::string_view name;
  std::uint64_t initial;
  std::uint64_t min;
  std::uint64_t max;
  bool is_size = false;

  /// The default of a size is 0, which derives it from the quota.
  bool allows(std::uint64_t value) const {
    return value == initial || (value >= min && value <= max);
  }
};

/// Indexed by Setting. Changing a row needs a new cluster version.
constexpr std::array setting_specs = std::to_array<SettingSpec>({
    {"notify-keyspace-events", 0, 0, 2 * bit_of(EventClass::Keyevent) - 1},
    {"script-max-effects", 0, 64 << 10, 64 << 20, true},
    {"script-max-instructions", 1'000'000'000, 100'000, 1'000'000'000'000},
    {"script-max-memory", 0, 1 << 20, std::uint64_t{4} << 30, true},
    {"script-max-milliseconds", 3'000, 10, 60'000},
});

const SettingSpec& spec_of_setting(Setting setting) {
  return setting_specs[static_cast<std::size_t>(setting)];
}

std::optional<Setting> setting_named(std::string_view name) {
  for (std::size_t i = 0; i < setting_specs.size(); ++i) {
    if (is_word(name, setting_specs[i].name)) return static_cast<Setting>(i);
  }
  return std::nullopt;
}

std::optional<std::uint64_t> parse_setting(Setting setting, std::string_view word) {
  if (setting == Setting::KeyspaceEvents) return parse_event_classes(word);
  const SettingSpec& spec = spec_of_setting(setting);
  const std::string_view unit = spec.is_size && word.size() > 2 ? word.substr(word.size() - 2) : "";
  const int shift = is_word(unit, "kb")   ? 10
                    : is_word(unit, "mb") ? 20
                    : is_word(unit, "gb") ? 30
                                          : 0;
  if (shift > 0) word.remove_suffix(unit.size());
  const auto number = static_cast<std::uint64_t>(parse_integer(word).value_or(-1));
  if (number > spec.max || !spec.allows(number << shift)) return std::nullopt;
  return number << shift;
}

CommandReply invalid_setting(Setting setting, std::string_view word) {
  const SettingSpec& spec = spec_of_setting(setting);
  const std::string expected = setting == Setting::KeyspaceEvents
                                   ? "letters of 'Ag$lshzxetdnKE'"
                                   : std::to_string(spec.min) + ".." + std::to_string(spec.max);
  return error("CONFIG SET failed (possibly related to argument '" + std::string{spec.name} +
               "') - expected " + expected + ", found '" + printable(word) + "'");
}

}  // namespace

std::uint64_t Settings::get(Setting setting) const {
  const SettingSpec& spec = spec_of_setting(setting);
  const Entry* const entry = entries_.find(0, spec.name);
  return entry == nullptr ? spec.initial : entry->version();
}

void Settings::set(Setting setting, std::uint64_t value) {
  const SettingSpec& spec = spec_of_setting(setting);
  entries_.erase(0, spec.name);
  if (value != spec.initial) entries_.put(0, EntryPointer::make(spec.name, {}, value));
  event_classes_ = get(Setting::KeyspaceEvents);
}

bool Settings::append(std::string_view name, std::uint64_t value) {
  const std::optional<Setting> setting = setting_named(name);
  if (!setting || entries_.lower_bound(0, name)) return false;
  const SettingSpec& spec = spec_of_setting(*setting);
  if (name != spec.name || value == spec.initial || !spec.allows(value)) return false;
  set(*setting, value);
  return true;
}

CommandReply run_parley_settings(Call& call) {
  CommandReply::Map all;
  for (std::size_t i = 0; i < setting_specs.size(); ++i) {
    const auto setting = static_cast<Setting>(i);
    const std::uint64_t value = call.state.settings.get(setting);
    const std::string text =
        setting == Setting::KeyspaceEvents ? print_event_classes(value) : std::to_string(value);
    if (!call.take_room(setting_specs[i].name.size() + text.size(), 4)) return call.no_room();
    all.emplace_back(text_reply(setting_specs[i].name), text_reply(text));
  }
  return {std::move(all)};
}

CommandReply run_parley_configure(Call& call) {
  if (call.words.size() % 2 == 0) return syntax_error();
  Settings changed = call.state.settings;
  for (Words rest = call.words.subspan(1); !rest.empty(); rest = rest.subspan(2)) {
    const std::optional<Setting> setting = setting_named(rest[0]);
    if (!setting)
      return error("Unknown option or number of arguments for CONFIG SET - '" + printable(rest[0]) +
                   "'");
    const std::optional<std::uint64_t> value = parse_setting(*setting, rest[1]);
    if (!value) return invalid_setting(*setting, rest[1]);
    changed.set(*setting, *value);
  }
  call.state.settings = std::move(changed);
  return ok_reply();
}

}  // namespace parley::kv
