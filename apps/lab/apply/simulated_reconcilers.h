// SPDX-License-Identifier: Apache-2.0
//
// Runs the production Reconciler on each simulated node, and supplies what a host would: the stored
// revision, messages over the faulty network, and the adoption of a revision by the kernel and the
// service. It also starts and ends the nodes' SimulatedHosts.
#pragma once

#include "apps/control/revision/planner.h"
#include "apps/control/revision/reconciler.h"
#include "apps/lab/apply/revision_tables.h"
#include "apps/lab/world/simulated_hosts.h"

namespace parley::changes {

class RevisionObserver {
 public:
  virtual ~RevisionObserver() = default;
  /// The node's disk holds a new version, which the node does not run yet.
  virtual void on_stored(PrincipalId /*node*/, const revision::Revision& /*revision*/) {}
  virtual void on_adopted(PrincipalId /*node*/) {}
};

class SimulatedReconcilers {
 public:
  using Planner = std::function<Result<revision::ChangePlan>(const revision::Revision& current,
                                                             const revision::Survey& survey)>;
  /// Gets the number of the revision that has the change.
  using Requested = std::function<void(const Result<std::uint64_t>& number)>;

  /// The references outlive it.
  SimulatedReconcilers(World& world, SimulatedHosts& hosts, RevisionTables& tables,
                       RevisionObserver& observer, std::uint64_t seed);
  ~SimulatedReconcilers();

  /// What the node would start with: its stored revision, or that of a peer if it has none.
  /// Nullopt: that revision does not list the node.
  std::optional<DeploymentVersion> version_at_start(PrincipalId node) const;
  /// Precondition: the node has booted with version_at_start.
  void on_booted(PrincipalId node);
  void on_crashed(PrincipalId node);
  /// Takes the stored revision back to the age of the node's disk, which has been replaced.
  void roll_back(PrincipalId node);

  /// Plans a change at the node and submits it. If the node crashes, `done` is never called.
  void request(PrincipalId node, const Planner& plan, const Requested& done);
  Planner planner_for(const revision::ChangeRequest& change) const;
  Planner planner_for(const std::string& object, const MemberChange& change) const;

  std::vector<PrincipalId> running() const;
  /// Precondition of both: the node is running.
  revision::Reconciler& reconciler(PrincipalId node) const;
  const DeploymentVersion& version(PrincipalId node) const;
  /// The latest revision that any node has stored.
  const revision::Revision& latest() const { return latest_; }

 private:
  class Host;

  revision::RegistryState stored_state(PrincipalId node) const;
  revision::RegistryState state_at_start(PrincipalId node) const;
  void store(PrincipalId node, const revision::RegistryState& state);
  void deliver(PrincipalId from, PrincipalId to, const SharedBytes& message);

  World& world_;
  SimulatedHosts& hosts_;
  RevisionTables& tables_;
  RevisionObserver& observer_;
  Prng prng_;
  revision::Revision latest_;
  /// The contents of each node's file over time, by the number of batches on its disk.
  std::map<PrincipalId, std::map<std::uint64_t, revision::RegistryState>> files_;
  std::map<PrincipalId, std::unique_ptr<Host>> nodes_;
};

}  // namespace parley::changes
