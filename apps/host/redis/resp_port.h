// SPDX-License-Identifier: Apache-2.0
//
// The Redis port of one node: sockets, limits, deadlines and counters around
// sessions. Serves the object that the deployment's [resp] names.
#pragma once

#include "apps/host/node/client_port.h"

namespace parley::resp {

/// Returns the error that make_resp_port would on a node with a Redis address.
Status check_resp_port(const Tables& tables);

/// For HostOptions: null for a node without a Redis address. The error says what of
/// [resp] cannot be had.
Result<std::unique_ptr<ClientPort>> make_resp_port(const ClientPortParts& parts);

}  // namespace parley::resp
