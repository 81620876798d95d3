// SPDX-License-Identifier: Apache-2.0
#include "apps/service/command_envelopes.h"

#include <algorithm>
#include <charconv>

#include "apps/service/data_commands.h"

namespace parley::resp {
namespace {

/// The number in the first word; 0 if there is none.
std::size_t leading_count(WordViews words) {
  std::uint32_t count = 0;
  if (!words.empty()) std::from_chars(words[0].data(), words[0].data() + words[0].size(), count);
  return count;
}

}  // namespace

std::size_t prefix_length(std::string_view first) {
  static constexpr std::pair<std::string_view, std::size_t> prefixes[] = {
      {"PARLEY.TICK", 1}, {"PARLEY.DB", 2},   {"PARLEY.AS", 3},
      {"PARLEY.WITH", 3}, {"PARLEY.TAKE", 4}, {"PARLEY.WAIT", 5}};
  for (const auto& [name, length] : prefixes) {
    if (first.size() == name.size() && equal_words(first, name)) return length;
  }
  return 0;
}

WordViews without_prefixes(WordViews words) {
  while (!words.empty()) {
    const std::size_t length = prefix_length(words[0]);
    if (length == 0 || length >= words.size()) break;
    words = words.subspan(length);
  }
  return words;
}

std::optional<std::vector<WordViews>> inner_commands(WordViews command) {
  if (command.empty()) return std::nullopt;
  const bool is_transaction = equal_words(command[0], "PARLEY.EXEC");
  if (!is_transaction && !equal_words(command[0], "PARLEY.BATCH")) return std::nullopt;
  WordViews rest = command.subspan(1);
  // The watched keys come first, each with its version.
  if (is_transaction) rest = rest.subspan(std::min(1 + 2 * leading_count(rest), rest.size()));
  std::vector<WordViews> commands;
  while (!rest.empty()) {
    const std::size_t count = std::min(leading_count(rest), rest.size() - 1);
    commands.push_back(rest.subspan(1, count));
    rest = rest.subspan(1 + count);
  }
  return commands;
}

}  // namespace parley::resp
