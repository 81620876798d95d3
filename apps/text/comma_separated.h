// SPDX-License-Identifier: Apache-2.0
//
// Joins texts for a report. For quoted names in a message, see listed() in suggestion.h.
#pragma once

#include <string>
#include <vector>

namespace parley {

inline std::string comma_separated(const std::vector<std::string>& parts) {
  std::string text;
  for (const std::string& part : parts) text += (text.empty() ? "" : ", ") + part;
  return text;
}

/// For a cell of a table, which shows an empty list as a dash.
inline std::string comma_list(const std::vector<std::string>& parts) {
  return parts.empty() ? "-" : comma_separated(parts);
}

}  // namespace parley
