// SPDX-License-Identifier: Apache-2.0
//
// One role machine with its component, log and running timers, as a value that can be copied. Every
// write is durable at once, and a timer fires only when the adversary says so.
#pragma once

#include <memory>
#include <vector>

#include "apps/lab/steering/call_log.h"
#include "apps/lab/steering/search.h"
#include "core/pool/role_machine.h"

namespace parley::steering {

class SteeredNode {
 public:
  /// `setting` and `initial`, a machine that has not started, outlive the node and its copies.
  SteeredNode(const Setting& setting, PrincipalId self, const RoleMachine& initial);
  SteeredNode(const SteeredNode& other);
  SteeredNode& operator=(const SteeredNode&) = delete;

  /// Starts the machine anew from its log.
  void start(Prng& choices, Effects& effects);
  /// Also answers draws, and lets the machine continue what it has postponed.
  void step(const Input& input, Prng& choices, Effects& effects);

  const Role& role() const { return machine_->role(); }
  const std::vector<TimerId>& timers() const { return timers_; }  ///< The oldest first.
  const CallLog& executed() const { return executed_; }

 private:
  void attach_new_component();

  const Setting& setting_;
  PrincipalId self_;
  const RoleMachine& initial_;
  std::unique_ptr<RoleMachine> machine_;
  std::unique_ptr<Component> component_;  ///< Of a program with EXTERNAL functions.
  CallLog executed_;
  std::vector<SharedBytes> log_;
  std::vector<TimerId> timers_;
};

}  // namespace parley::steering
