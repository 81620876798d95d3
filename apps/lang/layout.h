// SPDX-License-Identifier: Apache-2.0
//
// Lines of a source that is laid out anew.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace parley {

inline constexpr std::size_t format_columns_max = 100;

struct FormattedLine {
  std::size_t indent = 0;
  std::string text{};
  std::string comment{};  ///< Behind the text.
  bool gap = false;       ///< An empty line before it.
  /// Places in the text that stand below each other in neighbouring lines.
  std::vector<std::size_t> cells{};
};

/// As many columns as a person sees, roughly: code points.
std::size_t columns(std::string_view text);

/// Effect: cells and comments of neighbours stand below each other, where there is room.
std::string text_of(std::vector<FormattedLine> lines);

}  // namespace parley
