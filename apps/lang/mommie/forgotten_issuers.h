// SPDX-License-Identifier: Apache-2.0
//
// A quorum pattern with ANY groups several records. Until a node has forgotten all of them, it
// keeps counting the issuers of those that it has forgotten. This file finds the patterns to which
// that may happen. The prover models them, and the model checker reports an assumption.
#pragma once

#include "apps/lang/mommie/ir.h"

namespace parley::mommie {

/// Whether the FORGET may drop some records of one of the pattern's groups, and keep others. The
/// two may belong to different roles, because the roles of a node share its statements.
bool may_split_group(const Program& program, const Statement& forget, const Pattern& pattern);

/// Whether any FORGET of the program may do so.
bool may_count_forgotten_issuers(const Program& program, const Pattern& pattern);

}  // namespace parley::mommie
