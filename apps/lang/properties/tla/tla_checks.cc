// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/tla/tla_checks.h"

#include <algorithm>
#include <cctype>

namespace parley::properties {
namespace {

constexpr std::string_view checks_declarations = R"(CONSTANTS
  $InOrder,   \* the components, as a sequence
  $Inputs,    \* the calls that each component may be given once after each start
  $Limit,     \* how many of them, by callback
  $Budget,    \* how many crashes and restarts there may be
  $Observed,  \* the numbers for which a LEADSTO is checked
  $Strings    \* the strings for which it is checked

VARIABLES
  $past,      \* the histories that the checks read
  $given,     \* the inputs that each component has had since it started
  $answers,   \* the inputs with which applications will answer outputs
  $faults     \* the crashes and restarts so far

$all_vars == <<vars, $past, $given, $answers, $faults>>

\* A configuration puts this in the place of Logged.
$Queued(own, event) == [own EXCEPT !.calls = Append(@, event)]
$Quiet == \A self \in Components : has[self].calls = <<>>
$Stable == $Quiet /\ up \subseteq full
$OneOf(table) == IF DOMAIN table = {} THEN {{}} ELSE {{table[key]} : key \in DOMAIN table}

)";

constexpr std::string_view checks_steps = R"($Input(self, event) ==
  /\ event \notin $given[self]
  /\ Cardinality({$one \in $given[self] : $one[1] = event[1]}) < $Limit[event[1]]
  /\ $InTurn(self, event)
  /\ $Give(self, event)
  /\ $given' = [$given EXCEPT ![self] = @ \cup {event}]

$Answer(self) ==
  \E $one \in $answers :
    /\ $one[1] = self
    /\ $Give(self, $one[2])
    /\ $answers' = $answers \ {$one}

$Fault(self) ==
  \/ /\ $faults.crashes < $Budget.crashes
     /\ Crash(self)
     /\ $faults' = [$faults EXCEPT !.crashes = @ + 1]
     /\ $past' = [$Forgotten(self) EXCEPT !.fresh_after = -1, !.fresh = {}]
  \/ /\ $faults.restarts < $Budget.restarts
     /\ Join(self)
     /\ $faults' = [$faults EXCEPT !.restarts = @ + 1]
     /\ $past' = [$past EXCEPT !.fresh_after = -1, !.fresh = {}, !.joins[self] = @ + 1]

$Move ==
  \/ /\ $Round
     /\ UNCHANGED <<$past, $given, $answers, $faults>>
  \/ \E self \in Components :
       \/ /\ \E event \in $Inputs : $Input(self, event)
          /\ UNCHANGED <<$past, $answers, $faults>>
       \/ /\ $Answer(self)
          /\ UNCHANGED <<$past, $given, $faults>>
       \/ /\ $Fault(self)
          /\ $given' = [$given EXCEPT ![self] = {}]
          /\ UNCHANGED $answers
       \/ /\ Promote(self)
          /\ $past' = [$past EXCEPT !.joined_after[self] = $past.greatest]
          /\ UNCHANGED <<$given, $answers, $faults>>

\* From now on, numbers that are input for the first time are Fresh.
$Refresh ==
  /\ $MayRefresh
  /\ $past' = [$past EXCEPT !.fresh_after = $past.greatest]
  /\ UNCHANGED <<vars, $given, $answers, $faults>>

$CheckedInit ==
  /\ Init
  /\ $past = $NoPast
  /\ $given = [self \in Components |-> {}]
  /\ $answers = {}
  /\ $faults = [crashes |-> 0, restarts |-> 0]

$CheckedNext ==
  \/ \E self \in Components : $Observe(self)
  \/ $Refresh
  \/ $Quiet /\ ~$MayRefresh /\ $Move

$CheckedSpec == $CheckedInit /\ [][$CheckedNext]_$all_vars

)";

/// Generated definitions and fields have spaces in their names, so that no source can use them.
mommie::Program with_plain_names(mommie::Program program) {
  for (mommie::Definition& definition : program.definitions) {
    std::ranges::replace(definition.name, ' ', '_');
    for (mommie::Slot& slot : definition.frame) std::ranges::replace(slot.name, ' ', '_');
  }
  for (mommie::Record& record : program.records) {
    for (mommie::Slot& slot : record.fields) std::ranges::replace(slot.name, ' ', '_');
  }
  return program;
}

}  // namespace

TlaChecks::TlaChecks(TlaModule& base)
    : base_(base),
      checks_(*base.protocol_.checks),
      module_(tla::tla_module(base.protocol_.name)),
      library_(mommie::to_tla_library(with_plain_names(checks_.program), module_ + "_expressions",
                                      file_name(base.sources_.front()))) {
  for (const checks::Invariant& invariant : checks_.invariants) {
    invariant_names_.push_back(base_.values_.global(invariant.name));
  }
  for (const mommie::Property& property : checks_.program.properties) {
    property_names_.push_back(base_.values_.global(property.name));
  }
}

std::string TlaChecks::named(std::string_view text) {
  const auto is_letter = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
  };
  std::string result;
  for (std::size_t at = text.find('$'); at != std::string_view::npos; at = text.find('$')) {
    result += text.substr(0, at);
    text.remove_prefix(at + 1);
    const std::string word{text.begin(), std::ranges::find_if_not(text, is_letter)};
    text.remove_prefix(word.size());
    if (!names_.contains(word)) names_.emplace(word, base_.values_.global(word));
    result += names_[word];
  }
  return result.append(text);
}

std::string TlaChecks::give() {
  Terms cases;
  for (std::uint32_t i = 0; i < checks_.callbacks; ++i) {
    Terms event = {tla_string(checks_.methods[i].name)};
    while (event.size() <= checks_.methods[i].encoded.size()) {
      event.push_back(applied("event", std::to_string(event.size() + 1)));
    }
    Terms conjuncts = base_.given(i, {event.begin() + 1, event.end()}, tuple(event));
    conjuncts.insert(conjuncts.begin(), infix("event[1]", "=", event.front()));
    cases.emplace_back(bullets(conjuncts));
  }
  Terms order;
  for (const checks::Feed& later : checks_.feeds) {
    for (const checks::Feed& earlier : checks_.feeds) {
      if (!later.follows(earlier)) continue;
      const std::string first = tla_string(checks_.methods[earlier.method].name);
      const std::string second = tla_string(checks_.methods[later.method].name);
      const bool waits = earlier.reach == checks::Feed::Reach::All;
      const Term other = tuple({waits ? first : second, "event[2]"});
      order.push_back(infix(
          infix("event[1]", "=", waits ? second : first), "=>",
          infix(other, "\\notin", named(waits ? "($Inputs \\ $given[self])" : "$given[self]"))));
    }
  }
  const Term any = cases.empty() ? Term{"FALSE"} : Term{bullets(cases, "\\/ ")};
  return defined("$Give(self, event)", bullets({"self \\in up", any})) +
         "\n\\* The order that AFTER clauses give to the inputs.\n" +
         defined("$InTurn(self, event)", conjunction(order)) + '\n';
}

std::string TlaChecks::steps() {
  Terms settled = {named("$past.fresh_after < 0"), named("$Stable")};
  for (std::uint32_t i = 0; i < checks_.program.properties.size(); ++i) {
    const mommie::Property& property = checks_.program.properties[i];
    if (property.kind != mommie::PropertyKind::LeadsTo) continue;
    const NamedTerms binders = binders_of(property);
    settled.push_back(quantified(
        "\\A", binders, infix(applied_part(i, 0, binders), "=>", applied_part(i, 1, binders))));
  }
  return give() + observe() + named("$Round ==\n") + base_.rounds() + '\n' +
         defined("$MayRefresh", checks_.reads_fresh ? conjunction(settled) : Term{"FALSE"}) + '\n' +
         named(checks_steps);
}

std::string TlaChecks::fairness() {
  Terms certain;
  for (const checks::Feed& feed : checks_.feeds) {
    if (feed.reach != checks::Feed::Reach::All) continue;
    certain.emplace_back(tla_string(checks_.methods[feed.method].name));
  }
  std::string text = named(R"($Fairness ==
  /\ WF_$all_vars($Refresh \/ \E self \in Components : $Observe(self))
  /\ \A self \in Entities \ {Root} : WF_vars(Contribute(self)) /\ WF_vars(Learn(self))
  /\ \A self \in DOMAIN Members : WF_vars(Announce(self)) /\ WF_vars(Take(self, Present(self)))
  /\ \A self \in Components : WF_vars(Promote(self))
)");
  if (!checks_.reactions.empty()) {
    text += named("  /\\ \\A self \\in Components : WF_$answers($Answer(self))\n");
  }
  if (!certain.empty()) {
    text += named("  /\\ \\A self \\in Components, event \\in {$one \\in $Inputs : $one[1] \\in ") +
            set(certain).layout.text(1'000) + named("} :\n       WF_$given($Input(self, event))\n");
  }
  for (const std::string& claim : base_.claim_names_) {
    if (claim.empty()) continue;
    text += "  /\\ \\A self \\in Entities \\ {Root} : WF_vars(" + claim + "(self))\n";
  }
  if (!base_.protocol_.delays.empty())
    text += "  /\\ \\A self \\in Entities : WF_vars(Tick(self))\n";
  return text + named("\n$FairSpec == $CheckedSpec /\\ $Fairness\n\n");
}

std::string TlaChecks::invariants() {
  std::string text;
  for (std::size_t i = 0; i < checks_.invariants.size(); ++i) {
    const checks::Invariant& invariant = checks_.invariants[i];
    Terms clauses;
    for (const checks::Clause& clause : invariant.clauses) {
      const std::string name = tla_string(checks_.methods[clause.method].name);
      clauses.push_back(infix(infix("event[1]", "=", name), "=>", evaluated(clause)));
    }
    const Term of_call = let({{"event", "Head(has[self].calls)"}}, conjunction(clauses));
    const Term holds =
        clauses.empty() ? infix(named("$Quiet"), "=>", definition(invariant.state))
                        : quantified("\\A", {{"self", "Components"}},
                                     infix(infix("has[self].calls", "#", "<<>>"), "=>", of_call));
    text += base_.remark("", invariant.span);
    text += base_.defined(invariant_names_[i], holds) + '\n';
  }
  return text;
}

/// The values for which a LEADSTO is checked. TLC needs a constant set.
Term TlaChecks::values_of(const mommie::Type& type) {
  switch (type.kind) {
    case mommie::TypeKind::Bool:
      return "BOOLEAN";
    case mommie::TypeKind::Principal:
      return "Components";
    case mommie::TypeKind::Set:
      return prefixed("SUBSET ", values_of(type.arguments.front()));
    case mommie::TypeKind::Bytes:
      return named("$Strings");
    case mommie::TypeKind::Record: {
      const std::vector<mommie::Slot>& fields = checks_.program.records[type.index].fields;
      return "[fst : " + values_of(fields[0].type).layout +
             ", snd : " + values_of(fields[1].type).layout + "]";
    }
    default:
      return named("$Observed");
  }
}

NamedTerms TlaChecks::binders_of(const mommie::Property& property) {
  NamedTerms binders;
  for (const mommie::Binding& binding : property.binders) {
    const mommie::Slot& slot = property.frame[binding.slot];
    binders.emplace_back(named("$for_" + std::to_string(binders.size() + 1)), values_of(slot.type));
  }
  return binders;
}

Term TlaChecks::applied_part(std::uint32_t property, std::size_t part, const NamedTerms& binders) {
  Terms arguments;
  for (const auto& [name, values] : binders) arguments.emplace_back(name);
  return call(named("$Expression!") + library_.properties[property][part], arguments);
}

std::string TlaChecks::property(std::uint32_t number) {
  const mommie::Property& property = checks_.program.properties[number];
  const std::string& name = property_names_[number];
  const std::string place = base_.remark("", property.span);
  if (property.kind != mommie::PropertyKind::LeadsTo) {
    return place +
           base_.defined(name, conjunction({named("$Quiet"), applied_part(number, 0, {})})) +
           "\\* A counterexample to this is a behaviour that reaches the property.\n" +
           defined("$Never" + name, negated(name)) + '\n';
  }
  // It applies once the hierarchy is stable, unless another fault follows.
  NamedTerms binders = binders_of(property);
  const Term cause = conjunction(
      {named("$Stable"), infix("epoch", "=", named("$then")), applied_part(number, 0, binders)});
  const Term consequence = infix(infix("epoch", ">", named("$then")), "\\/",
                                 conjunction({named("$Quiet"), applied_part(number, 1, binders)}));
  binders.emplace_back(named("$then"), named("1..(1 + $Budget.crashes + $Budget.restarts)"));
  return place + base_.defined(name, quantified("\\A", binders, infix(cause, "~>", consequence))) +
         '\n';
}

std::vector<tla::File> TlaChecks::modules() {
  std::string text = "---- MODULE " + module_ + "_checks ----\n\\* The checks of " +
                     tla::tla_comment(file_name(base_.sources_.front())) +
                     ", made by `parley tla`.\nEXTENDS " + module_ + "\n\n";
  text += named(checks_declarations);
  text += histories();
  text += steps();
  text += fairness();
  text += invariants();
  for (std::uint32_t i = 0; i < checks_.program.properties.size(); ++i) text += property(i);
  return {library_.file, {module_ + "_checks.tla", text + "====\n"}};
}

}  // namespace parley::properties
