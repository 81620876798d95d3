// SPDX-License-Identifier: Apache-2.0
//
// Turns the `checks` sections of a protocol and its bases into Checks. MOMMIE's analyzer resolves
// the names and types, so most errors have its codes. For the analysis of a .pf source only.
#pragma once

#include <memory>
#include <span>

#include "apps/lang/properties/checks/checks.h"
#include "apps/lang/properties/checks/section.h"
#include "apps/lang/properties/findings.h"

namespace parley::checks {

/// `sections` has those of the bases first. A declaration replaces one with the same name in an
/// earlier section. The result is usable only if no error was reported.
std::shared_ptr<const Checks> lower(const properties::Protocol& protocol,
                                    std::span<const Section* const> sections,
                                    properties::Findings& findings, properties::Symbols& symbols);

}  // namespace parley::checks
