// SPDX-License-Identifier: Apache-2.0
//
// The links of a simulated cluster. Before the first frame between two processes, their production
// Greeters exchange the three hellos, in no time. A link then lasts until one of them ends.
#pragma once

#include "apps/assembly/live_tables.h"
#include "apps/lab/cluster/cluster_tables.h"

namespace parley {

/// Who a process is to its peers. It outlives the process, because frames may still be in flight.
class Endpoint {
 public:
  /// Unless `may_change`, it shares the tables of `version`.
  Endpoint(const ClusterTables& cluster, DeploymentVersion version, PrincipalId self,
           bool may_change);

  void follow(const DeploymentVersion& next);
  const Tables& tables() const { return live_ ? live_->get() : *version_.tables; }
  const DeploymentVersion& version() const { return version_; }
  PrincipalId self() const { return self_; }
  Greeter& greeter() { return greeter_; }
  /// The node of the world that has the address of this principal, and the reverse.
  PrincipalId node_of(PrincipalId principal) const { return nodes_[principal.value]; }
  std::optional<PrincipalId> principal_at(PrincipalId node) const;

 private:
  void resolve();

  const ClusterTables& cluster_;
  DeploymentVersion version_;
  std::unique_ptr<LiveTables> live_;
  PrincipalId self_;
  Greeter greeter_;
  std::vector<PrincipalId> nodes_;
};

/// The node of the world with the name of this principal.
PrincipalId node_named(const ClusterTables& cluster, const Deployment& file, PrincipalId principal);

/// What each end has announced.
struct Greetings {
  Bytes of_dialler;
  Bytes of_acceptor;
};
/// The error is the objection of either end.
Result<Greetings> exchange_hellos(Endpoint& dialler, Endpoint& acceptor, PrincipalId acceptor_node);

}  // namespace parley
