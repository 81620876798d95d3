// SPDX-License-Identifier: Apache-2.0
//
// The order in which the model evaluates the clauses and conditions of a trigger. The order decides
// whether a condition without a value is reached, so the checker and the TLA+ export share it.
// UNLESS clauses come after everything that is listed here.
#pragma once

#include <vector>

#include "apps/lang/mommie/ir.h"

namespace parley::mommie {

class TriggerOrder {
 public:
  explicit TriggerOrder(const Transition& transition);

  struct Part {
    /// A clause. If it matches one statement, its constraints are all the conditions that can be
    /// decided once it is matched.
    Pattern pattern{};
    std::vector<Expr> then{};  ///< The conditions that can be decided once a quorum is matched.
  };
  std::vector<Expr> first{};  ///< The conditions that depend on no clause.
  std::vector<Part> parts{};

 private:
  void order_clauses(const Transition& transition);
  void place_conditions(const Transition& transition);
};

}  // namespace parley::mommie
