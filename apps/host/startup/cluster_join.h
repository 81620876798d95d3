// SPDX-License-Identifier: Apache-2.0
//
// Before a node boots, it asks its peers whether the cluster has a revision that it lacks. A new
// node, or one that has lost its disk, cannot derive the numbers of nodes and instances from an
// edited file, and must not found a second cluster from it.
#pragma once

#include "apps/host/startup/reloadable_deployment.h"

namespace parley {

/// Stores that revision in the node's directory. It blocks while the cluster does not list the
/// node. `own` was opened from `file`. The `local` nodes start with this one, and are not asked.
Status join_cluster(ReloadableDeployment& file, const OpenedDeployment& own, PrincipalId node,
                    const PrincipalSet& local);

}  // namespace parley
