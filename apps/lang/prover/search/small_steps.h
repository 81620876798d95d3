// SPDX-License-Identifier: Apache-2.0
//
// Finds steps that break a property or a guess, in one small universe, and returns their states as
// values. Its queries have no quantifiers, so the solver decides them quickly. They only steer the
// search, and no proof rests on them.
#pragma once

#include "apps/lang/prover/search/guesses.h"
#include "apps/lang/prover/solver.h"
#include "apps/lang/prover/transition_system.h"

namespace parley::mommie::prover {

struct FailedStep {
  /// Satisfiable if there is such a step.
  Answer answer = Answer::Unknown;
  StateSample before{};
  StateSample after{};  ///< Only if a guess was broken.
};

class SmallSteps {
 public:
  using GuessList = std::vector<const Guess*>;

  /// `failed` is the report of the proof without guesses. `solver` outlives the object.
  SmallSteps(const Program& program, const ProofReport& failed, UniverseSize size,
             bool assumes_no_overflow, Solver& solver);

  Effort effort;

  std::size_t count() const { return system_.steps.size(); }
  /// Both assume the program's properties and the guesses `assumed`.
  FailedStep breaking_properties(std::size_t step, const GuessList& assumed);
  FailedStep breaking_guesses(std::size_t step, const GuessList& assumed, const GuessList& claimed);

 private:
  using Answers = std::vector<std::int64_t>;
  /// Builds a value from the solver's values of the observed terms.
  using Reader = std::function<Value(const Answers&)>;
  struct StateReader {
    Terms observed{};
    std::map<std::string, std::size_t> positions{};  ///< In `observed`, by shape.
    std::vector<std::function<void(const Answers&, StateSample&)>> parts{};
  };

  Reader number_reader(const Term& term, StateReader& reader) const;
  Reader members_reader(const Symbolic& set, const std::vector<Type>& types, bool is_pair,
                        StateReader& reader) const;
  Reader value_reader(const Type& type, const Symbolic& value, StateReader& reader) const;
  StateReader state_reader(const State& state) const;
  std::optional<StateSample> read(const StateReader& reader, std::size_t first) const;
  /// The guess after the step, or TRUE if the step cannot change it. Before it, for `nowhere`.
  const Term& formula(const Guess& guess, std::size_t step);
  FailedStep ask(std::size_t step, const Term& violation, const GuessList& assumed,
                 bool is_about_guesses);

  const Program& program_;
  TransitionSystem system_;
  Solver& solver_;
  Terms premises_;
  std::vector<Terms> violations_;  ///< Of the properties, by step.
  std::set<std::size_t> may_overflow_;
  std::map<std::pair<std::string, std::size_t>, Term> formulas_;
  std::map<std::size_t, StateReader> readers_;  ///< By step, as for formula().
};

}  // namespace parley::mommie::prover
