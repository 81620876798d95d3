// SPDX-License-Identifier: Apache-2.0
//
// Rewrites a command that replicas would misread at the present cluster version. The node that
// takes the command does so, because the leader may be older or untrusted.
#pragma once

#include "apps/service/object_service.h"

namespace parley {

/// The Command of an invoked method. Exports and imports have none.
std::optional<ByteView> invoked_command(const resp::CallTarget& target, ByteView method);
/// nullopt: the command needs no change.
std::optional<Bytes> adapted_command(ObjectService& service, InstanceId object, ByteView command);
/// The same for a request that calls a command. It may grow, so this precedes its admission.
void adapt_call(ObjectService& service, ServiceRequest& request);

}  // namespace parley
