// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/tla/tla_values.h"

#include <algorithm>
#include <utility>

#include "apps/lang/properties/dataflow.h"
#include "apps/lang/properties/front/analyzer.h"
#include "apps/lang/properties/tables.h"

namespace parley::properties {
namespace {

/// Each operator before those that use it.
constexpr std::pair<std::string_view, std::string_view> tla_operators[] = {
    {"OrElse", "OrElse(value, otherwise) == IF value = Undefined THEN otherwise ELSE value"},
    {"At", "At(table, key) == IF key \\in DOMAIN table THEN table[key] ELSE Undefined"},
    {"Put",
     "\\* The table with the value under the key, if it is one.\n"
     "Put(table, key, value) ==\n"
     "  IF value = Undefined\n"
     "  THEN table\n"
     "  ELSE [n \\in DOMAIN table \\cup {key} |-> IF n = key THEN value ELSE table[n]]"},
    {"Logged",
     "\\* The module of the checks replaces this, to see each call of a component.\n"
     "Logged(own, event) == own"},
    {"Less", "Less(a, b) == IF a > b THEN a - b ELSE 0"},
    {"Least", "Least(numbers) == CHOOSE a \\in numbers : \\A b \\in numbers : a <= b"},
    {"Greatest", "Greatest(numbers) == CHOOSE a \\in numbers : \\A b \\in numbers : b <= a"},
    {"SetAtMost",
     "\\* Sets have the order of their ranges: {1}, {1, 3}, {1, 2}.\n"
     "SetAtMost(a, b) ==\n"
     "  LET first == Least((a \\ b) \\cup (b \\ a))\n"
     "      IsLess(one) == first - 1 \\in one \\/ \\A n \\in one : n < first\n"
     "  IN  IF a = b THEN TRUE ELSE IF first \\in b THEN IsLess(a) ELSE ~IsLess(b)"},
    {"Rank",
     "\\* Addresses are ordered as the hierarchy lists them, from left to right.\n"
     "RECURSIVE Listed(_)\n"
     "Listed(rest) ==\n"
     "  IF rest = <<>> THEN <<>>\n"
     "  ELSE IF Head(rest) \\in Components THEN <<Head(rest)>> \\o Listed(Tail(rest))\n"
     "  ELSE <<Head(rest)>> \\o Listed(Members[Head(rest)] \\o Tail(rest))\n"
     "Rank ==\n"
     "  LET all == Listed(<<Root>>)\n"
     "  IN  [a \\in Entities |-> CHOOSE i \\in DOMAIN all : all[i] = a]"},
    {"TextAtMost",
     "TextAtMost(a, b) ==\n"
     "  \\E i, j \\in DOMAIN Texts : Texts[i] = a /\\ Texts[j] = b /\\ i <= j"},
    {"Common", "Common(sets) == {a \\in UNION sets : \\A b \\in sets : a \\in b}"},
    {"Reaches",
     "\\* The greatest number that can be reached from n through members of the set.\n"
     "Reaches(numbers, n) ==\n"
     "  CHOOSE a \\in numbers \\cup {n} :\n"
     "    /\\ a >= n\n"
     "    /\\ (n + 1)..a \\subseteq numbers\n"
     "    /\\ a + 1 \\notin numbers"},
    {"Total",
     "Total(values) ==\n"
     "  LET sum[rest \\in SUBSET DOMAIN values] ==\n"
     "        IF rest = {} THEN 0\n"
     "        ELSE LET first == CHOOSE a \\in rest : TRUE\n"
     "             IN  values[first] + sum[rest \\ {first}]\n"
     "  IN  sum[DOMAIN values]"},
    {"Product",
     "Product(values) ==\n"
     "  LET all[rest \\in SUBSET DOMAIN values] ==\n"
     "        IF rest = {} THEN 1\n"
     "        ELSE LET first == CHOOSE a \\in rest : TRUE\n"
     "             IN  values[first] * all[rest \\ {first}]\n"
     "  IN  all[DOMAIN values]"},
    {"FirstSeat",
     "\\* Of some members of one entity, who has the first seat.\n"
     "FirstSeat(some) ==\n"
     "  LET seats == Members[Parent(CHOOSE a \\in some : TRUE)]\n"
     "  IN  seats[CHOOSE i \\in DOMAIN seats :\n"
     "              seats[i] \\in some /\\ \\A j \\in DOMAIN seats : seats[j] \\in some => i <= "
     "j]"},
    {"Through",
     "\\* What is left after Do was done for each number in turn.\n"
     "Through(numbers, Do(_, _), begin) ==\n"
     "  LET after[rest \\in SUBSET numbers] ==\n"
     "        IF rest = {} THEN begin\n"
     "        ELSE LET last == CHOOSE a \\in rest : \\A b \\in rest : b <= a\n"
     "             IN  Do(last, after[rest \\ {last}])\n"
     "  IN  after[numbers]"},
    {"ForEach",
     "\\* The same for what has no order.\n"
     "ForEach(all, Do(_, _), begin) ==\n"
     "  LET after[rest \\in SUBSET all] ==\n"
     "        IF rest = {} THEN begin\n"
     "        ELSE LET last == CHOOSE a \\in rest : TRUE\n"
     "             IN  Do(last, after[rest \\ {last}])\n"
     "  IN  after[all]"}};

std::string field_prefix(const Flow& flow) {
  static constexpr const char* words[] = {"children_", "group_", "peer_", "peers_", "parent_"};
  return words[static_cast<std::size_t>(flow.kind)];
}

}  // namespace

TlaFields::TlaFields(const Protocol& protocol) {
  std::set<std::string> taken = {"happened"};
  if (protocol.checks != nullptr) taken.insert("calls");
  const auto claim = [&](const std::string& wanted) {
    std::string name = tla::tla_field(wanted);
    while (!taken.insert(name).second) name += '_';
    return name;
  };
  for (const Property& property : protocol.properties) properties.push_back(claim(property.name));
  for (const Flow& flow : protocol.flows) {
    const std::string& of = protocol.properties[flow.property].name;
    flows.push_back(claim(field_prefix(flow) + of));
    shared.push_back(is_shared(flow) ? claim("shared_" + of) : "");
    given.push_back(flow.erase ? claim("given_" + of) : "");
  }
  for (std::size_t i = 0; i < protocol.delays.size(); ++i) delays.push_back(claim("late"));
  if (reads_now(protocol)) ticks = claim("ticks");
}

Term key_of(const Terms& indexes) {
  return indexes.size() == 1 ? indexes.front() : tuple(indexes);
}

std::string TlaValues::uses(const std::string& name) {
  used_.insert(name);
  if (name == "SetAtMost") used_.insert("Least");
  return name;
}

std::string TlaValues::operators() const {
  std::string text;
  if (used_.contains("TextAtMost")) {
    Terms texts;
    for (const std::string& one : texts_) texts.emplace_back(tla_string(one));
    text = "Texts == " + tuple(texts).layout.text(1'000) + "\n\n";
  }
  for (const auto& [name, definition] : tla_operators) {
    if (used_.contains(std::string{name})) text += std::string{definition} + "\n\n";
  }
  return text;
}

TlaValues::TlaValues(const Protocol& protocol, const TlaFields& fields)
    : protocol_(protocol), fields_(fields) {
  for (const auto& [name, definition] : tla_operators) global_.emplace(name);
  for (const char* name : {"self",       "from",
                           "own",        "before",
                           "who",        "counted",
                           "new",        "above",
                           "has",        "heard",
                           "said",       "announced",
                           "full",       "up",
                           "epoch",      "yes",
                           "vars",       "Undefined",
                           "Members",    "Numbers",
                           "Seats",      "Present",
                           "Begun",      "event",
                           "entity",     "member",
                           "led",        "Entities",
                           "Components", "Root",
                           "Parent",     "Siblings",
                           "Fulls",      "Nothing",
                           "First",      "Init",
                           "Next",       "Spec",
                           "Settled",    "AtComponent",
                           "Inside",     "AtRoot",
                           "Taken",      "MayTake",
                           "Learnt",     "Announcement",
                           "Contribute", "Take",
                           "Announce",   "Learn",
                           "Tick",       "Crash",
                           "Join",       "Promote",
                           "CaughtUp",   "Leader",
                           "Bound",      "a",
                           "b",          "n",
                           "i",          "j",
                           "rest",       "first",
                           "last",       "after",
                           "numbers",    "values",
                           "sets",       "Texts",
                           "some",       "seats",
                           "table",      "key",
                           "value",      "otherwise",
                           "begin",      "sum",
                           "all",        "IsLess",
                           "Listed",     "offered",
                           "Kept"}) {
    global_.emplace(name);
  }
}

std::string TlaValues::global(const std::string& wanted) {
  std::string name = tla::tla_field(wanted);
  while (!global_.insert(name).second) name += '_';
  return name;
}

std::string TlaValues::bound(const std::string& wanted) {
  const std::string plain = tla::tla_field(wanted);
  std::string name = plain;
  for (int again = 2; global_.contains(name) || !bound_.insert(name).second; ++again) {
    name = plain + '_' + std::to_string(again);
  }
  return name;
}

Term TlaValues::guarded(const Terms& unsure, const Term& term, const Term& otherwise) {
  std::vector<std::string> seen;
  Term lacks;
  for (const Term& one : unsure) {
    const std::string text = one.layout.text(1'000);
    if (std::find(seen.begin(), seen.end(), text) != seen.end()) continue;
    const Term is_undefined = infix(one, "=", "Undefined");
    lacks = seen.empty() ? is_undefined : infix(lacks, "\\/", is_undefined);
    seen.push_back(text);
  }
  return seen.empty() ? term : if_else(lacks, otherwise, term);
}

Term TlaValues::with(const std::vector<Expr>& expressions, const TlaPlace& place,
                     const Term& otherwise, const std::function<Term(const Terms&)>& make) {
  NamedTerms outer = std::exchange(lets_, {});
  Terms unsure;
  Terms values;
  for (const Expr& expression : expressions) {
    const Part one = part(expression, place);
    unsure.insert(unsure.end(), one.unsure.begin(), one.unsure.end());
    values.push_back(one.term);
  }
  const Term whole = guarded(unsure, make(values), otherwise);
  return let(std::exchange(lets_, std::move(outer)), whole);
}

Term TlaValues::value(const Expr& expression, const TlaPlace& place) {
  if (expression.op == Op::If) {
    return with({expression.operands[0]}, place, "Undefined", [&](const Terms& condition) {
      return if_else(condition[0], value(expression.operands[1], place),
                     value(expression.operands[2], place));
    });
  }
  NamedTerms outer = std::exchange(lets_, {});
  const Part one = part(expression, place);
  const Term whole = one.is_read ? one.term : guarded(one.unsure, one.term, "Undefined");
  return let(std::exchange(lets_, std::move(outer)), whole);
}

/// What may lack a value in a way of its own stands before the rest, under a name.
TlaValues::Part TlaValues::named(const Expr& expression, const TlaPlace& place) {
  const std::string name = bound("part");
  const Term whole = value(expression, place);
  lets_.emplace_back(name, whole);
  return read(name);
}

TlaValues::Part TlaValues::part(const Expr& expression, const TlaPlace& place) {
  switch (expression.op) {
    case Op::Number:
      return {std::to_string(expression.number)};
    case Op::Bool:
      return {expression.number != 0 ? "TRUE" : "FALSE"};
    case Op::Text:
      texts_.insert(expression.text);
      return {tla_string(expression.text)};
    case Op::Undefined:
      return read("Undefined");
    case Op::FullSet:
      return {"Numbers"};
    case Op::Slot: {
      const std::string& name = place.slots[expression.index];
      return place.unsure.contains(expression.index) ? read(name) : Part{name};
    }
    case Op::Property:
      return read_entry(field(place.own, fields_.properties[expression.index]), expression.operands,
                        place);
    case Op::Flow:
      return flow(expression, place);
    case Op::Surrounding:
      return surrounding(expression);
    case Op::If:
      return named(expression, place);
    case Op::Defined:
      return {infix(value(expression.operands[0], place), "#", "Undefined")};
    case Op::Delay:
      return delayed(expression, place);
    default:
      return operation(expression, place);
  }
}

TlaValues::Part TlaValues::read_entry(const Term& table, std::span<const Expr> indexes,
                                      const TlaPlace& place) {
  if (indexes.empty()) return read(table);
  Terms unsure;
  Terms keys;
  for (const Expr& index : indexes) {
    const Part key = part(index, place);
    unsure.insert(unsure.end(), key.unsure.begin(), key.unsure.end());
    keys.push_back(key.term);
  }
  const Term found = entry(table, key_of(keys));
  const bool is_read = unsure.empty();
  unsure.push_back(found);
  return {found, unsure, is_read};
}

TlaValues::Part TlaValues::flow(const Expr& expression, const TlaPlace& place) {
  const Flow& of = protocol_.flows[expression.index];
  const Term whole = field("from", fields_.flows[expression.index]);
  if (of.kind == FlowKind::Peers) return peers(expression, place);
  const std::span<const Expr> indexes{expression.operands};
  if (of.kind != FlowKind::Peer || indexes.size() == 1) return read_entry(whole, indexes, place);
  const std::string table = bound("table");
  const Term peer = part(indexes.front(), place).term;
  lets_.emplace_back(table, call(uses("OrElse"), {entry(whole, peer), "<<>>"}));
  return read_entry(table, indexes.subspan(1), place);
}

/// The fold of what all others gave.
TlaValues::Part TlaValues::peers(const Expr& expression, const TlaPlace& place) {
  const Flow& of = protocol_.flows[expression.index];
  const Term whole = field("from", fields_.flows[expression.index]);
  Terms unsure;
  Terms keys;
  for (const Expr& index : expression.operands) {
    const Part key = part(index, place);
    unsure.insert(unsure.end(), key.unsure.begin(), key.unsure.end());
    keys.push_back(key.term);
  }
  const auto gave = [&](const Term& one) {
    return keys.empty() ? applied(whole, one) : entry(applied(whole, one), key_of(keys));
  };
  const std::string others = bound("others");
  const std::string one = bound("one");
  Term all = infix(prefixed("DOMAIN ", whole), "\\", set({"self"}));
  if (!keys.empty()) all = filtered(one, all, infix(gave(one), "#", "Undefined"));
  lets_.emplace_back(others, all);
  const std::string part = bound("part");
  const Term folded = fold(of.fold, protocol_.properties[of.property].type, others, gave);
  lets_.emplace_back(part, if_else(infix(others, "=", set({})), "Undefined", folded));
  unsure.emplace_back(part);
  return {part, unsure, keys.empty()};
}

TlaValues::Part TlaValues::delayed(const Expr& expression, const TlaPlace& place) {
  const Delay& delay = protocol_.delays[expression.index];
  Term late = field("from", fields_.delays[expression.index]);
  if (!delay.slots.empty()) {
    late = entry(late, key_of(Terms{place.slots.begin(), place.slots.end()}));
  }
  if (!is_set(expression.type)) return read(late);
  const Part now = part(expression.operands[0], place);
  Part seen{infix(now.term, "\\cap", late), now.unsure};
  seen.unsure.push_back(late);
  return seen;
}

TlaValues::Part TlaValues::surrounding(const Expr& expression) const {
  switch (static_cast<Surrounding>(expression.index)) {
    case Surrounding::Epoch:
    case Surrounding::View:
      return {"epoch"};
    case Surrounding::Self:
      return {"self"};
    case Surrounding::Peers:
      return {"Siblings(self)"};
    case Surrounding::Size:
      return {"Cardinality(Siblings(self))"};
    case Surrounding::Now:
      break;
  }
  return {field("from", fields_.ticks)};
}

TlaValues::Part TlaValues::operation(const Expr& expression, const TlaPlace& place) {
  Part whole;
  Terms operands;
  for (const Expr& operand : expression.operands) {
    const Part one = part(operand, place);
    whole.unsure.insert(whole.unsure.end(), one.unsure.begin(), one.unsure.end());
    operands.push_back(one.term);
  }
  if (expression.op == Op::Divide) {
    const std::string name = bound("part");
    const Term quotient = if_else(infix(operands[1], "=", "0"), "Undefined",
                                  infix(operands[0], "\\div", operands[1]));
    lets_.emplace_back(name, guarded(whole.unsure, quotient, "Undefined"));
    return read(name);
  }
  whole.term = operated(expression, operands);
  return whole;
}

Term TlaValues::operated(const Expr& expression, const Terms& operands) {
  const auto sign = [&](std::string_view op) { return infix(operands[0], op, operands[1]); };
  const Type& type = expression.operands.empty() ? expression.type : expression.operands[0].type;
  switch (expression.op) {
    case Op::Ask: {
      Terms question = {"self", tla_string(protocol_.upcalls[expression.index].name)};
      question.insert(question.end(), operands.begin(), operands.end());
      return infix(tuple(question), "\\in", "yes");
    }
    case Op::Set: {
      Terms members;
      Terms ranges;
      for (std::size_t i = 0; i < operands.size(); ++i) {
        (expression.operands[i].op == Op::Range ? ranges : members).push_back(operands[i]);
      }
      if (!members.empty() || ranges.empty()) ranges.insert(ranges.begin(), set(members));
      return united(ranges);
    }
    case Op::Range:
      return sign("..");
    case Op::Pair:
      return tuple(operands);
    case Op::Not:
      return negated(operands[0]);
    case Op::And:
      return sign("/\\");
    case Op::Or:
      return sign("\\/");
    case Op::Equal:
      return sign("=");
    case Op::Less:
      if (type.kind == TypeKind::Int) return sign("<");
      return negated(at_most(type, operands[1], operands[0]));
    case Op::AtMost:
      return at_most(type, operands[0], operands[1]);
    case Op::In:
      return sign("\\in");
    case Op::SubsetEq:
      return sign("\\subseteq");
    case Op::Union:
      return sign("\\cup");
    case Op::Intersect:
      return sign("\\cap");
    case Op::Without:
      return sign("\\");
    case Op::Plus:
      return sign("+");
    case Op::Times:
      return sign("*");
    case Op::Minus:
      return call(uses("Less"), operands);
    case Op::Whole:
      return "TRUE";  // Sets of a specification are never cut.
    case Op::Card:
      return call("Cardinality", operands);
    case Op::Contiguous:
      return call(uses("Reaches"), operands);
    case Op::Below:
      return infix("1", "..", operands[0]);
    case Op::Above:
      return filtered("n", operands[0], infix("n", ">", operands[1]));
    case Op::First:
      return applied(operands[0], "1");
    default:
      return applied(operands[0], "2");
  }
}

Term TlaValues::at_most(const Type& type, const Term& before, const Term& after) {
  const auto rank = [&](const Term& address) { return applied(uses("Rank"), address); };
  switch (type.kind) {
    case TypeKind::Unknown:
    case TypeKind::Int:
      break;
    case TypeKind::Bool:
      return infix(before, "=>", after);
    case TypeKind::Address:
      return infix(rank(before), "<=", rank(after));
    case TypeKind::IntSet:
      return call(uses("SetAtMost"), {before, after});
    case TypeKind::AddressSet:
      return call(uses("SetAtMost"),
                  {image(rank("n"), {{"n", before}}), image(rank("n"), {{"n", after}})});
    case TypeKind::String:
      return call(uses("TextAtMost"), {before, after});
    case TypeKind::Pair: {
      const auto part = [&](std::size_t number) {
        const std::string place = std::to_string(number + 1);
        return at_most(type.arguments[number], applied(before, place), applied(after, place));
      };
      return if_else(infix(applied(before, "1"), "=", applied(after, "1")), part(1), part(0));
    }
  }
  return infix(before, "<=", after);
}

Term TlaValues::keeps(Mono mono, const Type& type, const Term& before, const Term& after) {
  const Term& less = mono == Mono::Up ? before : after;
  const Term& more = mono == Mono::Up ? after : before;
  return is_set(type) ? infix(less, "\\subseteq", more) : at_most(type, less, more);
}

Term TlaValues::extreme(Fold fold, const Type& type, const Term& values) {
  const bool is_least = fold == Fold::Min;
  if (type.kind == TypeKind::Int) return call(uses(is_least ? "Least" : "Greatest"), {values});
  const std::string all = bound("all");
  const std::string best = bound("best");
  const std::string other = bound("other");
  const Term is_best = is_least ? at_most(type, best, other) : at_most(type, other, best);
  return let({{all, values}},
             quantified("CHOOSE", {{best, all}}, quantified("\\A", {{other, all}}, is_best)));
}

Term TlaValues::fold(Fold fold, const Type& type, const Term& who,
                     const std::function<Term(const Term&)>& of) {
  const std::string one = bound("one");
  const Term values = image(of(one), {{one, who}});
  switch (fold) {
    case Fold::Union:
      return prefixed("UNION ", values);
    case Fold::Intersect:
      return call(uses("Common"), {values});
    case Fold::Min:
    case Fold::Max:
      return extreme(fold, type, values);
    case Fold::And:
      return quantified("\\A", {{one, who}}, of(one));
    case Fold::Or:
      return quantified("\\E", {{one, who}}, of(one));
    case Fold::Plus:
      return call(uses("Total"), {function(one, who, of(one))});
    case Fold::Times:
      return call(uses("Product"), {function(one, who, of(one))});
    case Fold::First:
    case Fold::None:
      break;
  }
  return of(call(uses("FirstSeat"), {who}));
}

}  // namespace parley::properties
