// SPDX-License-Identifier: Apache-2.0
//
// Splits a property at the ANDs of its conclusion, so that an undecided proof can name the part
// that is open. `FORALL n IN N : a => b AND c` has the conjuncts b and c.
#pragma once

#include "apps/lang/mommie/ir.h"

namespace parley::mommie::prover {

struct Conjunct {
  SourceSpan span;
  Expr claim;  ///< With the quantifiers and premises around it.
};

inline std::vector<Conjunct> conjuncts_in(const Expr& claim) {
  std::vector<Conjunct> result;
  if (claim.op == Op::And) {
    for (const Expr& operand : claim.operands) {
      for (Conjunct& one : conjuncts_in(operand)) result.push_back(std::move(one));
    }
  } else if (claim.op == Op::ForAll || claim.op == Op::Let || claim.op == Op::Implies) {
    result = conjuncts_in(claim.operands.back());
    for (Conjunct& one : result) {
      Expr whole = claim;
      whole.operands.back() = std::move(one.claim);
      one.claim = std::move(whole);
    }
  } else {
    result.push_back({claim.span, claim});
  }
  return result;
}

}  // namespace parley::mommie::prover
