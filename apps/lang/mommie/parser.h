// SPDX-License-Identifier: Apache-2.0
//
// Source to tree. Recovers at the next ';' or declaration, so that one run reports what is
// wrong everywhere and an editor always has a tree.
#pragma once

#include "apps/lang/mommie/syntax.h"
#include "apps/lang/mommie/token.h"

namespace parley::mommie {

/// Total. The tree of a source with errors has holes (Form::Missing, empty names).
syntax::Program parse(const TokenList& tokens, Diagnostics& diagnostics);

}  // namespace parley::mommie
