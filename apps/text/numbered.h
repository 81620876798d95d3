// SPDX-License-Identifier: Apache-2.0
//
// Turns one of an object's example methods into words that the object can parse.
#pragma once

#include <string>
#include <string_view>

namespace parley {

/// Replaces each "{n}".
inline std::string numbered(std::string words, std::size_t number) {
  constexpr std::string_view mark = "{n}";
  const std::string count = std::to_string(number);
  for (std::size_t at = words.find(mark); at != std::string::npos; at = words.find(mark)) {
    words.replace(at, mark.size(), count);
  }
  return words;
}

}  // namespace parley
