// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/matrix/scenarios.h"

#include "apps/lab/matrix/scenario_run.h"

namespace parley::matrix {

std::vector<Scenario> scenarios() {
  std::vector<Scenario> all;
  for (const auto& list : {client_scenarios(), fault_scenarios(), operator_scenarios()}) {
    all.insert(all.end(), list.begin(), list.end());
  }
  return all;
}

Cell run_scenario(const Scenario& scenario, Cluster& cluster, const Layout& layout,
                  const Capabilities& capabilities) {
  ScenarioRun run{cluster, layout, capabilities, scenario.needs};
  scenario.run(run);
  return check_against_capabilities(run.finish(), scenario.needs, capabilities);
}

Cell check_against_capabilities(Cell observed, Capability needed,
                                const Capabilities& capabilities) {
  if (observed.verdict == Verdict::Refused && capabilities.has(needed)) {
    return {Verdict::Fails, "the backend has the capability, but refused: " + observed.detail};
  }
  if (observed.verdict == Verdict::Works && !capabilities.has(needed)) {
    return {Verdict::Wrong, "nothing was refused, although " + capabilities.refusal(needed)};
  }
  return observed;
}

}  // namespace parley::matrix
