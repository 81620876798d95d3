// SPDX-License-Identifier: Apache-2.0
//
// A whole program as formulas in one universe, and the goals of a proof by induction. A goal names
// its step and its property by position, so it means the same in every universe.
#pragma once

#include "apps/lang/prover/routine_lemmas.h"

namespace parley::mommie::prover {

/// A step preserves a property, or else an expression that the step evaluates is defined.
struct Goal {
  std::size_t step = 0;
  std::uint32_t property = nowhere;
  Obligations::key_type obligation{};
  /// The conjuncts of the claim in the general universe that remain to be proved.
  Terms parts{};
};

inline bool is_about_overflow(const Goal& goal) {
  return goal.obligation.second == number_overflow || goal.obligation.second == range_overflow;
}

/// The ASSUME lines, and the types of the constants.
Term translate_assumptions(Translator& translator);

class TransitionSystem {
 public:
  /// `properties` are the positions of the invariants to translate.
  TransitionSystem(const Program& program, const std::vector<std::uint32_t>& properties,
                   UniverseSize size);

  /// The property in the state before a step. It is true for a property of steps.
  const Term& premise(std::uint32_t property) const { return premises_.at(property); }
  const std::map<std::uint32_t, Term>& premises() const { return premises_; }
  /// The formula that is satisfiable exactly if the goal fails.
  Term violation(const Goal& goal);
  Term violation(const Goal& goal, const Term& part) const;
  /// What the goal claims if its property is replaced by a part of it.
  Term conclusion(const Goal& goal, const Expr& part);
  /// The goals that are not true by their form. Afterwards the encoding has all axioms and
  /// refusals.
  std::vector<Goal> goals();
  /// The lemma for all principals in the state before a step.
  Term routine_premise(std::size_t lemma) const;

  Encoding encoding;
  std::vector<Step> steps;
  std::vector<RoutineLemma> routine_lemmas;
  Term assumptions{};
  /// Of the state before a step. The limits also cover the constants.
  std::map<Typing, std::vector<Axiom>> types{};

 private:
  Term conclusion(std::size_t step, std::uint32_t property);
  Translator translator_after(std::size_t step, std::uint32_t property);

  std::map<std::uint32_t, Term> premises_;
  std::map<std::pair<std::size_t, std::uint32_t>, Term> conclusions_;
};

}  // namespace parley::mommie::prover
