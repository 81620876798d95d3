// SPDX-License-Identifier: Apache-2.0
//
// Turns expressions of a program back into source text, with a gap for each variable, field or
// local name. A guess fills the gaps with its own terms. The condition `2 * CARD(votes) > CARD(N)`
// of a transition can thus become a condition about any set of principals.
#pragma once

#include "apps/lang/mommie/ir.h"

namespace parley::mommie::prover {

/// A value that a guess can name, such as `x.ballot`.
struct Name {
  std::string text;
  Type type;
  std::uint32_t role = nowhere;  ///< Of a principal that is known to play it.
};

struct Phrase {
  std::string text{};
  /// The text of a gap is what stood there. Only a member of its role fits, if it has one.
  std::vector<Name> gaps{};

  /// The text for each way to put different names into the gaps.
  std::vector<std::string> filled(const std::vector<Name>& names) const;
};

/// Empty for an expression with a quantifier, a pattern or an operation that may be undefined.
std::optional<Phrase> phrase_of(const Program& program, const Expr& expression);

/// The comparisons in the program, and `gap == value` for each value that it computes and stores.
/// Those that only compare two gaps are left out.
std::vector<Phrase> conditions_of(const Program& program);

}  // namespace parley::mommie::prover
