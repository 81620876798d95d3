// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "core/kernel/tables.h"

namespace parley {

/// Why the node cannot recover from a loss of data, and the steps that the operator has to take.
/// nullopt: it can recover.
std::optional<std::string> manual_recovery_steps(const Tables& tables, PrincipalId self);

}  // namespace parley
