// SPDX-License-Identifier: Apache-2.0
//
// The driver that runs a cluster scenario in virtual time. The kernel, the call path, the Redis
// sessions, readiness and membership changes are the production code. The network and the disks are
// the simulator's models. It is here, and not in apps/lab, because it reads deployment files.
#pragma once

#include "apps/parley/matrix/store_deployment.h"

namespace parley::matrix {

Result<std::unique_ptr<Cluster>> make_simulated_cluster(const StoreDeployment& store,
                                                        std::uint64_t seed);

}  // namespace parley::matrix
