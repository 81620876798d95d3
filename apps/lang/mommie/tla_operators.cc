// SPDX-License-Identifier: Apache-2.0
//
// What exported modules say of statements, sets and sequences beyond the standard modules.
#include "apps/lang/mommie/tla_operators.h"

namespace parley::mommie {
namespace {

struct Operator {
  std::string_view name;
  std::string_view needs;  ///< Another one, or nothing.
  std::string_view text;
};

/// Each stands below what it needs.
constexpr Operator operators[] = {
    {"Statement", "", R"(
\* `issuer` publishes `record` to `verifiers`.
Statement(issuer, verifiers, record) ==
  [issuer |-> issuer, verifiers |-> verifiers, record |-> record]
)"},
    {"Lies", "", R"(
\* Every statement that the Byzantine nodes `liars` can send, addressed to all nodes.
Lies(liars, records) == [issuer : liars, verifiers : {Nodes}, record : records]
)"},
    {"For", "", R"(
\* The statements that are addressed to `verifier`.
For(verifier, statements) == {said \in statements : verifier \in said.verifiers}
)"},
    {"From", "", R"(
\* The records that `issuer` vouches for.
From(issuer, statements) ==
  {said.record : said \in {statement \in statements : statement.issuer = issuer}}
)"},
    {"FromAny", "", R"(
\* The records that one of `issuers` vouches for.
FromAny(issuers, statements) ==
  {said.record : said \in {statement \in statements : statement.issuer \in issuers}}
)"},
    {"Vouching", "", R"(
\* Merge: knowing [I1] X and [I2] X implies [I1 \cup I2] X. These are the `issuers` that
\* vouch for the record.
Vouching(record, issuers, statements) ==
  issuers \cap {said.issuer : said \in {statement \in statements : statement.record = record}}
)"},
    {"Happened", "", R"(
\* The event happened to `self`, with some values.
Happened(self, name) == \E event \in happened : event[1] = self /\ event[2] = name
)"},
    {"Sum", "", R"(
\* The sum of the values of `members`.
Sum(members, values) ==
  LET total[rest \in SUBSET members] ==
        IF rest = {} THEN 0
        ELSE LET first == CHOOSE one \in rest : TRUE
             IN  values[first] + total[rest \ {first}]
  IN  total[members]
)"},
    {"Min", "", R"(
Min(numbers) == CHOOSE first \in numbers : \A one \in numbers : first <= one
)"},
    {"Max", "", R"(
Max(numbers) == CHOOSE first \in numbers : \A one \in numbers : first >= one
)"},
    {"Ordered", "", R"(
\* The nodes of a set as a sequence.
Ordered(members) == SelectSeq(InOrder, LAMBDA one : one \in members)
)"},
    {"Ascending", "Min", R"(
\* The numbers of a set as an ascending sequence.
Ascending(numbers) ==
  LET sorted[rest \in SUBSET numbers] ==
        IF rest = {} THEN <<>> ELSE <<Min(rest)>> \o sorted[rest \ {Min(rest)}]
  IN  sorted[numbers]
)"},
    {"InAnyOrder", "", R"(
\* The members of a set as a sequence; the program must not depend on the order.
InAnyOrder(members) ==
  LET listed[rest \in SUBSET members] ==
        IF rest = {} THEN <<>>
        ELSE LET first == CHOOSE one \in rest : TRUE
             IN  <<first>> \o listed[rest \ {first}]
  IN  listed[members]
)"},
    {"Members", "", R"(
Members(items) == {items[place] : place \in DOMAIN items}
)"},
    {"Fold", "", R"(
\* Folds `step` over the items, starting from `first`.
Fold(step(_, _), first, items) ==
  LET after[place \in 0..Len(items)] ==
        IF place = 0 THEN first ELSE step(after[place - 1], items[place])
  IN  after[Len(items)]
)"},
    {"With", "", R"(
\* The map with this value for the key.
With(map, key, value) ==
  [place \in DOMAIN map \cup {key} |-> IF place = key THEN value ELSE map[place]]
)"},
};

}  // namespace

std::string tla_operators(std::set<std::string> used) {
  for (const Operator& one : operators) {
    if (used.contains(std::string{one.name})) used.emplace(one.needs);
  }
  std::string text;
  for (const Operator& one : operators) {
    if (used.contains(std::string{one.name})) text += one.text;
  }
  return text;
}

}  // namespace parley::mommie
