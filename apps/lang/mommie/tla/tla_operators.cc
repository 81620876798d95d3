// SPDX-License-Identifier: Apache-2.0
//
// What exported modules say of statements, sets and sequences beyond the standard modules.
#include "apps/lang/mommie/tla/tla_operators.h"

#include <algorithm>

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
    {"SomeSubsets", "", R"(
\* The values of a set that no node reads.
SomeSubsets(members, total) ==
  IF Cardinality(members) <= total THEN SUBSET members ELSE {{}, members}
)"},
    {"IsForgotten", "", R"(
\* One of the node's FORGETs covers the statement whose key is `key` followed by `value`.
IsForgotten(items, self, type, key, value) ==
  \E one \in items : one[1] = self /\ one[2] = type /\ one[3] = key /\ value < one[4]
)"},
    {"Retained", "", R"(
\* A node keeps a record until it has forgotten the statements of all its issuers.
Retained(statements, step(_)) ==
  {said \in statements : \E one \in statements : one.record = said.record /\ ~step(one)}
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
    {"ByRank", "", R"(
\* The domain of `values` as a sequence in MOMMIE's order. Each of the `values` is a rank: a
\* sequence of numbers. Ranks are compared lexicographically.
ByRank(values) ==
  LET after(first, second) ==
        \E place \in DOMAIN first \cap DOMAIN second :
          /\ first[place] > second[place]
          /\ \A key \in 1..(place - 1) : first[key] = second[key]
      sorted[rest \in SUBSET DOMAIN values] ==
        IF rest = {} THEN <<>>
        ELSE LET first == CHOOSE one \in rest :
                            \A value \in rest : ~after(values[one], values[value])
             IN  <<first>> \o sorted[rest \ {first}]
  IN  sorted[DOMAIN values]
)"},
    {"RankIn", "", R"(
\* The rank of one of the items. Other values come after all items.
RankIn(items, value) ==
  <<Cardinality({place \in DOMAIN items : \A one \in 1..place : items[one] # value})>>
)"},
    {"RankOfAll", "", R"(
\* The rank of a sequence, where `step` gives the rank of an item.
RankOfAll(items, step(_)) ==
  LET rest[place \in 1..(Len(items) + 1)] ==
        IF place > Len(items) THEN <<0>> ELSE <<1>> \o step(items[place]) \o rest[place + 1]
  IN  rest[1]
)"},
    {"ExistsIn", "", R"(
\* Tests the items in order, up to the first one that passes.
ExistsIn(items, step(_)) == \E place \in 1..Len(items) : step(items[place])
)"},
    {"ForAllIn", "", R"(
\* Tests the items in order, up to the first one that fails.
ForAllIn(items, step(_)) == \A place \in 1..Len(items) : step(items[place])
)"},
    {"HasValue", "", R"(
\* Always true, but TLC must evaluate the argument and reports an error if it is undefined.
HasValue(value) == \A one \in {value} : one = one
)"},
    {"Strictly", "HasValue", R"(
\* The value `second`, which is undefined if `first` is.
Strictly(first, second) == CASE HasValue(first) -> second
)"},
    {"Evaluated", "", R"(
\* The same set or function, which TLC must evaluate completely.
Evaluated(value) == CHOOSE one \in {value} : one = one
)"},
    {"InType", "", R"(
\* The value, which is undefined outside of `numbers`.
InType(value, numbers) ==
  IF value \in numbers THEN value ELSE Assert(FALSE, <<"out of range", value>>)
)"},
    {"Satisfying", "", R"(
\* The value, which is undefined unless it passes the test.
Satisfying(value, step(_)) ==
  IF step(value) THEN value ELSE Assert(FALSE, <<"out of range", value>>)
)"},
    {"Choices", "", R"(
\* The members of a set, which must not be empty.
Choices(members) == IF members # {} THEN members ELSE Assert(FALSE, "CHOOSE from an empty set")
)"},
    {"SmallRange", "", R"(
\* A range is undefined if it has more than 2^20 members.
SmallRange(first, second) ==
  IF second - first < 2^20 THEN first..second ELSE Assert(FALSE, "the range is too large")
)"},
    {"Options", "", R"(
\* NONE, and SOME of each of the values.
Options(values) == {<<>>} \cup {<<value>> : value \in values}
)"},
    {"RunningKeys", "", R"(
\* The keys for which the timer `name` is among the running timers `items`.
RunningKeys(items, name) == {one[2] : one \in {event \in items : event[1] = name}}
)"},
    {"SliceOf", "", R"(
\* The items from position `first` up to, but not including, position `second`, counted from 0.
SliceOf(items, first, second) ==
  SubSeq(items, IF first < 0 THEN 1 ELSE first + 1,
                IF second > Len(items) THEN Len(items) ELSE second)
)"},
    {"ReplacedAt", "", R"(
\* The sequence with this value at a position that it already has.
ReplacedAt(items, place, value) ==
  IF place \in DOMAIN items THEN [items EXCEPT ![place] = value]
  ELSE Assert(FALSE, <<"out of range", place>>)
)"},
    {"ChainOf", "", R"(
\* The records of the map from the oldest ancestor of map[key] to map[key] itself. `step` gives
\* the digest of a record's parent, as an option. The digest of a value is <<value>>.
ChainOf(map, key, step(_)) ==
  LET rest[total \in 1..Cardinality(DOMAIN map), one \in DOMAIN map] ==
        LET after == step(map[one])
        IN  IF total > 1 /\ after # <<>> /\ after[1] \in DOMAIN map
            THEN Append(rest[total - 1, after[1]], map[one]) ELSE <<map[one]>>
  IN  IF key \in DOMAIN map THEN rest[Cardinality(DOMAIN map), key] ELSE <<>>
)"},
    {"IsAncestorIn", "ChainOf", R"(
\* The digest `first` is `key`, or the parent of a record in its chain.
IsAncestorIn(map, first, key, step(_)) ==
  LET items == ChainOf(map, key, step)
  IN  <<first>> \in {<<key>>} \cup {step(items[place]) : place \in DOMAIN items}
)"},
    {"ShownTo", "", R"(
\* The statements as `verifier` learns them from inside of other statements.
ShownTo(verifier, statements) ==
  {[said EXCEPT !.verifiers = @ \cup {verifier}] : said \in statements}
)"},
    {"ShortSequences", "", R"(
\* The sequences of at most `total` of the values.
ShortSequences(values, total) == UNION {[1..place -> values] : place \in 0..total}
)"},
    {"PartialMaps", "", R"(
\* The maps from some of `members` to `values`.
PartialMaps(members, values) == UNION {[rest -> values] : rest \in SUBSET members}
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
    {"WithoutKeys", "", R"(
\* The map without these keys.
WithoutKeys(map, keys) == [place \in DOMAIN map \ keys |-> map[place]]
)"},
};

}  // namespace

bool is_tla_operator(std::string_view name) {
  return std::any_of(std::begin(operators), std::end(operators),
                     [&](const Operator& one) { return one.name == name; });
}

std::string tla_operators(std::set<std::string> used, bool about_nodes) {
  for (const Operator& one : operators) {
    if (used.contains(std::string{one.name})) used.emplace(one.needs);
  }
  std::string text;
  for (const Operator& one : operators) {
    if ((one.text.find("Nodes") != std::string_view::npos) != about_nodes) continue;
    if (used.contains(std::string{one.name})) text += one.text;
  }
  return text;
}

}  // namespace parley::mommie
