// SPDX-License-Identifier: Apache-2.0
//
// Keeps a process whose nodes cannot start for lack of disk space from ending. Its service manager
// would start it again at once, and nobody could ask it what is wrong.
#pragma once

#include <vector>

#include "apps/host/startup/opened_deployment.h"

namespace parley {

bool is_lack_of_disk_space(const Error& error);

/// Returns when another start is worth trying. Meanwhile the nodes' HTTP ports report the condition
/// `store_waiting`. Precondition: the nodes are not running.
void await_disk_space(const OpenedDeployment& own, const std::vector<PrincipalId>& nodes,
                      const Error& cause);

}  // namespace parley
