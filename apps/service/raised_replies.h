// SPDX-License-Identifier: Apache-2.0
//
// A store limits its replies as it fills. A node with memory to spare lifts that limit again.
#pragma once

#include "apps/service/client_memory.h"
#include "apps/service/object_service.h"

namespace parley::resp {

/// What the node stores now, and the kind of quota that `object` has.
ClientMemory measure_memory(const ObjectService& service, InstanceId object, std::uint64_t limit);

/// Gives a call or an invoke of a data command the reply limit of an empty store, if the node has
/// spare room. Any other request stays as it is.
void raise_reply_limit(ObjectService& service, InstanceId object, PortId port, Bytes& request,
                       std::uint64_t memory_limit);

}  // namespace parley::resp
