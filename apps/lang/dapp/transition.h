// SPDX-License-Identifier: Apache-2.0
//
// Runs one transition of a lowered .ado source: a piece of a procedure, or a method.
#pragma once

#include <vector>

#include "apps/lang/mommie/evaluate.h"

namespace parley::dapp {

struct Emitted {
  std::uint32_t output = mommie::nowhere;  ///< `nowhere` if the transition emitted none.
  mommie::Value::List values{};
};

/// `input` has the values of the transition's input. It changes `variables`, which are the role's.
Emitted fire(mommie::Evaluator& evaluator, std::uint32_t role, std::uint32_t transition,
             const mommie::Value::List& input, std::vector<mommie::Value>& variables);

std::vector<mommie::Value> initial_variables(mommie::Evaluator& evaluator, std::uint32_t role);

}  // namespace parley::dapp
