// SPDX-License-Identifier: Apache-2.0
//
// Where outputs of simulated programs go, as in a running node: to their components, whose answers
// are inputs like any other, and to the programs that they feed.
#pragma once

#include <vector>

#include "apps/lab/hierarchy/program_trials.h"
#include "apps/lab/world/world.h"
#include "core/kernel/tables.h"

namespace parley {

class Upcalls {
 public:
  /// All outlive it. `trials`: null where no program is judged.
  Upcalls(World& world, const Tables& tables, const ProgramTrials* trials = nullptr)
      : world_(world), tables_(tables), trials_(trials) {}

  void on_released(PrincipalId node, const std::vector<NodeOutput::Told>& outputs);
  std::uint64_t inputs_given() const { return inputs_; }

 private:
  void submit(PrincipalId node, InstanceId instance, PortId port, SharedBytes arguments);

  World& world_;
  const Tables& tables_;
  const ProgramTrials* trials_;
  std::uint64_t inputs_ = 0;
};

}  // namespace parley
