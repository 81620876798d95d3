// SPDX-License-Identifier: Apache-2.0
//
// What is legal and mostly a mistake. Warnings only.
#pragma once

#include "apps/lang/properties/findings.h"

namespace parley::properties {

void find_suspicious(const Protocol& protocol, const Options& options, Findings& findings);

}  // namespace parley::properties
