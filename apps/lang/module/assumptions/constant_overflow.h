// SPDX-License-Identifier: Apache-2.0
//
// Every proof assumes that arithmetic on constants stays within 64 bits, because it holds for all
// values of the constants. A deployment has the values, and so can compute that arithmetic.
#pragma once

#include <set>
#include <span>

#include "apps/lang/mommie/ir.h"

namespace parley::proved {

/// The places of the operations that overflow, in these roles and in the ASSUME lines.
std::set<SourceSpan> constant_overflows(const mommie::Program& program,
                                        std::span<const mommie::Value> constants,
                                        std::span<const std::uint32_t> roles);

/// The places in these roles that a proof takes for counters, although these constants are large.
std::set<SourceSpan> counters_with_large_constants(const mommie::Program& program,
                                                   std::span<const mommie::Value> constants,
                                                   std::span<const std::uint32_t> roles);

}  // namespace parley::proved
