// SPDX-License-Identifier: Apache-2.0
//
// Decides which arithmetic must be proved not to overflow. A counter that only grows by constants
// can overflow in theory, but needs billions of steps, so a proof lists it as an assumption.
// Numbers from inputs, EXTERNAL functions and Byzantine members can be as large as their type
// allows.
#pragma once

#include <set>

#include "apps/lang/mommie/ir.h"

namespace parley::mommie::prover {

/// The places of the operations that do more than count.
std::set<SourceSpan> overflow_risks(const Program& program, bool has_byzantine);

}  // namespace parley::mommie::prover
