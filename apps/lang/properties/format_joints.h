// SPDX-License-Identifier: Apache-2.0
//
// How tokens stand beside each other. For format.cc only.
#pragma once

#include <vector>

#include "apps/lang/properties/front/token.h"

namespace parley::properties {

struct Joint {
  bool spaced = true;      ///< From the token before.
  bool dotted = false;     ///< `local X` is written `local.X`.
  bool may_break = false;  ///< A long line may go on below with this token.
  bool is_block = false;   ///< A brace around actions, not around a set.
  std::size_t depth = 0;   ///< Brackets around it.
};

/// One for each token. Precondition: the parser found no error.
std::vector<Joint> joints_of(const std::vector<Token>& tokens);

}  // namespace parley::properties
