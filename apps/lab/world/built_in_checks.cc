// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/world/built_in_checks.h"

#include <algorithm>

#include "apps/lab/ado/target.h"
#include "apps/lab/world/simulated_hosts.h"
#include "apps/lab/world/workload.h"
#include "apps/lang/dapp/notes.h"

namespace parley {
namespace {

const char* why_no_refinement(const Simulator& simulator, const RunReport& run) {
  if (!simulator.options().refinement) return "disabled by --no-refinement";
  return run.byzantine.empty() ? "no backend reported an event of the ADO model"
                               : "Byzantine members report no events of the ADO model";
}

}  // namespace

std::string why_safety_is_off(const SimulateOptions& options, const Plan& plan) {
  if (!options.invariants) return "disabled by --no-invariants";
  return plan.expect_agreement ? "" : "disabled by agreement = \"unchecked\" in the plan";
}

std::vector<CheckTally> built_in_checks(const Simulator& simulator, const Plan& plan,
                                        const RunReport& run, const BuiltInCoverage& covered) {
  const Deployment& deployment = simulator.tables().deployment;
  std::vector<CheckTally> checks;
  std::string disabled = why_safety_is_off(simulator.options(), plan);
  const auto add = [&](const char* name, std::uint64_t count, const char* unit, const char* why) {
    checks.push_back({.name = name,
                      .evaluations = disabled.empty() ? count : 0,
                      .unit = unit,
                      .why_not = disabled.empty() ? why : disabled});
  };
  if (!deployment.objects.empty()) {
    for (const char* name : {"agreement", "decide_order"}) {
      add(name, covered.decisions, "decision", "no node decided anything");
    }
  }
  const bool has_callers = std::any_of(
      plan.workloads.begin(), plan.workloads.end(),
      [&](const WorkloadPlan& workload) { return !objects_of(workload, deployment).empty(); });
  if (has_callers && !covered.applies_changes) {
    for (const char* name : {"push_decided", "push_result"}) {
      add(name, covered.pushes, "push", "no caller of the 'submit' workload completed a push");
    }
    add("refused_decided", covered.submitters, "caller", "no run had the 'submit' workload");
  }
  // An object that runs an ADO has a check of its own.
  const bool has_histories = std::ranges::any_of(plan.workloads, [&](const WorkloadPlan& workload) {
    return std::ranges::any_of(objects_of(workload, deployment), [&](std::size_t position) {
      return ado_definition_of(simulator.tables(), position) == nullptr;
    });
  });
  if (has_histories) {
    add("linearizable", run.histories.size(), "history", "no run had the 'call' workload");
    if (run.histories_undecided > 0) {
      checks.back().remarks["a history was too hard to decide and was skipped"] = 1;
    }
  }
  if (!deployment.objects.empty()) {
    add("ado_refinement", covered.backend_events, "event", why_no_refinement(simulator, run));
  }
  if (!deployment.dapps.empty() && !covered.applies_changes) {
    const auto ended = run.notes.find(dapp::notes::ended.name);
    add("procedure_defined", ended == run.notes.end() ? 0 : ended->second, "call",
        "no procedure ended");
  }
  const bool has_maps = std::any_of(deployment.programs.begin(), deployment.programs.end(),
                                    [](const ProgramEntry& entry) { return !entry.wires.empty(); });
  if (has_maps && !covered.applies_changes) {
    for (const char* name : {"map_number", "map_content", "map_outdated"}) {
      add(name, covered.decisions > 0 ? 1 : 0, "run", "the Oracle decided nothing");
    }
  }
  if (SimulatedHosts::timed_object(simulator.tables()) != nullptr && !covered.applies_changes) {
    add("agreed_time", covered.clock_readings, "clock reading", "no node had an agreed time");
  }
  if (!deployment.objects.empty()) {
    add("compared_states", covered.comparisons.value_or(0), "comparison",
        "no run compared the digests of two replicas");
  }

  disabled.clear();
  if (covered.damaged_frames > 0) add("forged_frame", covered.damaged_frames, "damaged frame", "");
  if (!deployment.objects.empty() || !deployment.topologies.empty()) {
    if (!plan.expect_progress) disabled = "disabled by progress = false in the plan";
    const bool is_awaited = run.callers > 0 || !deployment.topologies.empty();
    add("progress_after_heal", covered.is_healed && is_awaited && covered.excuse.empty() ? 1 : 0,
        "run", "no run had a caller to wait for after the faults were healed");
    if (!covered.excuse.empty()) checks.back().remarks[covered.excuse] = 1;
  }
  return checks;
}

}  // namespace parley
