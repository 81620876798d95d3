// SPDX-License-Identifier: Apache-2.0
//
// What `parley tune` prints. The text is valid TOML in which everything but the rules is a comment.
#pragma once

#include <string>
#include <vector>

#include "apps/lab/tune/timed_run.h"

namespace parley::tune {

struct Proposal {
  Prediction prediction;
  std::vector<std::pair<std::string, std::string>> options{};  ///< With their dimensions.
  std::vector<std::string> reasons{};
  std::string toml{};
  std::optional<Prediction> overloaded{};  ///< With TuneReport::overload_clients.
};

struct TuneReport {
  std::string file;
  std::string instance;
  std::string goal;
  std::string workload;
  Result<Prediction> as_written = Prediction{};

  // Without a search, the rest is empty.
  std::uint32_t line = 0;  ///< As Candidates::line.
  std::size_t choices = 0;
  std::size_t simulated = 0;
  std::size_t refused = 0;  ///< By the check of the deployment.
  std::size_t stalled = 0;
  std::vector<std::string> left_out{};  ///< Options that are illegal here, with the reasons.
  std::size_t overload_clients = 0;
  std::size_t fragile = 0;  ///< Choices that do not hold up with so many clients.
  std::vector<Proposal> proposals{};
  bool keeps_file = false;  ///< No choice is as good, so the only proposal has no rules.
};

/// What the search minimizes.
double cost_for(std::string_view goal, const Prediction& prediction);
/// Such as "1.42 times the throughput of".
std::string comparison(std::string_view goal, const Prediction& one, const Prediction& other);

std::string report_text(const TuneReport& report);
std::string report_json(const TuneReport& report);

std::string mechanisms_text(const Costs& costs);
std::string mechanisms_json(const Costs& costs);

}  // namespace parley::tune
