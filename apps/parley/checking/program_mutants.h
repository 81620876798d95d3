// SPDX-License-Identifier: Apache-2.0
//
// Weakens a .mommie program in one place at a time. Only the roles, and the definitions that they
// use, are changed. A mutant is made from the analyzed program, so it is always well typed.
#pragma once

#include <compare>

#include "apps/lang/mommie/ir.h"

namespace parley::mommie {

struct Weakening {
  SourceSpan span;
  std::string what;
  friend auto operator<=>(const Weakening&, const Weakening&) = default;
};

/// In the order of the source.
std::vector<Weakening> weakenings_of(Program program);
/// A weakening in a procedure applies to all of its calls.
Program weakened(Program program, const Weakening& weakening);

}  // namespace parley::mommie
