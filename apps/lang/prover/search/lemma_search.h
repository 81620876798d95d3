// SPDX-License-Identifier: Apache-2.0
//
// Searches for the lemmas that a proof lacks; README.md describes the method. The search only
// proposes source text. That text is compiled and proved like any other, so a fault in this folder
// can lose a proof but cannot make a false one. This code is pure: the caller runs the solver and
// the model checker.
#pragma once

#include "apps/lang/prover/prover.h"
#include "apps/lang/prover/search/state_sample.h"

namespace parley::mommie::prover {

enum class SearchEnd : std::uint8_t {
  Proved,
  NoGuessHelps,  ///< No combination of guesses makes the properties inductive.
  GaveUp,
};

struct FoundLemmas {
  SearchEnd end = SearchEnd::GaveUp;
  std::vector<std::string> declarations{};  ///< They and the rest mean something only with Proved.
  SourceText source{};                      ///< With the declarations at the end of its own file.
  Program program{};
  ProofReport report{};
};

/// Whether further lemmas could change the verdict of this report.
bool may_lack_lemmas(const Program& program, const ProofReport& report);

/// `program` is compiled from `source`, and `failed` is its report. The states in `reachable` rule
/// out false guesses early. Precondition: may_lack_lemmas().
FoundLemmas search_lemmas(const SourceText& source, const Program& program,
                          const ProofReport& failed, std::vector<StateSample> reachable,
                          const ProofOptions& options);

}  // namespace parley::mommie::prover
