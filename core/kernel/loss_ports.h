// SPDX-License-Identifier: Apache-2.0
//
// The reserved output ports on which a hierarchy reports that an entity lost its last full member.
// The kernel passes these outputs to the component plugin as upcalls.
#pragma once

#include "core/api/effects.h"

namespace parley {

/// value = generation:varint. Precedes every output that follows from that generation's root.
inline constexpr PortId port_state_lost{0xFFE0};
/// value = level:varint position:varint, both from 0, of a group below the root.
inline constexpr PortId port_group_lost{0xFFE1};

/// The upcall name for one of these ports; null for any other. No method of a protocol
/// can have such a name.
constexpr const char* loss_upcall_name(PortId port) {
  if (port == port_state_lost) return "@state_lost";
  return port == port_group_lost ? "@group_lost" : nullptr;
}

}  // namespace parley
