// SPDX-License-Identifier: Apache-2.0
//
// The host of a deployment as both `parley run` and parley::node set it up.
#pragma once

#include <memory>
#include <vector>

#include "apps/host/node/host.h"
#include "apps/host/startup/running_deployment.h"

namespace parley {

/// `opened` came from `file`, and both outlive the host. With `generates_keys`, the process runs
/// all nodes, and generates the keys that are missing now and at each reload.
Result<HostOptions> host_options(RunningDeployment& file, const OpenedDeployment& opened,
                                 std::shared_ptr<const Tables> tables,
                                 std::vector<PrincipalId> nodes, bool generates_keys);

}  // namespace parley
