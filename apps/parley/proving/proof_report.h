// SPDX-License-Identifier: Apache-2.0
//
// The report of `parley prove`, as text and as JSON. It begins with the verdict, and states what
// was assumed and which properties the verdict does not cover.
#pragma once

#include "apps/lang/prover/prover.h"

namespace parley {

struct ProofResult {
  const mommie::Program& program;
  const SourceText& source;  ///< With its imports.
  mommie::prover::ProofReport report;
  /// What a generated model assumes, and the properties of its source that it lacks.
  std::vector<std::string> assumptions{};
  std::vector<std::string> uncovered{};
  /// The declarations that the lemma search has added to the source for this proof.
  std::vector<std::string> found{};
  std::string search{};  ///< Why the search has found none, if it ran.
};

/// "Node.Win can violate OneLeader"
std::string goal_text(const mommie::prover::FailedGoal& goal);
std::vector<SourceSpan> assumption_places(const mommie::Program& program);

std::string proof_as_text(const ProofResult& result, bool verbose);
std::string proof_as_json(const ProofResult& result);

}  // namespace parley
