// SPDX-License-Identifier: Apache-2.0
//
// What a running node knows of the other Redis ports, from its deployment and its health checks.
#pragma once

#include "apps/host/node/client_port.h"
#include "apps/kv/session_host.h"

namespace parley::resp {

/// With the addresses of the ports that have this name. `object`: the instance of the store, if
/// [resp] has one.
ClusterView view_of_cluster(const ClientPortParts& parts, std::optional<InstanceId> object,
                            std::string_view port);
/// The same for the instance that serves the store now.
ClusterView view_of_store(const ClientPortParts& parts, std::string_view port);

}  // namespace parley::resp
