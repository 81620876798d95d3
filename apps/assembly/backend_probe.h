// SPDX-License-Identifier: Apache-2.0
//
// Finds out what a backend offers by running it. The probe creates machines of its own for a small
// object, so it touches no replica, disk or network, and gives the same answer on every node.
#pragma once

#include "apps/service/capabilities.h"
#include "core/api/backend.h"
#include "core/kernel/catalogue.h"
#include "core/kernel/tables.h"

namespace parley {

/// A backend with the settings of one object.
struct ConfiguredBackend {
  const BackendFactory& factory;
  Config config;
  Membership membership;
  PrincipalSet clients{};
};

/// Starts one member and looks at its machine.
BackendInterfaces interfaces_of(const ConfiguredBackend& backend);

/// Commits a method that only the leader may run, with all members in virtual time. No interface
/// shows whether a backend prepares such methods. Precondition: the backend is not Byzantine.
ScriptSupport try_script(const ConfiguredBackend& backend);

/// The result runs each of the two probes when it first needs its answer.
Capabilities capabilities_of(const ObjectEntry& object, const Catalogue& catalogue);

inline Capabilities capabilities_of(const ObjectEntry& object, const Tables& tables) {
  return capabilities_of(object, tables.plugins_of(object));
}

}  // namespace parley
