// SPDX-License-Identifier: Apache-2.0
//
// All client ports of one node: that of [resp], and one for each [[frontend]]. They follow the
// deployment while the node runs. Redis ports lead to one server, and any other port to its own.
#pragma once

#include <span>

#include "apps/host/node/client_port.h"

namespace parley {

/// Returns the error that make_client_ports would on any node of the deployment. It reads the
/// passwords and certificates of `nodes` only, because the others may have theirs elsewhere.
Status check_client_ports(const Tables& tables, std::span<const PrincipalId> nodes);

/// For HostOptions. The error names the table and the key.
Result<std::unique_ptr<ClientPort>> make_client_ports(const ClientPortParts& parts);

}  // namespace parley
