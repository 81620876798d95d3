// SPDX-License-Identifier: Apache-2.0
//
// The parts of a run with `--apply` that its operator, its faults and its clients share.
#pragma once

#include "apps/lab/apply/change_script.h"
#include "apps/lab/apply/simulated_reconcilers.h"

namespace parley::changes {

struct ChangingCluster {
  const ChangeScript& script;
  const Plan& plan;
  World& world;
  SimulatedHosts& hosts;
  SimulatedReconcilers& nodes;
  const PrincipalSet& faulty;  ///< The Byzantine nodes.

  bool runs(PrincipalId node) const { return world.kernel(node) != nullptr; }
  bool has(FaultClass fault) const {
    return std::ranges::count(plan.faults, fault, &FaultPlan::fault) > 0;
  }
  bool is_handing_over() const {
    const revision::PlanStep* const step = nodes.latest().step();
    return step != nullptr && step->kind == revision::StepKind::Handover;
  }
  /// A running, correct node for which the condition holds.
  std::optional<PrincipalId> draw_node(Prng& prng,
                                       const std::function<bool(PrincipalId)>& fits) const {
    std::vector<PrincipalId> choice = nodes.running();
    std::erase_if(choice, [&](PrincipalId node) { return faulty.contains(node) || !fits(node); });
    if (choice.empty()) return std::nullopt;
    return choice[prng.below(choice.size())];
  }
  /// One that takes calls for the object now.
  std::optional<PrincipalId> draw_caller(Prng& prng, InstanceId object) const {
    return draw_node(
        prng, [&](PrincipalId node) { return hosts.entry_called_at(node, object) != nullptr; });
  }
};

inline Duration draw_up_to(Prng& prng, Duration most) {
  return Duration{prng.between(0, most.count())};
}

}  // namespace parley::changes
