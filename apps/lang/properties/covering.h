// SPDX-License-Identifier: Apache-2.0
//
// Whether an application that was written for one protocol may be given another, stronger one
// (Properties Framework §5.2, distributed types). The test is superposition (Chandy and Misra,
// "Parallel Program Design", §7.3): the stronger one has all of the other, and what it adds only
// reads that. So it calls no method of the other where that could not. It may do so later or never,
// since it may wait for more; and a protocol that is as good by other rules does not pass.
#pragma once

#include <optional>
#include <string>

#include "apps/lang/properties/ir.h"

namespace parley::properties {

/// Why a protocol does not cover the one that is required.
struct Shortfall {
  bool is_in_required = false;  ///< The place; else it is in the one that is offered.
  SourceLabel label{};
};

/// The first there is. nullopt: `offered` covers `required`, whatever their names.
/// Precondition: both were made without errors.
std::optional<Shortfall> shortfall_of(const Protocol& offered, const Protocol& required);

}  // namespace parley::properties
