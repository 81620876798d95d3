// SPDX-License-Identifier: Apache-2.0
//
// Runs a node's DiskSupervisor, and says when and why writes are refused for lack of space.
#pragma once

#include "apps/control/health/node_health.h"
#include "apps/control/node_environment.h"
#include "apps/service/disk/disk_supervisor.h"

namespace parley {

class DiskControl {
 public:
  /// The arguments outlive it. Precondition: the service has started.
  DiskControl(NodeEnvironment& environment, const NodeHealth& health);

  DiskSupervisor& supervisor() { return supervisor_; }
  bool is_full() const { return supervisor_.plan().offer.is_full(); }
  /// Whether this node's own disk cannot take a write to the instance.
  bool lacks_room_for(InstanceId instance) const {
    return is_full() && environment_.disk().log_of(instance);
  }
  /// Empty unless writes are refused. With `only`, the other instances do not count.
  std::string writes_refused_because(std::optional<InstanceId> only = std::nullopt) const;

 private:
  void after_round();
  void log_changes();

  NodeEnvironment& environment_;
  std::uint64_t syncs_ = 0;  ///< At the last round.
  std::string logged_;
  bool has_refused_ = false;  ///< That is what the log last said.
  DiskSupervisor supervisor_;
};

}  // namespace parley
