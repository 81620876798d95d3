// SPDX-License-Identifier: Apache-2.0
//
// Catches a file that was given to the wrong command, before a parser reports each of its lines. It
// knows a type by the file's first bytes or its extension, and leaves all other files to the
// command.
#pragma once

#include <optional>

#include "apps/parley/verbs/verbs.h"

namespace parley::verbs {

/// Prints one line that names the right command, and returns the exit code. With --json, programs
/// read the command's own errors, so it refuses nothing.
std::optional<int> refuse_wrong_file_type(const CLI::App& parsed);

}  // namespace parley::verbs
