// SPDX-License-Identifier: Apache-2.0
#include "core/text/text.h"

#include <algorithm>

namespace parley {
namespace {

/// U+202A to U+202E and U+2066 to U+2069 make text look as if it stood in another order.
bool reorders(std::string_view sequence) {
  if (sequence.size() != 3) return false;
  const auto last = static_cast<unsigned char>(sequence[2]);
  return (sequence.starts_with("\xE2\x80") && last >= 0xAA && last <= 0xAE) ||
         (sequence.starts_with("\xE2\x81") && last >= 0xA6 && last <= 0xA9);
}

}  // namespace

std::size_t utf8_sequence_size(std::string_view text) {
  if (text.empty()) return 0;
  const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(text[at]); };
  const unsigned first = byte(0);
  if (first < 0x80) return 1;
  const std::size_t size = first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : 2;
  if (first < 0xC2 || first > 0xF4 || text.size() < size) return 0;
  for (std::size_t i = 1; i < size; ++i) {
    if ((byte(i) & 0xC0) != 0x80) return 0;
  }
  // Overlong forms, surrogates, and what lies beyond U+10FFFF (RFC 3629).
  const unsigned second = byte(1);
  if ((first == 0xE0 && second < 0xA0) || (first == 0xED && second > 0x9F) ||
      (first == 0xF0 && second < 0x90) || (first == 0xF4 && second > 0x8F)) {
    return 0;
  }
  return size;
}

std::size_t printable_sequence_size(std::string_view text) {
  const std::size_t size = utf8_sequence_size(text);
  if (size == 0 || reorders(text.substr(0, size))) return 0;
  const auto first = static_cast<unsigned char>(text.front());
  const bool c1_control = first == 0xC2 && static_cast<unsigned char>(text[1]) < 0xA0;
  return first < 0x20 || first == 0x7F || c1_control ? 0 : size;
}

bool is_printable(std::string_view text) {
  while (const std::size_t size = printable_sequence_size(text)) text.remove_prefix(size);
  return text.empty();
}

std::string printable(std::string_view text) {
  std::string shown;
  while (!text.empty()) {
    const std::size_t size = printable_sequence_size(text);
    shown += size == 0 ? "\xEF\xBF\xBD" : text.substr(0, size);
    text.remove_prefix(std::max<std::size_t>(1, utf8_sequence_size(text)));
  }
  return shown;
}

std::string shell_word(std::string_view text) {
  constexpr std::string_view plain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./,:=@%+";
  if (!text.empty() && text.find_first_not_of(plain) == std::string_view::npos) {
    return std::string{text};
  }
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string{"'\\''"} : std::string{c};
  return word + '\'';
}

bool is_snake_case(std::string_view word) {
  if (word.empty() || word.front() < 'a' || word.front() > 'z') return false;
  return word.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string_view::npos;
}

std::string snake_case(std::string_view name) {
  const auto is_upper = [&](std::size_t i) {
    return i < name.size() && name[i] >= 'A' && name[i] <= 'Z';
  };
  std::string result;
  for (std::size_t i = 0; i < name.size(); ++i) {
    const bool letter = (name[i] >= 'a' && name[i] <= 'z') || is_upper(i);
    if (result.empty() && !letter) continue;
    // A word begins with a capital that follows a small letter, or that a small one follows.
    const bool begins =
        is_upper(i) &&
        (!is_upper(i - 1) || (i + 1 < name.size() && name[i + 1] >= 'a' && name[i + 1] <= 'z'));
    if (begins && !result.empty() && result.back() != '_') result += '_';
    result += static_cast<char>(is_upper(i) ? name[i] - 'A' + 'a' : name[i]);
  }
  return result;
}

}  // namespace parley
