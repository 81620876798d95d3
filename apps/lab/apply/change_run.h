// SPDX-License-Identifier: Apache-2.0
//
// One seed of `parley simulate --apply` (docs/testing/store-simulation.md). Unlike in other runs,
// each node has tables of its own, and clients reach objects by name through the service.
#pragma once

#include "apps/lab/apply/change_script.h"
#include "apps/lab/simulate.h"

namespace parley::changes {

struct ChangeRunSetting {
  const Simulator& simulator;
  const ChangeScript& script;
  const ByzantineTargets& targets;  ///< Of ChangeScript::combined.
  const std::vector<AdoTarget>& ado_targets;
  PrincipalSet crashable;
  WorldSetting world;
  Plan plan;  ///< Of this run.
  std::uint64_t seed;
  const Interrupt& interrupt;
};

RunReport run_changes(const ChangeRunSetting& setting);

}  // namespace parley::changes
