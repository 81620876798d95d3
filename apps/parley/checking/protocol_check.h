// SPDX-License-Identifier: Apache-2.0
//
// `parley check` for .pf sources: prints the compiler's errors and warnings, and then explores the
// hierarchies of the TESTs (apps/lab/hierarchy_check).
#pragma once

#include "apps/parley/checking/check_command.h"

namespace parley {

/// Prints the verdicts and returns the exit code. With `paper`, a binding may misspell the name of
/// its callback, as the paper's Figure 7 does.
int check_protocols(const CheckRequest& request, bool paper);

}  // namespace parley
