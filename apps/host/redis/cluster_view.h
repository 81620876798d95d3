// SPDX-License-Identifier: Apache-2.0
//
// What a running node knows of the other Redis ports, from its deployment and its health checks.
#pragma once

#include "apps/host/node/client_port.h"
#include "apps/kv/session_host.h"

namespace parley::resp {

/// `object`: the instance of the port's object, if it has one.
ClusterView view_of_cluster(const ClientPortParts& parts, const PortFacts& facts,
                            InstanceId object);

}  // namespace parley::resp
