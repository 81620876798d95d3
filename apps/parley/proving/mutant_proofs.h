// SPDX-License-Identifier: Apache-2.0
//
// `parley prove --mutate`: repeats a proof for each mutant of `parley check --mutate`, and lists
// those for which it still succeeds. The invariants do not depend on what such a mutant removes.
#pragma once

#include "apps/parley/proving/proof_report.h"
#include "apps/parley/proving/prove_command.h"

namespace parley {

/// The solver's output for each script.
using SolverOutputs = std::map<std::string, std::string>;

/// `known` is from the original's proof, which has succeeded. Returns the exit code.
int prove_mutants(const ProofResult& original, const SolverOutputs& known,
                  const ProveRequest& request);

}  // namespace parley
