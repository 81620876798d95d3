// SPDX-License-Identifier: Apache-2.0
//
// Finds out whether a request may add data to an object. An object that takes Redis commands states
// that in the flags of its command table, and a StoreObject is asked. Any other object is tried: a
// method that does not enlarge an empty copy counts as a cleanup. Pure.
#pragma once

#include "apps/service/call_target.h"
#include "apps/service/disk/space_gate.h"

namespace parley {

/// `value` is what `port` takes. Every procedure of a DApp counts as growth.
WriteKind write_kind_of(const resp::CallTarget& target, PortId port, ByteView value);

}  // namespace parley
