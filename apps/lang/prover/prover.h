// SPDX-License-Identifier: Apache-2.0
//
// Proves the invariants of a MOMMIE program by induction, for all values of its constants.
// docs/testing/proving.md describes what a proof means and what it trusts. This code is pure: the
// caller runs the solver.
#pragma once

#include <functional>
#include <map>

#include "apps/lang/mommie/ir.h"
#include "core/base/result.h"

namespace parley::mommie::prover {

struct ProofOptions {
  /// Runs a script in a scope of its own, and returns Z3's output, or as much as there is. An error
  /// ends the proof.
  std::function<Result<std::string>(const std::string& script)> run_solver;
  bool keeps_scripts = false;  ///< For ProofReport::scripts.
  /// The invariants to prove besides the lemmas; all if empty.
  std::vector<std::string> invariants{};
  /// Makes assumptions of all goals about the size of a number or of a range.
  bool assumes_no_overflow = false;
  /// If positive, the prover gives up after this many rounds, and seeks no counterexample.
  std::size_t only_rounds = 0;
};

/// A state that satisfies all lemmas and invariants, and a step from it. It need not be reachable.
struct Counterexample {
  std::vector<std::string> constants{};
  std::vector<std::string> before{};
  std::vector<std::string> bindings{};
  std::vector<std::string> after{};  ///< Only what differs.
  /// The size of the universe in which it was found.
  std::size_t principals_count = 0;
  std::size_t statements_count = 0;
};

struct FailedGoal {
  std::string property{};  ///< Empty if an expression may be undefined.
  std::string fault{};     ///< Why the expression is undefined.
  SourceSpan span{};       ///< Of the property or the expression.
  std::string step{};
  SourceSpan step_span{};
  std::optional<Counterexample> counterexample{};  ///< Without one, the goal is undecided.
  bool is_overflow = false;
  std::vector<SourceSpan> conjuncts{};  ///< Those of the property that are undecided.
};

enum class Verdict : std::uint8_t { Proved, NotInductive, Undecided, Unsupported, Contradictory };

struct ProofReport {
  Verdict verdict = Verdict::Undecided;
  std::string reason{};                     ///< Why the prover stopped early, if it did.
  std::vector<std::uint32_t> properties{};  ///< Those that the verdict is about.
  std::vector<FailedGoal> failures{};
  std::vector<std::string> causes{};  ///< What may have kept the goals undecided.
  /// Conditions on the constants, such as `Q >= 1`, with which the undecided goals are proved.
  std::vector<std::string> missing_assumptions{};
  std::map<SourceSpan, std::string> unsupported{};
  bool has_byzantine = false;
  std::vector<SourceSpan> counters{};  ///< The arithmetic that is assumed not to overflow.
  std::vector<SourceSpan> ranges{};    ///< Those that are assumed to be short enough.
  std::vector<std::string> axioms{};   ///< Derived from the assumptions.
  std::vector<std::string> dead_transitions{};
  std::vector<std::string> routine_lemmas{};
  std::vector<std::size_t> routine_positions{};  ///< Of the same, among the program's guesses.
  /// What the proof rests on. All of their answers must be "unsat".
  std::vector<std::string> scripts{};
  std::size_t queries_count = 0;
  std::size_t rounds_count = 0;  ///< Each round allows the solver more effort.
};

/// Such a program has one role with one member, and no statements. Nothing evaluates its lemmas, so
/// they need not be defined.
inline bool is_generated_model(const Program& program) {
  return has_trigger(program, TriggerForm::Free);
}

ProofReport prove(const Program& program, const ProofOptions& options);

}  // namespace parley::mommie::prover
