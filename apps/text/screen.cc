// SPDX-License-Identifier: Apache-2.0
#include "apps/text/screen.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "core/text/text.h"

namespace parley {
namespace {

constexpr std::size_t usual_terminal_columns = 80;

/// 0 unless the whole text is a number that a terminal could report.
std::size_t columns_named(std::string_view text) {
  std::uint16_t columns = 0;
  const auto [end, failure] = std::from_chars(text.data(), text.data() + text.size(), columns);
  return failure == std::errc{} && end == text.data() + text.size() ? columns : 0;
}

struct ShownCharacter {
  std::size_t bytes;
  std::size_t width;
};

/// Everything from U+3000 on counts as wide, except the replacement character. That overrates a few
/// scripts, whose lines then merely break early.
ShownCharacter first_character(std::string_view text) {
  const std::size_t bytes = std::max<std::size_t>(1, utf8_sequence_size(text));
  const bool is_wide = bytes > 1 && static_cast<unsigned char>(text.front()) >= 0xE3 &&
                       !text.starts_with("\xEF\xBF\xBD");
  return {bytes, is_wide ? 2U : 1U};
}

/// The bytes of the characters that fit into `width`, and at least those of the first one.
std::size_t bytes_within(std::string_view text, std::size_t width) {
  std::size_t bytes = 0;
  for (std::size_t used = 0; bytes < text.size();) {
    const ShownCharacter next = first_character(text.substr(bytes));
    used += next.width;
    if (used > width && bytes > 0) break;
    bytes += next.bytes;
  }
  return bytes;
}

}  // namespace

Screen screen_of(const OutputDevice& device) {
  if (!device.is_terminal) return {};
  const std::size_t named = columns_named(device.columns_variable);
  if (device.term_variable == "dumb") return {.columns = named};
  const std::size_t columns = device.columns > 0 ? device.columns : named;
  return {columns > 0 ? columns : usual_terminal_columns, device.no_color_variable.empty()};
}

std::string painted(std::string_view text, TextTone tone, const Screen& screen) {
  if (!screen.has_colour || tone == TextTone::Plain || text.empty()) return std::string{text};
  constexpr std::array codes = {"", "\x1b[1m", "\x1b[32m", "\x1b[33m", "\x1b[31m"};
  return codes.at(static_cast<std::size_t>(tone)) + std::string{text} + "\x1b[0m";
}

std::size_t display_width(std::string_view text) {
  std::size_t width = 0;
  while (!text.empty()) {
    const ShownCharacter next = first_character(text);
    width += next.width;
    text.remove_prefix(next.bytes);
  }
  return width;
}

std::vector<std::string> wrapped_lines(std::string_view text, std::size_t width) {
  std::vector<std::string> lines;
  do {
    std::size_t end = bytes_within(text, width);
    if (end < text.size()) {
      const std::size_t space = text.rfind(' ', end);
      if (space != std::string_view::npos && space > 0) end = space;
    }
    lines.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(text.size(), text.find_first_not_of(' ', end)));
  } while (!text.empty());
  return lines;
}

}  // namespace parley
