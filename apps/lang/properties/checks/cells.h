// SPDX-License-Identifier: Apache-2.0
//
// Finds out what the expressions of Checks read, so that a monitor stores nothing else. This keeps
// simulations fast, and lets an exhaustive search merge states that no check can tell apart.
#pragma once

#include "apps/lang/properties/checks/checks.h"

namespace parley::checks {

/// Fills in Checks::cells, History::cells, the `reads_` flags and Invariant::is_pointwise.
void allot_cells(Checks& checks);

}  // namespace parley::checks
