// SPDX-License-Identifier: Apache-2.0
//
// Expressions of a protocol as terms of TLA+, and the operators that they need. For the tla*.cc
// files only.
//
// An entity's properties are a record, `own`; what its flows brought is another, `from`. The
// constant Undefined is the value of what has none. A table is a function from its keys; those of
// several indexes are tuples.
#pragma once

#include <functional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "apps/lang/properties/ir.h"
#include "apps/lang/tla/tla_vocabulary.h"

namespace parley::properties {

/// By positions in the protocol: fields of records.
struct TlaFields {
  explicit TlaFields(const Protocol& protocol);
  std::vector<std::string> properties{};
  std::vector<std::string> flows{};
  std::vector<std::string> shared{};  ///< What an entity announces of a flow; empty: nothing.
  std::vector<std::string> given{};   ///< What its members took of that with [erase]; or empty.
  std::vector<std::string> delays{};
  std::string ticks{};  ///< Empty: nothing reads Now.
};

/// What names mean where an expression stands.
struct TlaPlace {
  std::string own = "own";
  std::vector<std::string> slots{};
  std::set<std::uint32_t> unsure{};  ///< Slots that may be Undefined.
};

class TlaValues {
 public:
  TlaValues(const Protocol& protocol, const TlaFields& fields);

  /// It may be Undefined.
  Term value(const Expr& expression, const TlaPlace& place);
  /// What follows from values that are all there, or `otherwise`.
  Term with(const std::vector<Expr>& expressions, const TlaPlace& place, const Term& otherwise,
            const std::function<Term(const Terms&)>& make);
  /// The fold of what `of` gives for each of `who`, a set that is not empty.
  Term fold(Fold fold, const Type& type, const Term& who,
            const std::function<Term(const Term&)>& of);
  /// The least or the greatest of a set that is not empty.
  Term extreme(Fold fold, const Type& type, const Term& values);
  /// Whether [mono] allows the step.
  Term keeps(Mono mono, const Type& type, const Term& before, const Term& after);
  /// `before <= after`
  Term at_most(const Type& type, const Term& before, const Term& after);

  /// Under the key, or Undefined.
  Term entry(const Term& table, const Term& key) { return call(uses("At"), {table, key}); }
  /// The same of sets: {} where there is none.
  Term set_entry(const Term& table, const Term& key) {
    return call(uses("OrElse"), {entry(table, key), set({})});
  }
  /// The value stands under the key; Undefined changes nothing.
  Term put(const Term& table, const Term& key, const Term& value) {
    return call(uses("Put"), {table, key, value});
  }

  /// Effect: the module defines the operator.
  std::string uses(const std::string& name);
  /// Those that something uses.
  std::string operators() const;

  /// A name of the module's own, which nothing that is bound may have.
  std::string global(const std::string& wanted);
  /// A name for something that is bound in this operator.
  std::string bound(const std::string& wanted);
  /// Effect: what follows is another operator.
  void begin_operator() { bound_.clear(); }

 private:
  struct Part {
    Term term{};
    Terms unsure{};        ///< What must be there for the term to mean something.
    bool is_read = false;  ///< The term is one of them.
  };
  Part part(const Expr& expression, const TlaPlace& place);
  Part named(const Expr& expression, const TlaPlace& place);
  static Part read(Term term) { return {term, {term}, true}; }
  /// What stands in the table under the indexes; without any, the whole.
  Part read_entry(const Term& table, std::span<const Expr> indexes, const TlaPlace& place);
  Part flow(const Expr& expression, const TlaPlace& place);
  Part peers(const Expr& expression, const TlaPlace& place);
  Part delayed(const Expr& expression, const TlaPlace& place);
  Part surrounding(const Expr& expression) const;
  Part operation(const Expr& expression, const TlaPlace& place);
  Term operated(const Expr& expression, const Terms& operands);
  static Term guarded(const Terms& unsure, const Term& term, const Term& otherwise);

  const Protocol& protocol_;
  const TlaFields& fields_;
  NamedTerms lets_{};
  std::set<std::string> used_{};
  std::set<std::string> texts_ = {"a", "b"};
  std::set<std::string> global_{};
  std::set<std::string> bound_{};
};

/// One index is the key itself.
Term key_of(const Terms& indexes);

}  // namespace parley::properties
