// SPDX-License-Identifier: Apache-2.0
//
// Lists the simulator's own checks that apply to a deployment, with what each covered in one run.
// A check that has no subject in the deployment, such as agreement without an object, is omitted.
#pragma once

#include <vector>

#include "apps/lab/simulate.h"

namespace parley {

/// What a run counted in addition to its report.
struct BuiltInCoverage {
  std::uint64_t decisions = 0;
  std::uint64_t pushes = 0;
  std::uint64_t submitters = 0;
  std::uint64_t backend_events = 0;
  std::uint64_t damaged_frames = 0;
  std::uint64_t clock_readings = 0;
  std::optional<std::uint64_t> comparisons{};  ///< nullopt: the nodes compared no states.
  std::string excuse{};  ///< Why progress was not expected of this run, if it was not.
  bool is_healed = false;
  bool applies_changes = false;  ///< Such a run lacks the checks that assume fixed instances.
};

std::vector<CheckTally> built_in_checks(const Simulator& simulator, const Plan& plan,
                                        const RunReport& run, const BuiltInCoverage& covered);

/// Why the options or the plan disable the safety checks; empty if they do not.
std::string why_safety_is_off(const SimulateOptions& options, const Plan& plan);

}  // namespace parley
