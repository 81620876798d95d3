// SPDX-License-Identifier: Apache-2.0
//
// Expressions of TLA+, as text that knows when it needs parentheses.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/lang/tla/tla_layout.h"

namespace parley::tla {

/// How tightly the outermost operator binds, the weakest first.
enum class Binds : std::uint8_t {
  Open,  ///< \E, IF, LET: as far to the right as possible.
  Implies,
  Junction,
  Not,
  Compare,
  Sets,
  Range,
  Sum,
  Product,
  Whole,
};

struct Term {
  Layout layout{};
  Binds binds = Binds::Whole;
  /// The outermost operator, where it is an infix one; "(" for what has brackets around it.
  std::string_view op{};

  Term() = default;
  Term(Layout text, Binds how = Binds::Whole, std::string_view infix = {})
      : layout(std::move(text)), binds(how), op(infix) {}
  Term(std::string word) : layout(std::move(word)) {}
  Term(const char* word) : layout(word) {}
};
using Terms = std::vector<Term>;
using NamedTerms = std::vector<std::pair<std::string, Term>>;

/// `op` is one of TLA+'s, such as "=" or "\\cup".
Term infix(const Term& left, std::string_view op, const Term& right);
/// `op` is "-", "DOMAIN " or "UNION ".
Term prefixed(std::string_view op, const Term& operand);
Term negated(const Term& term);
/// Bullets where it needs several lines. No conjuncts are TRUE.
Term conjunction(const Terms& conjuncts);

/// Each conjunct or disjunct on a line of its own; `bullet` is "/\\ " or "\\/ ".
Layout bullets(const Terms& terms, std::string_view bullet = "/\\ ");

Term number(std::int64_t value);
Term call(std::string name, const Terms& arguments);
Term applied(const Term& function, const Term& argument);
Term field(const Term& record, const std::string& name);
Term set(const Terms& members);
Term tuple(const Terms& members);
Term record(const NamedTerms& fields);
/// [name : set, ...]
Term record_set(const NamedTerms& fields);
/// [name \in domain |-> value]
Term function(const std::string& name, const Term& domain, const Term& value);
/// [name \in domain, ... |-> value]
Term function(const NamedTerms& bounds, const Term& value);
/// [function EXCEPT !path = value, ...]
Term except(const Term& function, const NamedTerms& changes);
/// LAMBDA name : value
Term lambda(const std::string& name, const Term& value);
/// {name \in from : condition}
Term filtered(const Term& name, const Term& from, const Term& condition);
/// {value : name \in from, ...}
Term image(const Term& value, const NamedTerms& from);
Term if_else(const Term& condition, const Term& yes, const Term& no);
Term let(const NamedTerms& definitions, const Term& value);
/// `quantifier` is "\\E" or "\\A".
Term quantified(std::string_view quantifier, const NamedTerms& bounds, const Term& condition);

Term united(const Terms& sets);

}  // namespace parley::tla
