// SPDX-License-Identifier: Apache-2.0
//
// What experiments gave, in a folder: experiments.json and a picture of each. A campaign that was
// broken off goes on where it was, if the program is the same; to begin anew, remove the folder.
//
//   experiments.json = machine, build, experiments by name
//   experiment       = title, varies, paper_says, paper, points
//   point            = line, x, setting, runs by seed, spread of each figure, parts
#pragma once

#include <filesystem>
#include <nlohmann/json.hpp>

#include "tests/experiments/experiment.h"

namespace parley::bench {

class ExperimentResults {
 public:
  /// `about` says what the folder's figures are from.
  ExperimentResults(std::filesystem::path folder, const nlohmann::json& about);

  /// That was measured under the same setting, or one without runs.
  nlohmann::json& point(const Experiment& experiment, const ExperimentPoint& point);
  void save() const;
  void draw(const Experiment& experiment);
  /// In how many that figure is not 0.
  std::uint64_t runs_with(const char* figure) const;

 private:
  nlohmann::json& entry(const Experiment& experiment);

  std::filesystem::path folder_;
  nlohmann::json all_{};
};

/// Effect: the point has this run, and its spreads are those of all its runs.
void add_run(nlohmann::json& point, std::uint64_t seed, const ExperimentFigures& figures);

}  // namespace parley::bench
