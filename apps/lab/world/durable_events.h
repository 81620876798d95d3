// SPDX-License-Identifier: Apache-2.0
//
// Collects the events of one instance's recorded roles from a simulated world, and holds each
// until its step is durable. A crash discards the events of the steps that it undoes. Nothing of a
// step leaves its node earlier, so the released events are in causal order.
#pragma once

#include <deque>
#include <vector>

#include "apps/assembly/role_engines.h"
#include "apps/checkers/program/recording_role.h"
#include "apps/lab/world/world.h"

namespace parley {

/// The engines under which the roles of these instances record their events.
RoleEngines recording_engines(std::set<std::string> instances);

/// Null if the machine runs no role, as with a plugin that was written by hand.
const Role* role_in(const Machine* machine);

class DurableEvents {
 public:
  /// Precondition: the instance runs on recording_engines, and the world observes steps.
  DurableEvents(InstanceId instance, std::size_t nodes_count)
      : instance_(instance), waiting_(nodes_count) {}

  /// These follow the calls of WorldObserver. The events of a step that `is_ignored` are dropped.
  void on_step(const World& world, PrincipalId node, bool is_ignored = false);
  std::vector<RoleEvent> on_step_durable(PrincipalId node);
  /// Returns the number of events that the crash undid.
  std::size_t on_crashed(PrincipalId node);

  /// Whether a timer of the program runs, or a firing is under way or not yet durable.
  bool is_busy(const World& world) const;
  /// Whether some node still repeats a statement.
  bool is_sending(const World& world) const;

 private:
  InstanceId instance_;
  std::vector<std::deque<std::vector<RoleEvent>>> waiting_;  ///< By node, then by step.
};

}  // namespace parley
