// SPDX-License-Identifier: Apache-2.0
//
// Freezes and unfreezes an object through its log. A frozen object answers reads and skips writes,
// so that its code can be changed (apps/control/code/object_codes.h).
#pragma once

#include "apps/service/service_driver.h"

namespace parley {

/// Makes one attempt, and reports whether it is known to be committed. Replicas pass `code` to
/// their hosts. Precondition: the object's backend keeps a single log.
void propose_freeze(ServiceDriver& driver, InstanceId object, bool frozen, ByteView code,
                    std::function<void(bool)> done);

/// nullopt: the machine shows no committed state.
std::optional<bool> is_committed_frozen(const Machine* machine);

}  // namespace parley
