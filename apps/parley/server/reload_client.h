// SPDX-License-Identifier: Apache-2.0
//
// Asks the nodes on this machine to reload, over their administration sockets.
#pragma once

#include <vector>

#include "apps/host/startup/opened_deployment.h"

namespace parley {

/// The nodes whose data directories are on this machine, whether or not they are running.
std::vector<PrincipalId> nodes_with_data_here(const Deployment& deployment);

/// Makes those of the nodes that are running read their key directories now. Reports nothing.
void reload_keys_of(const Deployment& deployment, const std::vector<PrincipalId>& nodes);

/// Whether the node says that its file has edits which it has not reloaded. A node that is stopped
/// or runs an earlier release does not say so.
bool has_edits_to_reload(const Deployment& deployment, PrincipalId node);

struct ReloadTally {
  int exit_code = 0;        ///< Not 0 if a node refused, or is running and gave no answer.
  std::size_t stopped = 0;  ///< Nodes that are not running.
};

/// Reloads the nodes one after the other, and prints the result of each.
ReloadTally reload_nodes(const OpenedDeployment& opened, const std::vector<PrincipalId>& nodes);

}  // namespace parley
