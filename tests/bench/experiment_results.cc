// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/experiment_results.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>

#include "tests/bench/chart.h"
#include "tests/bench/median.h"

namespace parley::bench {
namespace {

using nlohmann::json;

constexpr double share_that_counts = 0.01;  ///< Of what is undecided.

/// Of the running program: a revision says nothing of edits, and changes with every document.
std::string program_digest() {
  std::ifstream in{"/proc/self/exe", std::ios::binary};
  const std::string bytes{std::istreambuf_iterator<char>{in}, {}};
  return fmt::format("{:016x}", std::hash<std::string>{}(bytes));
}

json facts_of(const ExperimentSetting& setting) {
  return {{"components", setting.components},
          {"members_of_an_entity", setting.fanout},
          {"tokens_a_second", setting.rounds},
          {"latency_ms", setting.latency_ms},
          {"transactions_a_second", setting.transactions},
          {"share_that_commits", setting.commits},
          {"token_bytes_max", setting.token_bytes_max},
          {"seconds_to_failure", setting.fail_s},
          {"instances", setting.instances},
          {"topology", setting.topology},
          {"compiled", setting.compiled},
          {"seconds", setting.seconds},
          {"seconds_before", setting.seconds / 2.0}};
}

json paper_of(const Experiment& experiment) {
  json paper = json::array();
  for (const PaperPoint& point : experiment.paper) {
    json figures = point.figures;
    figures["line"] = point.line;
    figures["x"] = point.x;
    paper.push_back(figures);
  }
  return paper;
}

ChartPanel panel_of(const Experiment& experiment, const json& points,
                    const ExperimentFigure& figure) {
  ChartPanel panel{.title = figure.title,
                   .unit = figure.unit,
                   .below = experiment.varies,
                   .is_linear = experiment.is_linear};
  for (const json& point : points) {
    // Where transactions pile up, the time of those that were decided says nothing.
    if (point["runs"].empty() || point["spread"]["undecided"]["median"] > share_that_counts) {
      continue;
    }
    const json& value = point["spread"][figure.name];
    panel.lines[point["line"]].push_back({point["x"], value["median"], value["min"], value["max"]});
  }
  for (const PaperPoint& point : experiment.paper) {
    const auto found = point.figures.find(figure.name);
    if (found == point.figures.end()) continue;
    panel.references[point.line].push_back({point.x, found->second, found->second, found->second});
  }
  return panel;
}

}  // namespace

ExperimentResults::ExperimentResults(std::filesystem::path folder, const json& about)
    : folder_(std::move(folder)) {
  std::ifstream in{folder_ / "experiments.json"};
  if (in) all_ = json::parse(in);
  const std::string program = program_digest();
  if (in && all_["program"] != program) {
    std::filesystem::rename(folder_ / "experiments.json", folder_ / "experiments.before.json");
    fmt::print("results from a different build were moved to experiments.before.json\n");
    all_ = json::object();
  }
  all_.update(about);
  all_["program"] = program;
}

json& ExperimentResults::entry(const Experiment& experiment) {
  json& entry = all_["experiments"][experiment.name];
  entry["title"] = experiment.title;
  entry["varies"] = experiment.varies;
  entry["paper_says"] = experiment.says;
  entry["paper"] = paper_of(experiment);
  return entry;
}

json& ExperimentResults::point(const Experiment& experiment, const ExperimentPoint& point) {
  json& points = entry(experiment)["points"];
  const json setting = facts_of(point.setting);
  const auto found = std::find_if(points.begin(), points.end(), [&](const json& one) {
    return one["line"] == point.line && one["x"] == point.x;
  });
  if (found != points.end() && (*found)["setting"] == setting) return *found;
  json& place = found != points.end() ? *found : points.emplace_back();
  return place = {
             {"line", point.line}, {"x", point.x}, {"setting", setting}, {"runs", json::object()}};
}

void ExperimentResults::save() const {
  // Whoever breaks it off finds the old file or the new one.
  const std::filesystem::path file = folder_ / "experiments.json";
  std::ofstream{folder_ / "experiments.json.new"} << all_.dump(1) << '\n';
  std::filesystem::rename(folder_ / "experiments.json.new", file);
}

void ExperimentResults::draw(const Experiment& experiment) {
  std::vector<ChartPanel> panels;
  for (const char* name : experiment.shows) {
    for (const ExperimentFigure& figure : experiment_figures) {
      if (figure.name != std::string_view{name}) continue;
      panels.push_back(panel_of(experiment, entry(experiment)["points"], figure));
    }
  }
  std::ofstream{folder_ / fmt::format("{}.svg", experiment.name)}
      << draw_chart(experiment.title, std::move(panels),
                    "Dots are medians over the seeds, and whiskers show their range. Dashed lines "
                    "are baselines.");
}

std::uint64_t ExperimentResults::runs_with(const char* figure) const {
  std::uint64_t sum = 0;
  for (const json& experiment : all_.value("experiments", json::object())) {
    for (const json& point : experiment["points"]) {
      for (const json& run : point["runs"]) sum += run[figure] > 0 ? 1 : 0;
    }
  }
  return sum;
}

void add_run(json& point, std::uint64_t seed, const ExperimentFigures& figures) {
  json& run = point["runs"][std::to_string(seed)];
  for (const ExperimentFigure& figure : experiment_figures) {
    run[figure.name] = figures.*figure.value;
  }
  for (const ExperimentFigure& figure : experiment_figures) {
    std::vector<double> values;
    for (const json& one : point["runs"]) values.push_back(one[figure.name]);
    const auto [least, most] = std::minmax_element(values.begin(), values.end());
    point["spread"][figure.name] = {{"median", median(values)}, {"min", *least}, {"max", *most}};
  }
}

}  // namespace parley::bench
