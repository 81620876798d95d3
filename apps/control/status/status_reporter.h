// SPDX-License-Identifier: Apache-2.0
//
// Writes a node's report about itself, and the verdict on its cluster from the reports of all
// nodes. It only reads the parts of the node.
#pragma once

#include "apps/control/health/instance_health.h"
#include "apps/control/node_environment.h"
#include "apps/control/status/status.h"

namespace parley {

class NodeControl;

class StatusReporter {
 public:
  using StatusOfNode = std::function<dashboard::NodeStatus(PrincipalId node)>;

  /// The references outlive it.
  StatusReporter(NodeEnvironment& environment, NodeControl& control)
      : environment_(environment), control_(control) {}

  void start() { started_ = environment_.now(); }
  /// All that a condition depends on. The host adds the load, the resources and the log.
  dashboard::NodeReport report() const;
  /// Those that the node can tell without asking its peers for their reports.
  std::vector<dashboard::ConditionView> conditions() const;
  /// Whether a change has steps left, and has not been abandoned.
  bool is_change_running() const;
  PrincipalSet shown_nodes() const;
  dashboard::ClusterStatus cluster_status(const PrincipalSet& shown,
                                          const StatusOfNode& status_of) const;

 private:
  dashboard::InstanceView view_of_instance(const InstanceRoute& route) const;
  void add_histories(dashboard::NodeReport& report) const;
  void add_quorum(const InstanceRoute& route, dashboard::InstanceView& view) const;
  std::size_t vacancies_of(InstanceId instance, const InstanceHealth& health) const;
  std::string name(PrincipalId node) const { return environment_.name(node); }

  NodeEnvironment& environment_;
  NodeControl& control_;
  Duration started_{};
};

}  // namespace parley
