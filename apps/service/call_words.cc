// SPDX-License-Identifier: Apache-2.0
#include "apps/service/call_words.h"

#include <charconv>
#include <string>

namespace parley::resp {
namespace {

constexpr std::string_view call_blanks = " \t\r\n";
constexpr std::size_t call_words_max = 1'024;

std::string_view without_blanks(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(call_blanks), text.size()));
  return text.substr(0, text.find_last_not_of(call_blanks) + 1);
}

/// Takes what follows a backslash from `text`.
std::optional<char> take_escape(std::string_view& text) {
  constexpr std::string_view letters = "\\\"nrt";
  constexpr std::string_view meanings = "\\\"\n\r\t";
  if (text.empty()) return std::nullopt;
  if (const std::size_t at = letters.find(text.front()); at != std::string_view::npos) {
    text.remove_prefix(1);
    return meanings[at];
  }
  if (text.front() != 'x' || text.size() < 3) return std::nullopt;
  unsigned char byte = 0;
  const std::string_view digits = text.substr(1, 2);
  const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), byte, 16);
  if (read.ptr != std::to_address(digits.end())) return std::nullopt;
  text.remove_prefix(3);
  return static_cast<char>(byte);
}

/// Takes a string from `text`, which starts with its opening quote.
std::optional<std::string> take_quoted(std::string_view& text) {
  std::string bytes;
  for (text.remove_prefix(1); !text.empty();) {
    std::optional<char> next = text.front();
    text.remove_prefix(1);
    if (next == '"') return bytes;
    if (next == '\\') next = take_escape(text);
    if (!next) break;
    bytes += *next;
  }
  return std::nullopt;
}

/// Takes the text up to the next comma outside brackets and strings.
std::optional<std::string> take_bare_argument(std::string_view& text) {
  const std::string_view whole = text;
  std::size_t depth = 0;
  while (!text.empty() && (depth > 0 || text.front() != ',')) {
    const char next = text.front();
    if (next == '"') {
      if (!take_quoted(text)) return std::nullopt;
      continue;
    }
    if (next == '(' || next == '[' || next == '{') ++depth;
    if ((next == ')' || next == ']' || next == '}') && depth-- == 0) return std::nullopt;
    text.remove_prefix(1);
  }
  const std::string_view argument = without_blanks(whole.substr(0, whole.size() - text.size()));
  if (depth > 0 || argument.empty()) return std::nullopt;
  return std::string{argument};
}

/// `list` is what stands between the parentheses.
std::optional<Words> split_arguments(std::string_view name, std::string_view list) {
  Words words{std::string{name}};
  if (without_blanks(list).empty()) return words;
  while (words.size() < call_words_max) {
    list = without_blanks(list);
    std::optional<std::string> argument =
        list.starts_with('"') ? take_quoted(list) : take_bare_argument(list);
    if (!argument) break;
    words.push_back(*std::move(argument));
    list = without_blanks(list);
    if (list.empty()) return words;
    if (list.front() != ',') break;
    list.remove_prefix(1);
  }
  return std::nullopt;
}

std::optional<Words> split_at_blanks(std::string_view text) {
  Words words;
  for (; !text.empty(); text = without_blanks(text)) {
    if (words.size() == call_words_max) return std::nullopt;
    if (text.front() != '"') {
      words.emplace_back(text.substr(0, text.find_first_of(call_blanks)));
      text.remove_prefix(words.back().size());
      continue;
    }
    std::optional<std::string> word = take_quoted(text);
    if (!word || (!text.empty() && text.find_first_of(call_blanks) != 0)) return std::nullopt;
    words.push_back(*std::move(word));
  }
  return words;
}

}  // namespace

std::optional<Words> split_call(std::string_view text) {
  text = without_blanks(text);
  if (text.empty()) return std::nullopt;
  const std::size_t name_end = text.find_first_of(" \t\r\n(");
  if (name_end == std::string_view::npos || text[name_end] != '(') return split_at_blanks(text);
  if (name_end == 0 || text.back() != ')') return std::nullopt;
  return split_arguments(text.substr(0, name_end),
                         text.substr(name_end + 1, text.size() - name_end - 2));
}

}  // namespace parley::resp
