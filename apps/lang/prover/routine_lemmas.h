// SPDX-License-Identifier: Apache-2.0
//
// Guesses simple invariants about one principal, such as "the ballot of each of its promises is at
// most its variable `promised`". Most guesses are false. The prover keeps the largest subset that
// is inductive (Flanagan and Leino, Houdini), so authors need not write such lemmas.
#pragma once

#include "apps/lang/prover/step.h"

namespace parley::mommie::prover {

struct RoutineLemma {
  std::string text;
  /// Whether it holds for this principal.
  std::function<Term(const State& state, const Term& who)> holds_at;
};

/// The list depends only on the program. It refers to `encoding` and `initial`.
std::vector<RoutineLemma> guess_routine_lemmas(const Encoding& encoding, const State& initial);

}  // namespace parley::mommie::prover
