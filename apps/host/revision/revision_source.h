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
  /// The earlier revision whose file this is. Its plugins return too, but the password stays.
  std::optional<std::uint64_t> restores{};
  /// Nothing follows the plan, so no node will try its addresses and certificates.
  bool is_preview = false;
};

class RevisionSource {
 public:
  using Planning = RevisionLoader::Planning;

  virtual ~RevisionSource() = default;
  /// As RevisionLoader::plan. If the plan `will_apply` and all nodes are on this machine, this also
  /// generates the keys that it needs.
  virtual Result<ChangePlan> plan(const SharedRevision& current, const Planning& planning,
                                  bool will_apply) = 0;
  /// Plans the file with its settings and its password. Any thread may call this, but the planner
  /// runs only within `plan`.
  virtual ChangePlanner planner_for(ApplyRequest request) = 0;
  /// The oldest is first, and the running one is last.
  virtual std::vector<PastRevision> history() const = 0;
  /// As RevisionLoader::tables_of. Any thread.
  virtual Result<std::shared_ptr<const Tables>> tables_of(const Document& document) const = 0;
  /// As RevisionLoader::try_examples. Any thread.
  virtual std::string try_examples(const Plugin& plugin, const Config& config) = 0;
  /// Where the trials of new code get the states of the running objects. It may be empty.
  virtual void take_snapshots_from(std::function<std::optional<Bytes>(InstanceId)> source) = 0;
  /// Looks for changed files in the plugin folders.
  virtual void poll_plugins() = 0;
  /// Any thread.
  virtual LocalFacts local_facts() const = 0;
  /// Unless it is `check_only`, the process never returns to an earlier version.
  virtual Result<RereadDeployment> deployment_for(SharedRevision revision, bool check_only) = 0;
};

}  // namespace parley::revision
