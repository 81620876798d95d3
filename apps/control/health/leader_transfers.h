// SPDX-License-Identifier: Apache-2.0
//
// Runs apps/service/leader_placement.h, with the node's health checks as its view of the peers.
#pragma once

#include "apps/control/health/node_health.h"
#include "apps/service/leader_placement.h"

namespace parley {

class LeaderTransfers {
 public:
  /// All arguments outlive it.
  LeaderTransfers(NodeEnvironment& environment, const NodeHealth& health);

  /// Until `stop`, moves at most one leadership a second to a member that has fewer. While this
  /// node's disk is full, it passes all of them to members that have room.
  void start();
  void stop() { tick_->cancel(); }
  /// Passes on this node's part in every object. A stopping node calls it until it returns true.
  bool leave();

 private:
  void spread();
  void leave_full_disk();
  PrincipalSet working_peers(InstanceId object) const;
  LeaderSpreader::Placement placement_of(InstanceId object) const;

  NodeEnvironment& environment_;
  ObjectService& objects_ = environment_.service();
  const NodeHealth& health_;
  std::unique_ptr<ServiceDriver::Timer> tick_;
  LeaderSpreader spreader_;
  Duration next_request_{};
  Duration leaves_at_{};
};

}  // namespace parley
