// SPDX-License-Identifier: Apache-2.0
//
// The files that `parley simulate --apply` applies one after the other. They are first planned
// without any fault, which refuses what `parley plan` would refuse, and shows which nodes and
// instances a run will have. A script is immutable, and all runs share it.
#pragma once

#include "apps/control/revision/planner.h"
#include "apps/lab/cluster/cluster_tables.h"
#include "apps/lab/plan.h"

namespace parley::changes {

struct ChangeFiles {
  revision::DocumentReader read{};  ///< Any thread may call it.
  std::string first{};              ///< The document that the cluster starts with.
  std::vector<std::string> applied{};
  std::vector<std::string> deletes{};  ///< These two are given to the first apply.
  std::vector<std::string> renews{};
  HandoverMutation mutation = HandoverMutation::None;
  bool releases_unauthorized = false;  ///< A seeded bug: no mover waits for the registry.
};

class ChangeScript {
 public:
  static Result<std::shared_ptr<const ChangeScript>> make(const ChangeFiles& files,
                                                          const ClusterTables::Sources& unchanged);

  const ClusterTables::Sources& sources() const { return sources_; }
  const revision::Revision& first_revision() const { return first_; }
  /// The nodes that the request of this position adds.
  const PrincipalSet& added_by(std::size_t request) const { return added_[request]; }
  const std::vector<revision::ChangeRequest>& requests() const { return requests_; }
  /// Has the nodes and objects of all revisions at once. No node runs it.
  const DeploymentVersion& combined() const { return combined_; }
  /// Whether the instance of the first file keeps its data and its methods until the end.
  bool keeps(InstanceId instance) const { return kept_.contains(instance); }
  /// Whether all programs keep running with the same objects, and all but hierarchies on the same
  /// nodes.
  bool keeps_programs() const { return keeps_programs_; }
  /// Whether every revision can do without any one node.
  bool is_redundant() const { return is_redundant_; }

  Status check(const Plan& plan, const Tables& first) const;
  /// Limits the plan of one run to the faults and workloads that can be combined with changes.
  Plan adapted(Plan run, const Tables& first) const;
  std::vector<std::string> left_out(const Plan& plan, const Tables& first) const;

 private:
  Status rehearse(const Deployment& first);
  void include(const Deployment& first, const revision::Contents& next);

  ClusterTables::Sources sources_;
  revision::Revision first_;
  std::vector<PrincipalSet> added_;
  bool keeps_programs_ = true;
  std::vector<revision::ChangeRequest> requests_;
  std::shared_ptr<Catalogue> all_plugins_ = std::make_shared<Catalogue>();
  Deployment all_instances_;
  DeploymentVersion combined_;
  std::set<InstanceId> kept_;
  bool is_redundant_ = true;
};

/// The plan for a deployment that comes without one. Its faults leave a change room to advance.
Plan change_plan();

}  // namespace parley::changes
