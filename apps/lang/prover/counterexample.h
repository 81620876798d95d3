// SPDX-License-Identifier: Apache-2.0
//
// Looks for a counterexample to a goal in a small universe, and describes it in the program's
// terms. Unlike a proof attempt, the search assumes every lemma in full and counts quorums exactly.
#pragma once

#include "apps/lang/prover/solver.h"
#include "apps/lang/prover/transition_system.h"

namespace parley::mommie::prover {

/// `premises` hold in the state before the step.
std::optional<Counterexample> find_counterexample(TransitionSystem& system, const Goal& goal,
                                                  const Term& premises, Solver& solver,
                                                  const Effort& effort);

}  // namespace parley::mommie::prover
