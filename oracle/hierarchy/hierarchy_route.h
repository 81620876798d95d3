// SPDX-License-Identifier: Apache-2.0
//
// Which programs run on a hierarchy that an Oracle keeps.
#pragma once

#include "core/api/configuration.h"
#include "core/kernel/tables.h"
#include "core/kernel/wires.h"

namespace parley {

/// Whether its components hear from an Oracle who their neighbours are.
inline bool follows_maps(const InstanceRoute& route) {
  return !route.roles.empty() && wire_from(port_configuration, route.wires) != nullptr;
}

}  // namespace parley
