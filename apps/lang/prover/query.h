// SPDX-License-Identifier: Apache-2.0
//
// Questions for an SMT solver, as scripts in SMT-LIB 2. Apart from adding formulas, every operation
// on a query only weakens it, so an answer of "unsat" also holds for the original formulas.
#pragma once

#include "apps/lang/prover/universe.h"

namespace parley::mommie::prover {

/// More limits values of Bytes only in formulas about every quorum.
enum class Instances : std::uint8_t { Few, More, All };

class Query {
 public:
  explicit Query(const Universe& universe) : universe_(universe) {}

  /// Adds what the query is about. Its terms are the candidates of limit_instances().
  void add_subject(const Term& formula);
  void add(const Term& formula);
  /// Adds the axioms whose subjects the query uses, until no more apply.
  void add_relevant(const std::vector<Axiom>& axioms);
  /// The script checks each case by itself, together with the other formulas.
  void add_case(const Term& formula);
  /// The script prints the value of the term after its answer.
  void add_observed(const Term& term);

  /// A formula such as "for each ballot there is an acceptor" lets a solver invent terms without
  /// end, because each new acceptor has a new ballot. This restricts such formulas to the terms of
  /// the subject (Feldman and others, Bounded Quantifier Instantiation).
  void limit_instances(Instances instances);

  const std::set<std::string>& symbols() const { return symbols_; }
  std::size_t answers_count() const { return cases_.empty() ? 1 : cases_.size(); }
  std::string script() const;

 private:
  const Universe& universe_;
  Terms formulas_;
  Terms cases_;
  Terms observed_;
  Terms candidates_;
  std::set<std::string> symbols_;
};

}  // namespace parley::mommie::prover
