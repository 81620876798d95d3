// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/command_words.h"

#include <algorithm>
#include <charconv>

namespace parley::resp {
namespace {

/// Whether the character matches the pattern's element at `at`, which is no star. Moves `at` past
/// the element.
bool matches_element(std::string_view pattern, std::size_t& at, char wanted) {
  const auto literal = [&] {
    if (pattern[at] == '\\' && at + 1 < pattern.size()) ++at;
    return static_cast<unsigned char>(pattern[at++]);
  };
  const auto character = static_cast<unsigned char>(wanted);
  if (pattern[at] == '?') return ++at, true;
  if (pattern[at] != '[') return literal() == character;
  ++at;
  const bool negated = at < pattern.size() && pattern[at] == '^';
  if (negated) ++at;
  bool found = false;
  while (at < pattern.size() && pattern[at] != ']') {
    const bool is_range = pattern[at] != '\\' && at + 2 < pattern.size() && pattern[at + 1] == '-';
    const unsigned char first = literal();
    unsigned char last = first;
    if (is_range) {
      last = static_cast<unsigned char>(pattern[at + 1]);
      at += 2;
    }
    found = found || (character >= std::min(first, last) && character <= std::max(first, last));
  }
  if (at < pattern.size()) ++at;
  return found != negated;
}

std::string in_capitals(std::string_view text) {
  std::string upper{text};
  for (char& c : upper) {
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  }
  return upper;
}

}  // namespace

std::optional<std::int64_t> integer_of(std::string_view word) {
  std::int64_t number = 0;
  std::from_chars(word.data(), word.data() + word.size(), number);
  if (std::to_string(number) != word) return std::nullopt;
  return number;
}

bool matches(std::string_view pattern, std::string_view text) {
  std::int64_t steps_left = INT64_MAX;
  return matches(pattern, text, steps_left);
}

bool matches(std::string_view pattern, std::string_view text, std::int64_t& steps_left) {
  // After a mismatch, the last star takes one more character.
  std::size_t p = 0;
  std::size_t t = 0;
  std::size_t star = std::string_view::npos;
  std::size_t taken = 0;
  const auto matches_next = [&] {
    const std::size_t first = p;
    const bool is_match = matches_element(pattern, p, text[t]);
    steps_left -= static_cast<std::int64_t>(p - first);
    return is_match;
  };
  while (t < text.size()) {
    if (--steps_left < 0) return false;
    if (p < pattern.size() && pattern[p] == '*') {
      star = p++;
      if (p == pattern.size()) return true;
      taken = t;
    } else if (p < pattern.size() && matches_next()) {
      ++t;
    } else if (star != std::string_view::npos) {
      p = star + 1;
      t = ++taken;
    } else {
      return false;
    }
  }
  for (; p < pattern.size() && pattern[p] == '*'; ++p) --steps_left;
  return p == pattern.size() && steps_left >= 0;
}

std::string quoted_word(std::string_view word) {
  constexpr std::size_t size_max = 128;
  return "'" + std::string{word.substr(0, size_max)} + "'";
}

CommandReply not_an_integer() {
  return failure("ERR value is not an integer or out of range");
}

void append_push_header(std::string& out, std::size_t count, Protocol protocol) {
  const std::size_t start = out.size();
  append_array_header(out, count);
  if (protocol == Protocol::Resp3) out[start] = '>';
}

std::optional<CommandReply> check_subcommand(const Words& words,
                                             std::span<const Subcommand> table) {
  const std::string command = in_capitals(words[0]);
  if (equal_words(words[1], "HELP")) {
    if (words.size() > 2)
      return failure("ERR wrong number of arguments for '" + lower_case(command) +
                     "|help' command");
    CommandReply::Array lines{{CommandReply::Status{command + " <subcommand>. Subcommands are:"}}};
    for (const Subcommand& each : table) {
      lines.push_back({CommandReply::Status{in_capitals(each.name)}});
    }
    return CommandReply{std::move(lines)};
  }
  const auto found = std::ranges::find_if(
      table, [&](const Subcommand& each) { return equal_words(each.name, words[1]); });
  if (found == table.end()) {
    return failure("ERR unknown subcommand " + quoted_word(words[1]) + ". Try " + command +
                   " HELP.");
  }
  const auto count = static_cast<std::int64_t>(words.size());
  if (found->arity >= 0 ? count == found->arity : count >= -found->arity) return std::nullopt;
  return failure("ERR wrong number of arguments for '" + lower_case(command) + "|" +
                 std::string{found->name} + "' command");
}

}  // namespace parley::resp
