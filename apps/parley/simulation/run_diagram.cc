// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/simulation/run_diagram.h"

#include <fmt/format.h>

#include "apps/lab/run/run_story.h"
#include "apps/text/comma_separated.h"

namespace parley {

Diagram diagram_of(const RunReport& run, const std::string& command) {
  PARLEY_ASSERT(run.story != nullptr);
  std::vector<std::string> faults;
  faults.reserve(run.faults.size());
  for (const FaultClass fault : run.faults) faults.emplace_back(name_of(fault));
  Diagram diagram{
      .title = fmt::format("seed {}: {}", run.seed,
                           run.is_interrupted ? "stopped by the time limit" : "no violation"),
      .remarks = {command, "Faults: " + (faults.empty() ? "none" : comma_separated(faults))},
      .faulty = run.byzantine,
      .steps = run.story->steps,
      .marks_last_step = false};
  if (!run.violation) return diagram;
  const std::string& message = run.violation->message;
  diagram.ending = fmt::format("{}: {}", run.violation->invariant, message);
  diagram.is_failure = true;
  diagram.title = fmt::format("seed {}: {} is violated", run.seed, run.violation->invariant);
  if (run.story->is_steered)
    diagram.remarks.back() = "The behaviour steer chose this order of steps, which has no clock.";
  return diagram;
}

}  // namespace parley
