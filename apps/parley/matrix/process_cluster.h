// SPDX-License-Identifier: Apache-2.0
//
// The driver that runs each node of a cluster scenario as `parley run`, on loopback and with real
// files. It operates the cluster only as a user can: by signals, HTTP and `parley` commands.
#pragma once

#include "apps/parley/matrix/store_deployment.h"

namespace parley::matrix {

Result<std::unique_ptr<Cluster>> make_process_cluster(const StoreDeployment& store);

}  // namespace parley::matrix
