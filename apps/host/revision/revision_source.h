// SPDX-License-Identifier: Apache-2.0
//
// What the nodes of a process need from its deployment file and plugins to follow revisions. The
// functions block, and run on the host's thread unless they say otherwise.
#pragma once

#include "apps/control/revision/revision_control.h"
#include "apps/control/revision/revision_history.h"
#include "apps/host/node/reloader.h"

namespace parley::revision {

struct ApplyRequest {
  ChangeRequest change{};
  std::optional<std::string> password{};  ///< Nullopt: the node reads the password file.
  std::string user{};                     ///< For the history.
  std::optional<std::uint64_t> base{};    ///< It is refused if the cluster has another revision.
  bool is_rollback = false;               ///< The password stays, whatever its file holds.
};

class RevisionSource {
 public:
  using Planning = RevisionLoader::Planning;

  virtual ~RevisionSource() = default;
  /// `current` is null before the first apply. If the plan `will_apply` and all nodes are on this
  /// machine, this also generates the keys that it needs.
  virtual Result<ChangePlan> plan(const SharedRevision& current, const Planning& planning,
                                  bool will_apply) = 0;
  /// Plans the file with its settings and its password. Any thread may call this, but the planner
  /// runs only within `plan`.
  virtual ChangePlanner planner_for(ApplyRequest request) = 0;
  /// The oldest is first, and the running one is last.
  virtual std::vector<PastRevision> history() const = 0;
  /// Any thread.
  virtual LocalFacts local_facts() const = 0;
  /// Unless it is `check_only`, the process never returns to an earlier version.
  virtual Result<RereadDeployment> deployment_for(SharedRevision revision, bool check_only) = 0;
};

}  // namespace parley::revision
