// SPDX-License-Identifier: Apache-2.0
//
// Finds the machine of a `.mommie` role behind an instance of a node.
#pragma once

#include "apps/assembly/runners/role_runner.h"
#include "apps/service/object_status.h"

namespace parley {

/// Null unless the machine runs a role, as a program or as the backend of an object.
inline const RoleMachine* role_machine_of(const Machine* machine) {
  if (const auto* program = dynamic_cast<const RoleMachine*>(machine)) return program;
  const auto* backend = dynamic_cast<const RoleRunner*>(backend_in(machine));
  return backend == nullptr ? nullptr : backend->role_machine();
}

}  // namespace parley
