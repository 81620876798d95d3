// SPDX-License-Identifier: Apache-2.0
//
// Numbers with their nouns, for messages.
#pragma once

#include <concepts>
#include <string>
#include <string_view>

namespace parley {

/// Returns "1 object" or "2 objects". An empty `plural` stands for `singular` followed by "s".
std::string quantity(std::integral auto count, std::string_view singular,
                     std::string_view plural = {}) {
  std::string text = std::to_string(count) + ' ';
  if (count == 1) return text.append(singular);
  return plural.empty() ? text.append(singular).append("s") : text.append(plural);
}

}  // namespace parley
