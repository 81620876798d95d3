// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "apps/lab/cluster/simulated_cluster.h"

namespace parley {

/// Passes a node's log to the observers of its cluster.
class SimulatedLog : public virtual ControlLog {
 public:
  SimulatedLog(SimulatedCluster& cluster, PrincipalId node) : cluster_(cluster), node_(node) {}

  void log(LogLevel /*level*/, const std::string& message) final {
    cluster_.notify(&ClusterObserver::on_logged, node_, message);
  }
  void log_with_data(const std::string& subject, const std::string& data) final {
    log(LogLevel::Error, subject + data);
  }
  void mark(CoverageMark reached) final { cluster_.hosts().mark(reached); }

 protected:
  SimulatedCluster& cluster_;
  PrincipalId node_;
};

}  // namespace parley
