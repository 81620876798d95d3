// SPDX-License-Identifier: Apache-2.0
//
// The guesses that no known state refutes. They are too many to list, so the class keeps the states
// instead, and finds a short guess on demand: one that holds in all of them and excludes a given
// state. Each topic remembers the values of its conditions in the states that have refuted a guess.
#pragma once

#include <bitset>
#include <functional>
#include <list>

#include "apps/lang/prover/search/state_sample.h"
#include "apps/lang/prover/search/topics.h"

namespace parley::mommie::prover {

struct Guess {
  std::string text;
  Property claim;  ///< The same, compiled.
};

/// The source with more declarations at the end of its own file.
SourceText with_declarations(const SourceText& joined, const std::string& text);

class Guesses {
 public:
  /// `source` and `program` outlive it. With `assumes_no_overflow`, a guess may add large numbers.
  Guesses(const SourceText& source, const Program& program, bool has_byzantine,
          bool assumes_no_overflow);

  /// From now on, every guess holds in this state.
  void admit(StateSample state) { admitted_.push_front(std::move(state)); }
  /// One of the shortest guesses that are false in the state, if there is one.
  std::optional<Guess> excluding(StateSample& state);
  bool holds(const Guess& guess, StateSample& state) const;
  /// The conditions that have been evaluated. Beyond `work_max`, excluding() finds nothing.
  bool is_exhausted() const { return work_ > work_max; }

 private:
  static constexpr std::size_t work_max = 40'000'000;
  /// The value of each condition of a topic, for one binding in one state.
  using Row = std::bitset<conditions_max>;
  /// The positions of the conditions, of which one must differ from a given row.
  using Choice = std::vector<std::size_t>;
  struct Table {
    Topic topic;
    bool is_compiled = false;
    std::optional<Property> compiled{};  ///< FORALL binders : guard => <<conditions>> != <<>>
    Row usable{};
    std::vector<Row> rows{};
  };
  using Visit = std::function<bool(Evaluator& evaluator)>;

  void compile_topic(Table& table) const;
  /// Stops and returns false once `visit` does.
  bool for_each_binding(const Table& table, StateSample& state, const Visit& visit);
  Row row_at(const Table& table, Evaluator& evaluator, Row& undefined);
  std::vector<Row> rows_in(Table& table, StateSample& state);
  /// Adds a row to the table if some admitted state refutes the guess.
  bool is_refuted(Table& table, const Row& target, const Choice& choice);
  std::optional<Choice> choose(Table& table, const Row& target, std::size_t size, bool has_remote);
  static Guess guess_of(const Table& table, const Row& target, const Choice& choice);

  const SourceText& source_;
  const Program& program_;
  bool has_byzantine_;
  bool assumes_no_overflow_;
  std::vector<Table> tables_;
  std::list<StateSample> admitted_;  ///< Those that have recently refuted a guess come first.
  std::size_t work_ = 0;
};

}  // namespace parley::mommie::prover
