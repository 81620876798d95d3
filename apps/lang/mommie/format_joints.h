// SPDX-License-Identifier: Apache-2.0
//
// How tokens stand beside each other. For the format*.cc files only.
#pragma once

#include <vector>

#include "apps/lang/mommie/front/token.h"

namespace parley::mommie {

enum class Bracket : std::uint8_t {
  None,
  Inline,       ///< Part of an expression, a type or a list.
  Block,        ///< Of members, fields, statements: `{`, `@@{`.
  Constraints,  ///< `{{`, by its first brace.
};

struct Joint {
  bool spaced = true;          ///< From the token before.
  bool after_operand = false;  ///< What comes next does not continue an expression.
  Bracket opens = Bracket::None;
  std::size_t partner = 0;     ///< The last token of what it opens.
  bool may_break = true;       ///< A line may end before the token.
  bool is_definition = false;  ///< It begins the SOMETIMES of a DApp.
};

/// One for each token.
std::vector<Joint> joints_of(const std::vector<Token>& tokens, bool is_ado = false);

}  // namespace parley::mommie
