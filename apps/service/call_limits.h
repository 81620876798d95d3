// SPDX-License-Identifier: Apache-2.0
//
// The limits on the size of a call or an invoke and of its reply, which ObjectService::submit
// applies for every caller. call_limits.md explains them. Pure.
#pragma once

#include "apps/service/client_memory.h"
#include "apps/service/object_service.h"

namespace parley {

/// What the node stores now, and the kind of quota that `object` has.
resp::ClientMemory measure_memory(const ObjectService& service, InstanceId object,
                                  std::uint64_t limit);

/// Returns the refusal of a call that the node has no room for. Otherwise it removes the optional
/// prefixes that take the method past a limit, or raises the limit of the reply if there is room.
/// Precondition: the service runs, and the object or DApp exists.
std::optional<CallResult> apply_limits(ObjectService& service, ServiceRequest& request,
                                       SubmittedCall& call);

/// Every backend refuses an oversized invoke as Stale, which alone would tell the caller to try
/// again. This adds the reason why no further attempt can succeed.
void explain_oversized_invoke(std::size_t method_size, std::optional<SharedBytes>& outcome);

}  // namespace parley
