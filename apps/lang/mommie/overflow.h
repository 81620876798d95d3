// SPDX-License-Identifier: Apache-2.0
//
// Decides which arithmetic a proof must show not to overflow. A counter that only grows by small
// constants can overflow in theory, but needs billions of steps, so a proof lists it as an
// assumption. Numbers from inputs, EXTERNAL functions and Byzantine members can be as large as
// their type allows, and a constant of 2^31 or more counts as such a number.
#pragma once

#include <set>
#include <span>

#include "apps/lang/mommie/ir.h"

namespace parley::mommie {

/// The values of the constants that a proof uses. A number without a default is near 0.
std::vector<Value> declared_constants(const Program& program);

bool depends_only_on_constants(const Program& program, const Expr& expression);

/// The places of the operations that do more than count, if the constants have these values.
std::set<SourceSpan> overflow_risks(const Program& program, std::span<const Value> constants,
                                    bool has_byzantine);

}  // namespace parley::mommie
