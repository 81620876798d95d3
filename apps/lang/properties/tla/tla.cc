// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/tla/tla.h"

#include <algorithm>

#include "apps/lang/properties/dataflow.h"
#include "apps/lang/properties/front/analyzer.h"
#include "apps/lang/properties/tla/tla_checks.h"

namespace parley::properties {
namespace {

constexpr std::string_view tla_hierarchy = R"(
Seats(entity) == {Members[entity][i] : i \in DOMAIN Members[entity]}
Entities == DOMAIN Members \cup UNION {Seats(entity) : entity \in DOMAIN Members}
Components == Entities \ DOMAIN Members
Root == CHOOSE entity \in DOMAIN Members : \A other \in DOMAIN Members : entity \notin Seats(other)
Parent(member) == CHOOSE entity \in DOMAIN Members : member \in Seats(entity)
Siblings(member) == IF member = Root THEN {} ELSE Seats(Parent(member))
Fulls(entity) == Seats(entity) \cap full
Present(entity) == Seats(entity) \cap (up \cup DOMAIN Members)

\* The component that holds an entity's state.
RECURSIVE Leader(_)
Leader(entity) ==
  LET seats == Members[entity]
      first == CHOOSE i \in DOMAIN seats :
                 /\ seats[i] \in Present(entity)
                 /\ \A j \in DOMAIN seats : seats[j] \in Present(entity) => i <= j
  IN  IF seats[first] \in Components THEN seats[first] ELSE Leader(seats[first])

)";

constexpr std::string_view tla_travels =
    R"(\* A member contributes its values. Its entity may receive them much later.
Contribute(self) ==
  /\ self \in up \cup DOMAIN Members
  /\ said' = [said EXCEPT ![self] = has[self]]
  /\ UNCHANGED <<has, heard, announced, full, up, epoch, yes>>

\* An entity finishes a round to which `who` contributed.
Take(self, who) ==
  LET new == Taken(self, who, Fulls(self))
  IN
    /\ MayTake(self, new)
    /\ heard' = [heard EXCEPT ![self] = new]
    /\ has' = [has EXCEPT ![self] = Settled(self, new, @, @)]
    /\ UNCHANGED <<said, announced, full, up, epoch, yes>>

Announce(self) ==
  /\ announced' = [announced EXCEPT ![self] = Announcement(self)]
  /\ UNCHANGED <<has, heard, said, full, up, epoch, yes>>

Learn(self) ==
  /\ self \in up \cup DOMAIN Members
  /\ heard' = [heard EXCEPT ![self] = Learnt(self)]
  /\ has' = [has EXCEPT ![self] = Settled(self, Learnt(self), @, @)]
  /\ UNCHANGED <<said, announced, full, up, epoch, yes>>

\* Some full member survives. An entity's next leader resumes from its last announcement.
Crash(self) ==
  /\ self \in up
  /\ Fulls(Parent(self)) \ {self} # {}
  /\ up' = up \ {self}
  /\ full' = full \ {self}
  /\ epoch' = epoch + 1
  /\ LET led == {entity \in DOMAIN Members : Leader(entity) = self}
     IN
       /\ has' = [entity \in Entities |->
                    IF entity \in led THEN announced[entity].has ELSE has[entity]]
       /\ heard' = [entity \in Entities |->
                      IF entity \in led THEN announced[entity].heard ELSE heard[entity]]
  /\ UNCHANGED <<said, announced, yes>>

\* A component restarts as a candidate, with its [durable] properties only.
Join(self) ==
  /\ self \notin up
  /\ up' = up \cup {self}
  /\ epoch' = epoch + 1
  /\ heard' = [heard EXCEPT ![self] = Nothing]
  /\ has' = [has EXCEPT ![self] = Begun(self, Kept(self))]
  /\ said' = [said EXCEPT ![self] = has'[self]]
  /\ UNCHANGED <<announced, full, yes>>

\* A candidate becomes a full member once it is up to date and no aggregate would regress.
Promote(self) ==
  LET entity == Parent(self)
      counted == Fulls(entity) \cup {self}
  IN
    /\ self \in up \ full
    /\ said[self] = has[self]
    /\ heard[self] = Learnt(self)
    /\ announced[entity] = Announcement(entity)
    /\ CaughtUp(self, heard[self], has[self])
    /\ MayTake(entity, Taken(entity, counted, counted))
    /\ full' = full \cup {self}
    /\ UNCHANGED <<has, heard, said, announced, up, epoch, yes>>

)";

}  // namespace

TlaModule::TlaModule(const Protocol& protocol, const std::vector<SourceText>& files)
    : protocol_(protocol), sources_(files), fields_(protocol), values_(protocol, fields_) {
  values_.global(protocol.name);
  for (const Rule& rule : protocol.rules) {
    const bool has_label = !rule.name.starts_with("line ");
    const std::string& property = protocol.properties[rule.property].name;
    rule_names_.push_back(values_.global(has_label ? rule.name : "Compute" + property));
  }
  for (const Binding& binding : protocol.bindings) {
    const std::string of = binding.trigger == TriggerKind::Initialization ? "Start"
                           : binding.trigger == TriggerKind::Callback
                               ? protocol.callbacks[binding.index].name
                               : protocol.properties[binding.index].name;
    binding_names_.push_back(values_.global("On" + of));
  }
  for (const Flow& flow : protocol.flows) {
    const std::string& of = protocol.properties[flow.property].name;
    flow_names_.push_back(values_.global("Fold" + of));
    claim_names_.push_back(flow.erase ? values_.global("Claim" + of) : "");
  }
  for (const Method& callback : protocol.callbacks) {
    input_names_.push_back(values_.global(callback.name));
  }
}

std::string TlaModule::variables() const {
  return R"(CONSTANTS
  Undefined,  \* the undefined value
  Members,    \* of each entity, by member index
  Numbers     \* the numbers that inputs may carry

VARIABLES
  has,        \* the properties of each entity, and what happened at a component
  heard,      \* the flow values that each entity has received
  said,       \* what each member contributed last
  announced,  \* what each entity announced last
  full,       \* members that count; the others are candidates
  up,         \* components that are running
  epoch,      \* how often that set has changed
  yes         \* the questions that components answer with yes

vars == <<has, heard, said, announced, full, up, epoch, yes>>
)";
}

/// The properties with which a component restarts.
Term TlaModule::kept() const {
  NamedTerms changes;
  for (std::size_t i = 0; i < protocol_.properties.size(); ++i) {
    const std::string& name = fields_.properties[i];
    if (protocol_.properties[i].durable)
      changes.emplace_back("!." + name, field("has[self]", name));
  }
  return changes.empty() ? Term{"First(self)"} : except("First(self)", changes);
}

/// How entities begin.
std::string TlaModule::first() {
  values_.begin_operator();
  const auto properties = [&](bool of_components) {
    NamedTerms fields;
    for (std::size_t i = 0; i < protocol_.properties.size(); ++i) {
      const Property& property = protocol_.properties[i];
      const bool begins = of_components && property.first.has_value();
      fields.emplace_back(fields_.properties[i],
                          begins ? values_.value(*property.first, {}) : empty_entries(property));
    }
    fields.emplace_back("happened", set({}));
    if (protocol_.checks != nullptr) fields.emplace_back("calls", "<<>>");
    return record(fields);
  };
  Term begun = "own";
  for (std::size_t i = 0; i < protocol_.bindings.size(); ++i) {
    if (protocol_.bindings[i].trigger != TriggerKind::Initialization) continue;
    begun = call(binding_names_[i], {"self", "Nothing", begun});
  }
  if (begun.op == "(") begun = if_else("self \\in Components", begun, "own");
  // What components are asked, and what they answer.
  std::set<std::uint32_t> asked;
  for (const Binding& binding : protocol_.bindings) {
    const auto look = [&](const auto& self, const std::vector<Action>& actions) -> void {
      for (const Action& action : actions) {
        for (const Expr& value : action.values) {
          for_each_expr(value, [&](const Expr& one) {
            if (one.op == Op::Ask) asked.insert(one.index);
          });
        }
        self(self, action.body);
        self(self, action.otherwise);
      }
    };
    look(look, binding.body);
  }
  Terms questions;
  for (const std::uint32_t upcall : asked) {
    const Method& method = protocol_.upcalls[upcall];
    NamedTerms from = {{"self", "Components"}};
    Terms question = {"self", tla_string(method.name)};
    for (const Slot& parameter : method.parameters) {
      const std::string name = values_.bound(parameter.name);
      from.emplace_back(name, domain(parameter.type));
      question.emplace_back(name);
    }
    questions.push_back(image(tuple(question), from));
  }
  const Term answers = infix("yes", "\\in", prefixed("SUBSET ", united(questions)));
  return defined("First(self)",
                 if_else("self \\in Components", properties(true), properties(false))) +
         '\n' + defined("Kept(self)", kept()) + '\n' +
         defined("Begun(self, own)", call("Settled", {"self", "Nothing", "own", begun})) +
         "\nInit ==\n  /\\ full = Entities\n  /\\ up = Components\n  /\\ epoch = 1\n  /\\ " +
         answers.layout.text(1'000) +
         "\n  /\\ heard = [self \\in Entities |-> Nothing]\n"
         "  /\\ has = [self \\in Entities |-> Begun(self, First(self))]\n"
         "  /\\ said = has\n"
         "  /\\ announced = [self \\in DOMAIN Members |-> Announcement(self)]\n\n";
}

Terms TlaModule::given(std::uint32_t callback, const Terms& arguments, const Term& event) {
  Term own =
      logged(except("has[self]", {{"!.happened", infix("@", "\\cup", set({event}))}}), event);
  for (std::size_t i = 0; i < protocol_.bindings.size(); ++i) {
    const Binding& one = protocol_.bindings[i];
    if (one.trigger != TriggerKind::Callback || one.index != callback) continue;
    Terms all = {"self", "heard[self]", own};
    all.insert(all.end(), arguments.begin(), arguments.end());
    own = call(binding_names_[i], all);
  }
  const Term settled = call("Settled", {"self", "heard[self]", "has[self]", own});
  return {infix("has'", "=", except("has", {{"![self]", settled}})),
          "UNCHANGED <<heard, said, announced, full, up, epoch, yes>>"};
}

std::string TlaModule::input(std::uint32_t callback) {
  values_.begin_operator();
  const Method& method = protocol_.callbacks[callback];
  NamedTerms parameters;
  Terms event = {tla_string(method.name)};
  for (const Slot& parameter : method.parameters) {
    const std::string name = values_.bound(parameter.name);
    parameters.emplace_back(name, domain(parameter.type));
    event.emplace_back(name);
  }
  Terms conjuncts = given(callback, {event.begin() + 1, event.end()}, "event");
  conjuncts.insert(conjuncts.begin(), "event \\notin has[self].happened");
  const Term does = bullets(conjuncts);
  const Term said = let({{"event", tuple(event)}}, does);
  return remark("", method.span) +
         defined(input_names_[callback] + "(self)",
                 bullets({"self \\in up", quantified("\\E", parameters, said)})) +
         '\n';
}

/// A [delay] lasts from one Tick to the next.
std::string TlaModule::tick() {
  if (protocol_.delays.empty()) return {};
  values_.begin_operator();
  NamedTerms changes;
  const auto look = [&](const Expr& whole, const Rule& rule) {
    for_each_expr(whole, [&](const Expr& one) {
      if (one.op != Op::Delay) return;
      const TlaPlace place = place_of(rule.frame);
      Term now = values_.value(one.operands.front(), place);
      if (is_set(one.type)) now = call(values_.uses("OrElse"), {now, set({})});
      if (!rule.binders.empty()) {
        NamedTerms all;
        for (const Binder& binder : rule.binders) {
          all.emplace_back(place.slots[binder.slot], domain_of(binder, "own"));
        }
        now = function(all, now);
      }
      changes.emplace_back("!." + fields_.delays[one.index], now);
    });
  };
  for (const Rule& rule : protocol_.rules) look(rule.value, rule);
  for (const Condition& condition : protocol_.conditions) look(condition.value, {});
  if (!fields_.ticks.empty()) changes.emplace_back("!." + fields_.ticks, "@ + 1");
  return "\\* What [delay] waits for: it lasts from one Tick to the next.\n" +
         defined("Ticked(from, self, own)", except("from", changes)) + R"(
Tick(self) ==
  LET new == Ticked(heard[self], self, has[self])
  IN
    /\ heard' = [heard EXCEPT ![self] = new]
    /\ has' = [has EXCEPT ![self] = Settled(self, new, @, @)]
    /\ UNCHANGED <<said, announced, full, up, epoch, yes>>

)";
}

std::string TlaModule::caught_up() {
  values_.begin_operator();
  Terms conditions;
  for (const Condition& condition : protocol_.conditions) {
    if (!condition.kinds.has(EntityKind::Component)) continue;  // Groups are full from the start.
    conditions.push_back(values_.with({condition.value}, {}, "FALSE",
                                      [](const Terms& holds) { return holds.front(); }));
  }
  return defined("CaughtUp(self, from, own)", conjunction(conditions)) + '\n';
}

std::string TlaModule::rounds() const {
  std::string text =
      "  \\/ \\E self \\in Entities \\ {Root} :\n"
      "       \\/ Contribute(self)\n"
      "       \\/ Learn(self)\n";
  for (const std::string& claim : claim_names_) {
    if (!claim.empty()) text += "       \\/ " + claim + "(self)\n";
  }
  text +=
      "  \\/ \\E self \\in DOMAIN Members :\n"
      "       \\/ Announce(self)\n"
      "       \\/ \\E who \\in SUBSET Present(self) : Take(self, who)\n";
  if (!protocol_.delays.empty()) text += "  \\/ \\E self \\in Entities : Tick(self)\n";
  return text;
}

std::string TlaModule::next() const {
  std::string text = "Next ==\n";
  if (!input_names_.empty()) {
    text += "  \\/ \\E self \\in Components :\n";
    for (const std::string& input : input_names_) text += "       \\/ " + input + "(self)\n";
  }
  return text + rounds() +
         "  \\/ \\E self \\in Components : Crash(self) \\/ Join(self) \\/ Promote(self)\n"
         "\nSpec == Init /\\ [][Next]_vars\n";
}

std::string TlaModule::bound_of_numbers() const {
  std::string text = "Bound ==\n  /\\ epoch <= 3\n";
  for (std::size_t i = 0; i < protocol_.properties.size(); ++i) {
    const Property& property = protocol_.properties[i];
    if (property.type.kind != TypeKind::Int || !property.indexes.empty()) continue;
    const std::string value = "has[self]." + fields_.properties[i];
    text += "  /\\ \\A self \\in Entities : " + value + " = Undefined \\/ " + value + " <= 3\n";
  }
  if (!fields_.ticks.empty()) {
    text += "  /\\ \\A self \\in Entities : heard[self]." + fields_.ticks + " <= 3\n";
  }
  return text;
}

std::vector<tla::File> TlaModule::instance(const std::string& name, const std::string& members,
                                           const std::string& entities) const {
  const std::string module = tla_module(protocol_.name);
  const std::string whole = module + '_' + name;
  std::string constants;
  for (std::size_t begin = 0; begin < entities.size();) {
    const std::size_t end = std::min(entities.find(", ", begin), entities.size());
    const std::string one = entities.substr(begin, end - begin);
    constants += "  " + one + " = " + one + '\n';
    begin = end + 2;
  }
  return {
      {whole + ".tla", "---- MODULE " + whole + " ----\nEXTENDS " + module + ", TLC\n\nCONSTANTS " +
                           entities + "\n\nMC_Members ==\n  " + members +
                           "\nMC_Numbers == 1..2\n\n" + bound_of_numbers() + "\n====\n"},
      {whole + ".cfg", "SPECIFICATION Spec\nCONSTANTS\n  Undefined = Undefined\n" + constants +
                           "  Members <- MC_Members\n  Numbers <- MC_Numbers\n"
                           "CONSTRAINT Bound\nCHECK_DEADLOCK FALSE\n"}};
}

std::vector<tla::File> TlaModule::files() {
  // What comes first in the module depends on what the rest uses.
  std::string rest = nothing() + rules() + flows() + announcement() + first() + tick();
  for (std::uint32_t i = 0; i < protocol_.callbacks.size(); ++i) rest += input(i);
  rest += caught_up() + std::string{tla_travels};
  for (std::uint32_t i = 0; i < protocol_.flows.size(); ++i) {
    if (protocol_.flows[i].erase) rest += claim(i);
  }
  rest += next();
  if (protocol_.checks != nullptr) values_.uses("Logged");
  const std::string module = tla_module(protocol_.name);
  std::vector<tla::File> all = {
      {module + ".tla",
       "---- MODULE " + module + " ----\n\\* " + tla_comment(file_name(sources_.front())) +
           " as a specification, made by `parley tla`.\n"
           "EXTENDS Integers, Sequences, FiniteSets\n\n" +
           variables() + std::string{tla_hierarchy} + values_.operators() + rest + "\n====\n"}};
  const auto add = [&](std::vector<tla::File> files) {
    for (tla::File& file : files) all.push_back(std::move(file));
  };
  if (protocol_.checks != nullptr) {
    TlaChecks checks{*this};
    add(checks.modules());
    add(checks.instances());
  }
  add(instance("group", "root :> <<c1, c2, c3>>", "root, c1, c2, c3"));
  add(instance("hierarchy", "root :> <<left, right>> @@ left :> <<c1, c2>> @@ right :> <<c3, c4>>",
               "root, left, right, c1, c2, c3, c4"));
  return all;
}

std::vector<tla::File> to_tla(const Protocol& protocol, const std::vector<SourceText>& files) {
  return TlaModule{protocol, files}.files();
}

}  // namespace parley::properties
