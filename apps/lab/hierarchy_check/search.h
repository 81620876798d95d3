// SPDX-License-Identifier: Apache-2.0
//
// `parley check` for a .pf protocol: a breadth-first search through all states of the hierarchy
// that one TEST describes (model.h). States are compared whole, so the counts are exact and a
// counterexample is a shortest one. The report has the form of the MOMMIE checker's. The search has
// no clock and no threads.
#pragma once

#include "apps/lab/check/search.h"
#include "apps/lang/properties/checks/checks.h"

namespace parley::hierarchy_check {

/// Of the options, only the limits apply. `protocol` has checks, and outlives the result.
mommie::check::Report search(const properties::Protocol& protocol, const checks::Test& test,
                             const mommie::check::Options& options = {},
                             const mommie::check::Progress& progress = {});

/// The settings of the test, each as it would be written.
std::vector<std::string> bounds_text(const checks::Checks& checks, const checks::Test& test);

}  // namespace parley::hierarchy_check
