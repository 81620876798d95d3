// SPDX-License-Identifier: Apache-2.0
//
// Runs apps/control/start/cluster_join.h in production.
#pragma once

#include "apps/host/startup/reloadable_deployment.h"

namespace parley {

struct JoinOptions {
  /// An application may start its nodes one by one, so an embedded node cannot wait for silent
  /// peers.
  bool owns_process = false;
  bool forces_founding = false;
  /// If set, it gets the document that the peers run before their first apply, if one sends it.
  std::string* peers_document = nullptr;
};

/// Stores that revision in the node's directory. It blocks while the cluster does not list the
/// node. `own` was opened from `file`. The `local` nodes start with this one, and are not asked.
/// Returns ClusterJoin::has_earlier_call_limit.
Result<bool> join_cluster(ReloadableDeployment& file, const OpenedDeployment& own, PrincipalId node,
                          const PrincipalSet& local, const JoinOptions& options);

}  // namespace parley
