// SPDX-License-Identifier: Apache-2.0
//
// Lines over one axis, as SVG: panels side by side, with one legend. A whisker spans the rounds
// or seeds of a value.
#pragma once

#include <map>
#include <string>
#include <vector>

namespace parley::bench {

struct ChartValue {
  double x = 0;
  double median = 0;
  double least = 0;
  double most = 0;
};

struct ChartPanel {
  std::string title{};
  std::string unit{};
  std::string below{};  ///< What the values of x are.
  using Lines = std::map<std::string, std::vector<ChartValue>>;
  Lines lines{};
  Lines references{};        ///< What others measured of the same, drawn with dashes.
  bool is_linear = false;    ///< From left to right; otherwise logarithmic.
  bool is_timeline = false;  ///< Twice as wide, without dots, and with a vertical axis from zero.
  std::map<std::string, double> events{};  ///< Labelled vertical lines.
};

/// `remark` stands below the caption.
std::string draw_chart(const std::string& caption, std::vector<ChartPanel> panels,
                       const std::string& remark = {});

}  // namespace parley::bench
