// SPDX-License-Identifier: Apache-2.0
//
// Runs the production NodeControl on each simulated node. Its frames cross the faulty network, and
// it watches the modelled disk.
#pragma once

#include "apps/control/node_control.h"
#include "apps/lab/apply/simulated_reconcilers.h"

namespace parley {

class SimulatedControls {
 public:
  /// The references outlive it.
  SimulatedControls(World& world, SimulatedHosts& hosts,
                    const changes::SimulatedReconcilers& reconcilers);
  ~SimulatedControls();

  /// To be called after the reconcilers have learned of the boot, and before they learn of a crash.
  void on_booted(PrincipalId node);
  void on_crashed(PrincipalId node);
  void on_step(PrincipalId node, const NodeOutput& output);

  /// Precondition: the node is running.
  NodeControl& of(PrincipalId node) const;
  /// Why the node has asked to exit, if it has. Its kernel is silent from then on.
  std::optional<Error> exit_of(PrincipalId node) const;

 private:
  class Environment;

  World& world_;
  SimulatedHosts& hosts_;
  const changes::SimulatedReconcilers& reconcilers_;
  std::map<PrincipalId, std::unique_ptr<Environment>> nodes_;
};

}  // namespace parley
