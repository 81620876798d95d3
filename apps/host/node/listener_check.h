// SPDX-License-Identifier: Apache-2.0
//
// Checks that a running node could listen at new addresses, while it keeps its present ones. A
// reload with a wrong address is thus refused before it has changed anything.
#pragma once

#include "core/base/result.h"
#include "core/kernel/deployment.h"

namespace parley {

/// `bound` has the addresses at which the node listens now. The error names the key and the
/// address. The call may block on a name lookup.
Status check_listeners(const PrincipalEntry& bound, const Deployment& next, PrincipalId self);

}  // namespace parley
