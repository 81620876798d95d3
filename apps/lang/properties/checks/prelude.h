// SPDX-License-Identifier: Apache-2.0
//
// The declarations that a protocol's checks can use without writing them: a history for each method
// in each view, records for methods with several parameters, and the sets of components.
// They have no place in any source.
#pragma once

#include <span>

#include "apps/lang/properties/checks/checks.h"
#include "apps/lang/properties/checks/section.h"

namespace parley::checks {

/// Returns the declarations, and fills in `methods`, `callbacks` and `histories` of `checks`, apart
/// from the types of the parameters. The derived histories come last, in their order.
mommie::syntax::Program prelude(const properties::Protocol& protocol,
                                std::span<const HistorySource> derived, Checks& checks);

/// The name of the record that holds a destination and the arguments of the callback.
std::string answer_record(const Method& callback);

/// Rewrites `Anywhere.M` to the form in which MOMMIE reads a variable of a role.
void resolve_anywhere(Tree& tree);

}  // namespace parley::checks
