// SPDX-License-Identifier: Apache-2.0
//
// What operators make of their operands, without a running protocol.
#pragma once

#include <optional>
#include <span>

#include "apps/lang/properties/value.h"

namespace parley::properties {

/// Of a literal, or of an operator other than Defined and If. Precondition: all operands are
/// defined.
Value result_of(const Expr& expression, std::span<const Value> operands);

/// What an expression is whatever happens; undefined: it never has a value. nullopt: it depends.
/// What is false or undefined counts as false.
std::optional<Value> constant_value(const Expr& expression);

}  // namespace parley::properties
