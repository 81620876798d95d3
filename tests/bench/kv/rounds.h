// SPDX-License-Identifier: Apache-2.0
//
// Summaries of a figure that was measured once in each round.
#pragma once

#include <fmt/format.h>

#include <cmath>
#include <nlohmann/json.hpp>

#include "tests/bench/median.h"

namespace parley::bench {

/// 100000 as "100,000".
inline std::string grouped(std::uint64_t number) {
  std::string text = std::to_string(number);
  for (std::size_t at = text.size(); at > 3; at -= 3) text.insert(at - 3, 1, ',');
  return text;
}

inline std::string figure_text(double value) {
  if (value >= 100) return grouped(static_cast<std::uint64_t>(std::llround(value)));
  return fmt::format("{:.2f}", value);
}

/// Precondition: there is a round.
inline nlohmann::json summary(const std::vector<double>& values) {
  const auto [least, most] = std::ranges::minmax(values);
  return {{"median", median(values)}, {"min", least}, {"max", most}, {"rounds", values}};
}

/// The median and the range, or nothing without a round.
inline std::string spread_text(const std::vector<double>& values) {
  if (values.empty()) return {};
  const auto [least, most] = std::ranges::minmax(values);
  return fmt::format("{} ({} to {})", figure_text(median(values)), figure_text(least),
                     figure_text(most));
}

/// The ratio within each round.
inline std::vector<double> quotients(const std::vector<double>& of, const std::vector<double>& by) {
  std::vector<double> out(std::min(of.size(), by.size()));
  for (std::size_t i = 0; i < out.size(); ++i) out[i] = by[i] > 0 ? of[i] / by[i] : 0;
  return out;
}

}  // namespace parley::bench
