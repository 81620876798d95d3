// SPDX-License-Identifier: Apache-2.0
//
// Rules and bindings as operators, and the order in which they are applied.
#include <algorithm>

#include "apps/lang/properties/dataflow.h"
#include "apps/lang/properties/front/analyzer.h"
#include "apps/lang/properties/tla/tla_module.h"

namespace parley::properties {
namespace {

constexpr std::size_t columns = 100;

}  // namespace

std::string TlaModule::defined(const std::string& head, const Term& value) const {
  return ((head + " ==") + (Layout::line() + value.layout.aligned()).indented())
             .grouped()
             .text(columns) +
         '\n';
}

std::string TlaModule::remark(const std::string& name, const SourceSpan& span) const {
  const std::string label = name.empty() || name.starts_with("line ") ? "" : name + ", ";
  return "\\* " + tla_comment(label + file_name(sources_[span.source])) + ':' +
         std::to_string(span.begin.line) + '\n';
}

TlaPlace TlaModule::place_of(const Frame& frame) {
  TlaPlace place;
  for (const Slot& slot : frame) place.slots.push_back(values_.bound(slot.name));
  return place;
}

/// Of two values that are there.
Term TlaModule::updated(UpdateOp op, const Type& type, const Term& before, const Term& value) {
  switch (op) {
    case UpdateOp::Assign:
      return value;
    case UpdateOp::Insert:
      return infix(before, "\\cup", set({value}));
    case UpdateOp::Remove:
      return infix(before, "\\", set({value}));
    case UpdateOp::Union:
      return infix(before, "\\cup", value);
    case UpdateOp::Intersect:
      return infix(before, "\\cap", value);
    case UpdateOp::Without:
      return infix(before, "\\", value);
    case UpdateOp::Plus:
      return infix(before, "+", value);
    case UpdateOp::Minus:
      return call(values_.uses("Less"), {before, value});
    case UpdateOp::Times:
      return infix(before, "*", value);
    case UpdateOp::Min:
      return if_else(values_.at_most(type, before, value), before, value);
    case UpdateOp::Max:
      return if_else(values_.at_most(type, before, value), value, before);
    case UpdateOp::And:
      return infix(before, "/\\", value);
    case UpdateOp::Or:
      return infix(before, "\\/", value);
  }
  return value;
}

/// What a property becomes; `before` may be Undefined.
Term TlaModule::guarded(const Rule& rule, const Term& before, const Term& value) {
  const Type& type = protocol_.properties[rule.property].type;
  const Term begun = rule.op == UpdateOp::Insert ? set({value}) : value;
  const Term is_first = infix(before, "=", "Undefined");
  if (rule.once) return if_else(is_first, begun, before);
  Term next = updated(rule.op, type, before, value);
  const bool guards = rule.mono == Mono::Up || rule.mono == Mono::Down;
  if (guards) next = if_else(values_.keeps(rule.mono, type, before, next), next, before);
  if (rule.op == UpdateOp::Assign && !guards) return value;
  return if_else(is_first, is_decrease(rule.op) ? before : begun, next);
}

/// Where the values of a free index come from.
Term TlaModule::domain_of(const Binder& binder, const std::string& own) {
  if (binder.domain == Domain::Siblings) return infix("Siblings(self)", "\\", set({"self"}));
  Terms all;
  if (binder.domain == Domain::Views) all.push_back(set({"epoch"}));
  for (const IndexSource& source : binder.sources) {
    const Flow* flow = source.of_flow ? &protocol_.flows[source.index] : nullptr;
    const Property& table = protocol_.properties[flow == nullptr ? source.index : flow->property];
    const Term keys =
        prefixed("DOMAIN ", flow == nullptr ? field(own, fields_.properties[source.index])
                                            : field("from", fields_.flows[source.index]));
    const std::string place = std::to_string(source.position + 1);
    all.push_back(table.indexes.size() == 1 ? keys : image(applied("key", place), {{"key", keys}}));
  }
  return united(all);
}

/// What `make` leaves of an entity's properties after its turn for each of `all`, which `name` is.
Term TlaModule::for_each(bool are_numbers, const Term& all, const std::string& name,
                         const TlaPlace& place,
                         const std::function<Term(const TlaPlace& inside)>& make) {
  TlaPlace inside = place;
  inside.own = values_.bound("own");
  const Layout step = "LAMBDA " + name + ", " + inside.own + " :" +
                      (Layout::line() + make(inside).layout.aligned()).indented();
  return call(values_.uses(are_numbers ? "Through" : "ForEach"),
              {all, {step.aligned().grouped(), Binds::Open}, place.own});
}

/// The entity's properties after the rule ran for all values of its binders from that one on.
Term TlaModule::computed(const Rule& rule, std::size_t binder, const TlaPlace& place) {
  if (binder < rule.binders.size()) {
    const Binder& one = rule.binders[binder];
    const bool are_numbers = rule.frame[one.slot].type.kind == TypeKind::Int;
    return for_each(are_numbers, domain_of(one, place.own), place.slots[one.slot], place,
                    [&](const TlaPlace& inside) { return computed(rule, binder + 1, inside); });
  }
  return values_.with(rule.indexes, place, place.own, [&](const Terms& indexes) {
    const std::string& name = fields_.properties[rule.property];
    const std::string value = values_.bound("value");
    return let(
        {{value, values_.value(rule.value, place)}},
        if_else(infix(value, "=", "Undefined"), place.own,
                except(place.own,
                       {{"!." + name, next_of(rule, field(place.own, name), indexes, value)}})));
  });
}

/// What an update makes of a property, which is a table if there are indexes.
Term TlaModule::next_of(const Rule& rule, const Term& whole, const Terms& indexes,
                        const Term& value) {
  if (indexes.empty()) return guarded(rule, whole, value);
  const Term key = key_of(indexes);
  return values_.put("@", key, guarded(rule, values_.entry(whole, key), value));
}

std::string TlaModule::rule(std::uint32_t number) {
  values_.begin_operator();
  const Rule& rule = protocol_.rules[number];
  Term result = computed(rule, 0, place_of(rule.frame));
  if (rule.strict) result = if_else("self \\in full", result, "own");
  if (rule.bootstrap) result = if_else("self \\in full", "own", result);
  return remark(rule.name, rule.span) + defined(rule_names_[number] + "(self, from, own)", result) +
         '\n';
}

Term TlaModule::logged(const Term& own, const Term& event) {
  return protocol_.checks == nullptr ? own : call(values_.uses("Logged"), {own, event});
}

Term TlaModule::asked(const Expr& expression, const TlaPlace& place, Term own) {
  bool asks = false;
  for_each_expr(expression, [&](const Expr& part) { asks = asks || part.op == Op::Ask; });
  if (!asks || protocol_.checks == nullptr) return own;
  const std::vector<Expr>& operands = expression.operands;
  if (expression.op == Op::If) {
    own = asked(operands[0], place, own);
    return values_.with({operands[0]}, place, own, [&](const Terms& condition) {
      return if_else(condition[0], asked(operands[1], place, own), asked(operands[2], place, own));
    });
  }
  for (const Expr& operand : operands) own = asked(operand, place, own);
  if (expression.op != Op::Ask) return own;
  std::vector<Expr> parts = operands;
  parts.push_back(expression);
  return values_.with(parts, place, own, [&](Terms event) {
    event.insert(event.begin(), tla_string(protocol_.upcalls[expression.index].name));
    return logged(own, tuple(event));
  });
}

Term TlaModule::acted(const std::vector<Action>& actions, TlaPlace place) {
  if (actions.empty()) return place.own;
  NamedTerms steps;
  for (const Action& action : actions) {
    Term questioned = place.own;
    for (const Expr& value : action.values) questioned = asked(value, place, questioned);
    if (questioned.binds != Binds::Whole || !questioned.op.empty()) {
      place.own = values_.bound("own");
      steps.emplace_back(place.own, questioned);
    }
    const Term next = acted(action, place);
    if (&action == &actions.back()) return let(steps, next);
    place.own = values_.bound("own");
    steps.emplace_back(place.own, next);
  }
  return place.own;
}

Term TlaModule::acted(const Action& action, const TlaPlace& place) {
  const std::string& own = place.own;
  const auto happens = [&](const Term& events) {
    return except(own, {{"!.happened", infix("@", "\\cup", events)}});
  };
  switch (action.kind) {
    case ActionKind::Update: {
      std::vector<Expr> needed = action.values;
      needed.insert(needed.end(), action.indexes.begin(), action.indexes.end());
      return values_.with(needed, place, own, [&](const Terms& terms) {
        const std::string& name = fields_.properties[action.index];
        const Rule rule{.property = action.index, .op = action.op};
        const Terms indexes{terms.begin() + 1, terms.end()};
        return except(own,
                      {{"!." + name, next_of(rule, field(own, name), indexes, terms.front())}});
      });
    }
    case ActionKind::Call:
      return values_.with(action.values, place, own, [&](const Terms& arguments) {
        Terms event = {tla_string(protocol_.upcalls[action.index].name)};
        event.insert(event.end(), arguments.begin(), arguments.end());
        return logged(happens(set({tuple(event)})), tuple(event));
      });
    case ActionKind::CallEach:
      return values_.with(action.values, place, own, [&](const Terms& numbers) {
        const std::string name = tla_string(protocol_.upcalls[action.index].name);
        const Term after = happens(image(tuple({name, "n"}), {{"n", numbers.front()}}));
        if (protocol_.checks == nullptr) return after;
        const TlaPlace then{.own = values_.bound("own")};
        const std::string number = values_.bound("number");
        return let({{then.own, after}},
                   for_each(true, numbers.front(), number, then, [&](const TlaPlace& inside) {
                     return logged(inside.own, tuple({name, number}));
                   }));
      });
    case ActionKind::If:
      return values_.with(action.values, place, own, [&](const Terms& condition) {
        return if_else(condition.front(), acted(action.body, place),
                       acted(action.otherwise, place));
      });
    case ActionKind::ForEach:
      return act_for_each(action, place);
  }
  return own;
}

Term TlaModule::act_for_each(const Action& action, const TlaPlace& place) {
  return values_.with(action.values, place, place.own, [&](const Terms& all) {
    const bool are_numbers = action.values.front().type.kind == TypeKind::IntSet;
    return for_each(are_numbers, all.front(), place.slots[action.index], place,
                    [&](const TlaPlace& inside) { return acted(action.body, inside); });
  });
}

std::string TlaModule::binding(std::uint32_t number) {
  values_.begin_operator();
  const Binding& one = protocol_.bindings[number];
  TlaPlace place = place_of(one.frame);
  std::string head = binding_names_[number] + "(self, from, own";
  for (const std::uint32_t slot : one.slots) head += ", " + place.slots[slot];
  if (one.old) place.unsure.insert(one.slots[one.slots.size() - 2]);
  return remark("", one.span) + defined(head + ')', acted(one.body, place)) + '\n';
}

/// What a binding makes of a property that changed since `before`, entry by entry.
Term TlaModule::told(std::uint32_t number, const std::string& own) {
  const Binding& one = protocol_.bindings[number];
  const std::vector<Type>& indexes = protocol_.properties[one.index].indexes;
  const Term before = field("before", fields_.properties[one.index]);
  const Term now = field(own, fields_.properties[one.index]);
  if (indexes.empty()) return told(number, own, {}, before, now);
  const std::string key = values_.bound("key");
  const bool are_numbers = indexes.size() == 1 && indexes.front().kind == TypeKind::Int;
  const Term all = prefixed("DOMAIN ", now);
  return for_each(are_numbers, all, key, {.own = own}, [&](const TlaPlace& inside) {
    Terms keys = {key};
    if (indexes.size() > 1) {
      keys.clear();
      for (std::size_t i = 1; i <= indexes.size(); ++i) {
        keys.push_back(applied(key, std::to_string(i)));
      }
    }
    const Term old = one.trigger == TriggerKind::Assigned ? values_.entry(before, key)
                                                          : values_.set_entry(before, key);
    return told(number, inside.own, keys, old, applied(now, key));
  });
}

Term TlaModule::told(std::uint32_t number, const std::string& own, const Terms& keys,
                     const Term& before, const Term& now) {
  const Binding& one = protocol_.bindings[number];
  Terms arguments = {"self", "from", own};
  arguments.insert(arguments.end(), keys.begin(), keys.end());
  if (one.trigger == TriggerKind::Assigned) {
    if (one.old) arguments.push_back(before);
    arguments.push_back(now);
    return if_else(infix(now, "=", before), own, call(binding_names_[number], arguments));
  }
  const bool added = one.trigger == TriggerKind::Added;
  const std::string change = values_.bound(added ? "added" : "removed");
  arguments.emplace_back(change);
  return let({{change, added ? infix(now, "\\", before) : infix(before, "\\", now)}},
             if_else(infix(change, "=", set({})), own, call(binding_names_[number], arguments)));
}

Term TlaModule::stages(EntityKind kind) {
  values_.begin_operator();
  NamedTerms steps;
  std::string own = "own";
  const auto add = [&](const Term& next) {
    own = values_.bound("own");
    steps.emplace_back(own, next);
  };
  for (const Stage& stage : protocol_.stages[static_cast<std::size_t>(kind)]) {
    // Each round of rules that depend on each other brings one of them further.
    const std::size_t rounds = stage.repeats ? stage.properties.size() : 1;
    for (std::size_t round = 0; round < rounds; ++round) {
      for (const std::uint32_t rule : stage.rules) {
        add(call(rule_names_[rule], {"self", "from", own}));
      }
    }
    if (kind != EntityKind::Component) continue;
    for (const std::uint32_t property : stage.properties) {
      for (std::uint32_t i = 0; i < protocol_.bindings.size(); ++i) {
        const Binding& one = protocol_.bindings[i];
        const bool is_update = one.trigger >= TriggerKind::Added;
        if (is_update && one.index == property) add(told(i, own));
      }
    }
  }
  return let(steps, own);
}

std::string TlaModule::settled() {
  const Term by_kind =
      if_else("self \\in Components", "AtComponent(self, from, before, own)",
              if_else("self = Root", "AtRoot(self, from, own)", "Inside(self, from, own)"));
  return "\\* Rule evaluation at an entity: `before` is the state that its bindings saw last.\n\n" +
         defined("AtComponent(self, from, before, own)", stages(EntityKind::Component)) + '\n' +
         defined("Inside(self, from, own)", stages(EntityKind::Inner)) + '\n' +
         defined("AtRoot(self, from, own)", stages(EntityKind::Root)) + '\n' +
         defined("Settled(self, from, before, own)", by_kind) + '\n';
}

std::string TlaModule::rules() {
  std::string text;
  for (std::uint32_t i = 0; i < protocol_.rules.size(); ++i) text += rule(i);
  for (std::uint32_t i = 0; i < protocol_.bindings.size(); ++i) text += binding(i);
  return text + settled();
}

}  // namespace parley::properties
