// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/chart.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <set>

namespace parley::bench {
namespace {

constexpr double panel_width = 380;
constexpr double panel_height = 320;
constexpr double margin = 60;
constexpr double row_height = 20;
constexpr double letter_width = 7;
constexpr double label_width = 26;

/// Told apart without seeing colours well (Okabe and Ito's palette). The last two are Paul Tol's,
/// so that each of the ten backends has its own.
constexpr const char* colours[] = {"#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00",
                                   "#56b4e9", "#000000", "#999999", "#882255", "#999933"};
using ColourOf = std::map<std::string, const char*>;

/// From a value to its share of the way between two others.
class Axis {
 public:
  Axis(double low, double high, bool is_linear) : is_linear_(is_linear) {
    low_ = place(low);
    high_ = std::max(place(high), low_ + 1e-9);
  }
  double share(double value) const { return std::max(0.0, (place(value) - low_) / (high_ - low_)); }

 private:
  double place(double value) const {
    return is_linear_ ? value : std::log10(std::max(value, 1e-9));
  }
  bool is_linear_;
  double low_;
  double high_;
};

template <class Visit>
void for_each_value(const ChartPanel& panel, Visit&& visit) {
  for (const ChartPanel::Lines* lines : {&panel.lines, &panel.references}) {
    for (const auto& [name, line] : *lines) {
      for (const ChartValue& value : line) visit(value);
    }
  }
}

/// Round numbers from zero to at least `most`.
std::vector<double> even_steps(double most) {
  const double decade = std::pow(10, std::floor(std::log10(most / 4)));
  double step = decade;
  for (const double times : {2, 5, 10}) {
    if (most / step > 6) step = decade * times;
  }
  std::vector<double> values{0};
  while (values.back() < most) values.push_back(step * static_cast<double>(values.size()));
  return values;
}

double width_of(const ChartPanel& panel) {
  return panel.is_timeline ? 2 * panel_width : panel_width;
}

/// Where lines are drawn across: some even steps from zero on, or whole decades where values
/// differ by more.
struct Steps {
  explicit Steps(const ChartPanel& panel) {
    double least = 1e12;
    double most = 0;
    for_each_value(panel, [&](const ChartValue& value) {
      if (value.least > 0) least = std::min(least, value.least);
      most = std::max(most, value.most);
    });
    if (most == 0) most = 1;
    is_linear = panel.is_timeline || most < 20 * least;
    if (is_linear) {
      values = even_steps(most);
    } else {
      const double high = std::ceil(std::log10(most));
      for (double decade = std::floor(std::log10(least)); decade <= high; ++decade) {
        values.push_back(std::pow(10, decade));
      }
    }
  }

  std::vector<double> values{};
  bool is_linear = false;
};

std::vector<double> places_of(const ChartPanel& panel) {
  std::set<double> places;
  for_each_value(panel, [&](const ChartValue& value) { places.insert(value.x); });
  if (places.empty()) places.insert(1);
  if (panel.is_linear && *places.rbegin() > 0) return even_steps(*places.rbegin());
  return {places.begin(), places.end()};
}

class Drawing {
 public:
  Drawing(const ChartPanel& panel, double left, double top, std::string& out)
      : panel_(panel),
        left_(left),
        top_(top),
        steps_(panel),
        places_(places_of(panel)),
        across_(places_.front(), places_.back(), panel.is_linear),
        up_(steps_.values.front(), steps_.values.back(), steps_.is_linear),
        out_(out) {}

  void draw(const ColourOf& colour_of) {
    axes();
    for (const auto& [label, at] : panel_.events) {
      const double top = y(steps_.values.back());
      out_ += fmt::format(
          "<path d=\"M{:.1f} {:.1f}V{:.1f}\" stroke=\"#555\" stroke-dasharray=\"3 3\"/>\n", x(at),
          top - 12, y(0));
      text(x(at) + 5, top - 4, "start", label);
    }
    for (const auto& [name, line] : panel_.references) {
      draw(line, colour_of.at(name), " stroke-dasharray=\"5 4\"", "white");
    }
    for (const auto& [name, line] : panel_.lines) {
      draw(line, colour_of.at(name), "", colour_of.at(name));
    }
  }

 private:
  double x(double value) const {
    return left_ + margin + (width_of(panel_) - margin - 20) * across_.share(value);
  }
  double y(double value) const {
    return top_ + panel_height - 40 - (panel_height - 80) * up_.share(value);
  }
  void text(double at_x, double at_y, const char* anchor, const std::string& words) {
    out_ += fmt::format("<text x=\"{:.1f}\" y=\"{:.1f}\" text-anchor=\"{}\">{}</text>\n", at_x,
                        at_y, anchor, words);
  }

  void axes() {
    const double middle = left_ + width_of(panel_) / 2;
    text(middle, top_ + 20, "middle", panel_.title + ", " + panel_.unit);
    for (const double step : steps_.values) {
      out_ += fmt::format(
          "<line x1=\"{:.1f}\" y1=\"{:.1f}\" x2=\"{:.1f}\" y2=\"{:.1f}\" stroke=\"#ddd\"/>\n",
          x(places_.front()), y(step), x(places_.back()), y(step));
      text(x(places_.front()) - 8, y(step) + 4, "end", fmt::format("{:g}", step));
    }
    double free_from = 0;
    for (const double place : places_) {
      const std::string label = fmt::format("{:g}", place);
      const double half =
          std::max(label_width, letter_width * static_cast<double>(label.size())) / 2;
      if (x(place) - half < free_from) continue;
      text(x(place), top_ + panel_height - 20, "middle", label);
      free_from = x(place) + half;
    }
    text(middle, top_ + panel_height - 2, "middle", panel_.below);
  }

  void draw(const std::vector<ChartValue>& line, const char* colour, const char* dashes,
            const char* filling) {
    std::string points;
    for (const ChartValue& value : line) {
      points += fmt::format("{:.1f},{:.1f} ", x(value.x), y(value.median));
    }
    out_ +=
        fmt::format("<polyline points=\"{}\" fill=\"none\" stroke=\"{}\" stroke-width=\"2\"{}/>\n",
                    points, colour, dashes);
    if (panel_.is_timeline) return;
    for (const ChartValue& value : line) {
      // The whisker, with its ends, and the dot.
      out_ += fmt::format(
          "<path d=\"M{0:.1f} {1:.1f}V{2:.1f}m-4 0h8M{3:.1f} {1:.1f}h8\" stroke=\"{4}\"/>\n"
          "<circle cx=\"{0:.1f}\" cy=\"{5:.1f}\" r=\"3\" stroke=\"{4}\" fill=\"{6}\"/>\n",
          x(value.x), y(value.least), y(value.most), x(value.x) - 4, colour, y(value.median),
          filling);
    }
  }

  const ChartPanel& panel_;
  double left_;
  double top_;
  Steps steps_;
  std::vector<double> places_;
  Axis across_;
  Axis up_;
  std::string& out_;
};

/// What the colours stand for, in as many rows as it takes. Returns where they end.
double draw_legend(const ColourOf& colour_of, double width, double top, std::string& out) {
  double at = 20;
  for (const auto& [name, colour] : colour_of) {
    const double size = 40 + letter_width * static_cast<double>(name.size());
    if (at + size > width && at > 20) {
      at = 20;
      top += row_height;
    }
    out += fmt::format(
        "<rect x=\"{0}\" y=\"{1}\" width=\"12\" height=\"12\" fill=\"{2}\"/>"
        "<text x=\"{3}\" y=\"{4}\">{5}</text>\n",
        at, top, colour, at + 17, top + 11, name);
    at += size;
  }
  return top + row_height;
}

}  // namespace

std::string draw_chart(const std::string& caption, std::vector<ChartPanel> panels,
                       const std::string& remark) {
  ColourOf colour_of;
  for (ChartPanel& panel : panels) {
    for (ChartPanel::Lines* lines : {&panel.lines, &panel.references}) {
      for (auto& [name, line] : *lines) {
        colour_of.emplace(name, colours[colour_of.size() % std::size(colours)]);
        std::sort(line.begin(), line.end(),
                  [](const ChartValue& a, const ChartValue& b) { return a.x < b.x; });
      }
    }
  }
  double width = 0;
  for (const ChartPanel& panel : panels) width += width_of(panel);
  std::string drawn;
  double top = 30;
  if (!remark.empty()) {
    drawn += fmt::format("<text x=\"20\" y=\"{}\" fill=\"#555\">{}</text>\n", top + 9, remark);
    top += row_height;
  }
  top = draw_legend(colour_of, width, top, drawn);
  double left = 0;
  for (const ChartPanel& panel : panels) {
    Drawing{panel, left, top, drawn}.draw(colour_of);
    left += width_of(panel);
  }
  return fmt::format(
      "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {0} {1}\" "
      "font-family=\"sans-serif\" font-size=\"12\">\n"
      "<rect width=\"{0}\" height=\"{1}\" fill=\"white\"/>\n"
      "<text x=\"20\" y=\"20\">{2}</text>\n{3}</svg>\n",
      width, top + panel_height + 10, caption, drawn);
}

}  // namespace parley::bench
