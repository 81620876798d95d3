// SPDX-License-Identifier: Apache-2.0
//
// Immutable terms of many-sorted first-order logic with integers. The functions that build terms
// also simplify them, so that the translation can be uniform and its queries still small.
// A variable is identified by its address, and a symbol by its name.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace parley::mommie::prover {

struct TermNode;
using Term = std::shared_ptr<const TermNode>;
using Terms = std::vector<Term>;

/// Literals with different names have different values. A universal quantifier is NOT EXISTS NOT.
enum class TermKind : std::uint8_t { Literal, Variable, Symbol, Builtin, Exists };

struct TermNode {
  TermKind kind = TermKind::Literal;
  std::string name;
  std::string sort;
  Terms operands{};
  Terms bound{};
  Terms free{};          ///< The free variables of the operands, in the order of their first use.
  std::size_t size = 1;  ///< The number of nodes when printed.

  bool is(std::string_view builtin) const { return kind == TermKind::Builtin && name == builtin; }
};

Term literal(std::string name, std::string sort);
Term truth(bool value);
Term number(std::int64_t value);
Term variable(std::string sort);
Term symbol(std::string name, std::string sort, Terms arguments = {});

bool is_true(const Term& term);
bool is_false(const Term& term);
std::optional<std::int64_t> number_of(const Term& term);

Term negation(const Term& term);
Term all(const Terms& terms);
Term any(const Terms& terms);
Term implies(const Term& premise, const Term& conclusion);
Term equal(const Term& left, const Term& right);
Term at_most(const Term& left, const Term& right);
Term less(const Term& first, const Term& second);
Term either(const Term& condition, const Term& then, const Term& otherwise);
/// `name` is one of + - * div mod.
Term arithmetic(const std::string& name, const Term& left, const Term& right);
/// How many of the conditions hold.
Term count_true(const Terms& conditions);
Term exists(const Terms& variables, const Term& body);
Term for_all(const Terms& variables, const Term& body);

/// Adds a pattern to a quantifier, so that a solver instantiates it only for known tuples of the
/// relations that guard it. The result can only be printed.
Term with_pattern(Terms variables, const Term& body);

/// The conjuncts, or the term itself.
Terms conjuncts_of(const Term& term);
Terms free_variables(const Term& term);
bool has_variable(const Term& term, const Term& wanted);
/// The same builtin or symbol with other operands.
Term with_operands(const Term& term, Terms operands);

using Substitution = std::map<Term, Term>;
/// Replaces free variables. Bound ones are renamed, so that none is captured.
Term substitute(const Term& term, const Substitution& values);
/// Makes a new variable for each given one, and adds the pairs to `renaming`.
Terms rename(const Terms& variables, Substitution& renaming);
/// Finds a conjunct of `body` that determines one of the variables, and returns that value.
Substitution solve_one(const Terms& variables, const Term& body);

void for_each_subterm(const Term& term, const std::function<void(const Term&)>& visit);
void add_symbols(const Term& term, std::set<std::string>& names);

/// Prints SMT-LIB. Variables are numbered in the order in which one printer meets them.
class TermPrinter {
 public:
  std::string print(const Term& term);

 private:
  void append(const Term& term, std::string& out);

  std::map<Term, std::size_t> numbers_;
};

/// Equal for terms that differ only in the identity of their variables.
inline std::string shape_of(const Term& term) {
  return TermPrinter{}.print(term);
}

}  // namespace parley::mommie::prover
