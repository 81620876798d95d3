// SPDX-License-Identifier: Apache-2.0
//
// Finds the words of a command that are keys, by its row in the table of commands.
#pragma once

#include <algorithm>

#include "plugins/object/kv/commands.h"

namespace parley::kv {

inline std::size_t counted_key_step(const CommandSpec& spec) {
  return spec.first_key == 0 && spec.key_step == 2 ? 2 : 1;
}

/// The keys whose positions depend on the other words, with any values between them.
inline Words movable_keys(const CommandSpec& spec, Words words) {
  if (spec.key_count_at < 0) {
    auto streams = words.begin();
    // A group or a consumer may be named STREAMS.
    while (streams != words.end() && !is_word(*streams, "streams"))
      streams += is_word(*streams, "group") && words.end() - streams > 2 ? 3 : 1;
    const Words rest{streams == words.end() ? streams : streams + 1, words.end()};
    return rest.first(rest.size() / 2);
  }
  // NOLINTNEXTLINE(bugprone-signed-char-misuse,cert-str34-c): it is a number, and no character.
  const auto at = static_cast<std::size_t>(spec.key_count_at);
  if (at == 0 || at >= words.size()) return {};
  const auto count = static_cast<std::size_t>(parse_integer(words[at]).value_or(0));
  const std::size_t step = counted_key_step(spec);
  return count <= (words.size() - at - 1) / step ? words.subspan(at + 1, count * step) : Words{};
}

/// Visits the words that are keys. Precondition: their number is right.
template <class Visit>
void for_each_key(const CommandSpec& spec, Words words, Visit&& visit) {
  const std::int64_t last = std::min<std::int64_t>(
      spec.last_key < 0 ? std::ssize(words) + spec.last_key : spec.last_key, std::ssize(words) - 1);
  // NOLINTNEXTLINE(bugprone-signed-char-misuse,cert-str34-c): it is a number, and no character.
  for (std::int64_t i = spec.first_key; i > 0 && i <= last; i += spec.key_step) {
    visit(words[static_cast<std::size_t>(i)]);
  }
  const Words movable = spec.key_count_at == 0 ? Words{} : movable_keys(spec, words);
  for (std::size_t i = 0; i < movable.size(); i += counted_key_step(spec)) visit(movable[i]);
  if (spec.more_keys != nullptr) std::ranges::for_each(spec.more_keys(words), visit);
}

}  // namespace parley::kv
