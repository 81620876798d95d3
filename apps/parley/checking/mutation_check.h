// SPDX-License-Identifier: Apache-2.0
//
// `parley check --mutate`: runs a program's TESTs on each of its mutants, and lists the mutants
// that no TEST catches.
#pragma once

#include "apps/parley/checking/check_command.h"

namespace parley {

/// `source` has its imports. Prints the report and returns the exit code.
int check_mutants(const mommie::Program& program, const SourceText& source,
                  const CheckRequest& request);

}  // namespace parley
