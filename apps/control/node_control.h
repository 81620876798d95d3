// SPDX-License-Identifier: Apache-2.0
//
// Runs the parts that decide whether a node is ready, whether it may keep running after a loss of
// data, and where its leaderships go. It is pure, so production and the simulator run the same
// code. It only dispatches, and belongs to the node's thread.
#pragma once

#include "apps/control/health/leader_transfers.h"
#include "apps/control/health/node_health.h"
#include "apps/control/repair/recovery_monitor.h"

namespace parley {

class NodeControl {
 public:
  /// `environment` outlives it.
  explicit NodeControl(NodeEnvironment& environment) : environment_(environment) {}

  /// Precondition: the kernel has booted, and the service has started.
  void start();
  /// Takes in the instances that a reload has started or stopped.
  void follow_tables();
  /// Takes a frame for which is_heartbeat holds.
  void on_frame(PrincipalId from, ByteView frame) { health_.on_heartbeat(from, frame); }

  /// The first step of a graceful stop. The node reports itself as unavailable from now on.
  void begin_stop();
  /// The second step, to be repeated until it returns true. It transfers the node's leaderships.
  bool leave();
  /// The last step. It reports the length of the logs to the peers.
  void finish_stop();

  /// Why the node cannot serve, with at most one condition for each instance, causes first.
  /// With `only`, the other instances do not count.
  Conditions conditions(std::optional<InstanceId> only = std::nullopt);
  /// The detail of the first condition; empty if the node is ready.
  std::string unready_because(std::optional<InstanceId> only = std::nullopt);

  const NodeEnvironment& environment() const { return environment_; }
  NodeHealth& health() { return health_; }
  const RecoveryMonitor& recovery() const { return recovery_; }

 private:
  NodeEnvironment& environment_;
  RecoveryMonitor recovery_{environment_};
  NodeHealth health_{environment_};
  LeaderTransfers transfers_{environment_, health_};
  std::optional<Duration> stop_began_;
};

}  // namespace parley
