// SPDX-License-Identifier: Apache-2.0
//
// Collects reachable states for the lemma search, from random runs of the model checker. A guess
// that holds only by an accident of a TEST costs many queries to refute. The runs therefore vary
// the TEST's constants, and have more inputs, timeouts and crashes. Their seed is fixed.
#pragma once

#include <chrono>

#include "apps/lang/prover/search/state_sample.h"

namespace parley {

struct RandomRuns {
  std::vector<mommie::prover::StateSample> states{};
  /// Such as `Agreement with N = {n1, n2}`, if a run has violated an invariant. The runs end then.
  std::string violation{};
};

/// `properties` are the positions of those to prove.
RandomRuns run_randomly(const mommie::Program& program,
                        const std::vector<std::uint32_t>& properties,
                        std::chrono::steady_clock::time_point deadline);

}  // namespace parley
