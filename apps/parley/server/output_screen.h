// SPDX-License-Identifier: Apache-2.0
//
// Asks the system what standard output is shown on, so that a command can fit its tables to it.
#pragma once

#include "apps/text/screen.h"

namespace parley {

/// The present size, which changes when the user resizes the window.
Screen output_screen();

}  // namespace parley
