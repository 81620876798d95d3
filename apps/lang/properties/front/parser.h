// SPDX-License-Identifier: Apache-2.0
//
// Source to tree. Recovers at the next ';' or section, so that one run reports what is wrong
// everywhere and an editor always has a tree.
#pragma once

#include "apps/lang/properties/front/syntax.h"
#include "apps/lang/properties/front/token.h"

namespace parley::properties {

/// Total. The tree of a source with errors has holes (Form::Missing, empty names).
syntax::Unit parse(const Tokens& tokens, Diagnostics& diagnostics);

}  // namespace parley::properties
