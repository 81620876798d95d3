// SPDX-License-Identifier: Apache-2.0
//
// The readiness of simulated nodes. The production InstanceHealth decides it, from pings that take
// no time and are lost only on a blocked link.
#pragma once

#include "apps/host/health/instance_health.h"
#include "apps/lab/world/simulated_hosts.h"
#include "apps/service/member_changer.h"

namespace parley::matrix {

class SimulatedHealth {
 public:
  /// The references outlive it.
  SimulatedHealth(World& world, SimulatedHosts& hosts);

  /// To be called when the node has booted, or has adopted other tables.
  void follow_tables(PrincipalId node);
  void on_crashed(PrincipalId node) { nodes_.erase(node); }

  // Precondition of these: the node runs.
  std::string unready_reason(PrincipalId node) const;
  bool leads(PrincipalId node, InstanceId object) const;
  MemberChanger::Progress progress_seen_by(PrincipalId node) const;

 private:
  InstanceHealth::Time time_at(PrincipalId node) const;
  InstanceHealth::View view_at(PrincipalId node, InstanceId object) const;
  void ping_all();

  World& world_;
  SimulatedHosts& hosts_;
  std::map<PrincipalId, std::map<InstanceId, InstanceHealth>> nodes_;
};

}  // namespace parley::matrix
