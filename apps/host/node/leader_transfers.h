// SPDX-License-Identifier: Apache-2.0
//
// Runs apps/service/leader_placement.h in production, with the node's health checks as its view of
// the peers. Belongs to the node's thread.
#pragma once

#include "apps/host/node/node_health.h"
#include "apps/service/leader_placement.h"

namespace parley {

class ObjectService;

class LeaderTransfers {
 public:
  /// All arguments outlive it.
  LeaderTransfers(ObjectService& objects, const NodeHealth& health, const Links& links)
      : objects_(objects), health_(health), links_(links) {}

  /// Moves at most one leadership to a member that has fewer. Call it once a second.
  void spread();
  /// Passes on this node's part in every object. A stopping node calls it until it returns true.
  bool leave();

 private:
  PrincipalSet working_peers(InstanceId object) const;
  LeaderSpreader::Placement placement_of(InstanceId object) const;

  ObjectService& objects_;
  const NodeHealth& health_;
  const Links& links_;
  LeaderSpreader spreader_;
  Duration next_request_{};
  Duration leaves_at_{};
};

}  // namespace parley
