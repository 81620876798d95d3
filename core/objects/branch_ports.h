// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "core/api/object.h"

namespace parley {

/// Whether a request to this port begins with the number of a branch.
constexpr bool names_branch(PortId port) {
  return port == port_invoke || port == port_push || port == port_abandon;
}

}  // namespace parley
