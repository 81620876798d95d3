// SPDX-License-Identifier: Apache-2.0
//
// What a command's output is shown on, and colours and line breaks for it. Output that no person
// watches has neither, because programs read it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace parley {

/// The default stands for a pipe or a file.
struct Screen {
  std::size_t columns = 0;
  bool has_colour = false;

  bool is_terminal() const { return columns > 0; }
};

/// What the system knows of a stream. A variable that is not set is empty.
struct OutputDevice {
  bool is_terminal = false;
  std::size_t columns = 0;  ///< 0: unknown.
  std::string_view term_variable{};
  std::string_view columns_variable{};
  std::string_view no_color_variable{};
};

/// Programs that drive a command through a terminal set TERM=dumb, so such a terminal counts as a
/// pipe unless COLUMNS gives its width, as it does in an editor's shell.
Screen screen_of(const OutputDevice& device);

enum class TextTone : std::uint8_t { Plain, Strong, Good, Caution, Bad };

std::string painted(std::string_view text, TextTone tone, const Screen& screen);

/// The columns that printable text takes on a terminal.
std::size_t display_width(std::string_view text);

/// Breaks printable text at spaces, and within a word only if that is wider than a line. There is
/// at least one line.
std::vector<std::string> wrapped_lines(std::string_view text, std::size_t width);

}  // namespace parley
