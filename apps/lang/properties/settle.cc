// SPDX-License-Identifier: Apache-2.0
//
// Rules and bindings, in the order that analyze() has found (Properties Framework §3).
#include <algorithm>

#include "apps/lang/properties/interpreted_agent.h"

namespace parley::properties {
namespace {

/// Precondition: the value is defined.
Value updated(const Type& type, const Value& before, UpdateOp op, const Value& value) {
  if (!before.defined() && is_decrease(op)) return before;
  if (op == UpdateOp::Insert || op == UpdateOp::Remove) {
    Value set = before.defined() ? before : Value::set({});
    const bool is_address = type.kind == TypeKind::AddressSet;
    update_value(op, set.set(), value.number() + (is_address ? 1 : 0));
    return set;
  }
  if (op == UpdateOp::Assign || (!before.defined() && op != UpdateOp::Union)) return value;
  // Not cut where its first operand is: it could never grow again.
  Value after = before.defined() ? before : Value::set({});
  if (after.is_set()) {
    update_value(op, after.set(), value.set());
  } else if (type.kind == TypeKind::Int) {
    std::uint64_t number = before.number();
    update_value(op, number, value.number());
    after = Value::number(number);
  } else {
    update_value(op, after, value);
  }
  return after;
}

}  // namespace

void InterpretedAgent::settle(Application& application) {
  for (int pass = 0; pass < passes_max; ++pass) {
    bool again = false;
    for (const Stage& stage : protocol().stages[static_cast<std::size_t>(kind_)]) {
      run_stage(stage);
      if (is_component() && run_bindings(stage, application)) again = true;
    }
    if (!again) break;
  }
  for (Offer<Entries>& offer : offers_) offer.is_new = false;
  tell_of_refusal(application);
  caught_up_ = std::all_of(protocol().conditions.begin(), protocol().conditions.end(),
                           [&](const Condition& condition) {
                             if (!condition.kinds.has(kind_)) return true;
                             const Value holds = evaluate(condition.value, {});
                             return holds.defined() && holds.truth();
                           });
}

void InterpretedAgent::run_stage(const Stage& stage) {
  for (int pass = 0; pass < passes_max; ++pass) {
    bool again = false;
    for (const std::uint32_t rule : stage.rules) again |= run_rule(protocol().rules[rule]);
    if (!again || !stage.repeats) break;
  }
}

bool InterpretedAgent::run_rule(const Rule& rule) {
  if (!rule.kinds.has(kind_)) return false;
  if (surroundings_.full ? rule.bootstrap : rule.strict) return false;
  Slots slots(rule.frame.size());
  taking_ = &rule;
  return run_rule_for(rule, 0, slots);
}

bool InterpretedAgent::run_rule_for(const Rule& rule, std::size_t binder, Slots& slots) {
  if (binder < rule.binders.size()) {
    bool changed = false;
    for (const Value& value : domain_of(rule.binders[binder])) {
      slots[rule.binders[binder].slot] = value;
      changed |= run_rule_for(rule, binder + 1, slots);
    }
    return changed;
  }
  const Value value = evaluate(rule.value, slots);
  if (!value.defined()) return false;
  bool defined = true;
  Key key = key_of(rule.indexes, slots, defined);
  return defined && update(rule.property, std::move(key), rule.op, value, &rule);
}

std::vector<Value> InterpretedAgent::domain_of(const Binder& binder) const {
  std::vector<Value> domain;
  if (binder.domain == Domain::Siblings) {
    for (const EntityId sibling : siblings_) {
      if (sibling != surroundings_.self) domain.push_back(Value::address(sibling));
    }
    return domain;
  }
  if (binder.domain == Domain::Views) domain.push_back(Value::number(surroundings_.view));
  for (const IndexSource& source : binder.sources) {
    const auto add = [&](const Entries& entries) {
      for (const auto& [key, value] : entries) domain.push_back(key[source.position]);
    };
    if (!source.of_flow) {
      add(properties_[source.index]);
    } else if (protocol().flows[source.index].erase) {
      add(offers_[source.index].offered);
    } else {
      add(brought_[source.index].entries);
    }
  }
  std::sort(domain.begin(), domain.end());
  domain.erase(std::unique(domain.begin(), domain.end()), domain.end());
  return domain;
}

bool InterpretedAgent::update(std::uint32_t property, Key key, UpdateOp op, const Value& value,
                              const Rule* rule) {
  Entries& entries = properties_[property];
  const auto found = entries.find(key);
  const Value before = found == entries.end() ? Value{} : found->second;
  if (rule != nullptr && rule->once && before.defined()) return false;
  Value after = updated(protocol().properties[property].type, before, op, value);
  if (!after.defined() || after == before) return false;
  if (rule != nullptr && !keeps(rule->mono, before, after)) {
    refused_ = rule->name.c_str();
    return false;
  }
  if (!before.defined() && !takes_entry(property, key)) return false;
  entries.insert_or_assign(std::move(key), std::move(after));
  changed_ = true;
  return true;
}

/// Effect: of a table by View, entries that are too old with this one are gone.
bool InterpretedAgent::takes_entry(std::uint32_t property, const Key& key) {
  const std::optional<std::uint32_t> index = protocol().properties[property].by_view;
  if (!index) return true;
  const auto view_of = [&](const Key& one) { return one[*index].number(); };
  return makes_room(properties_[property], view_of(key), surroundings_.view, view_of);
}

bool InterpretedAgent::run_bindings(const Stage& stage, Application& application) {
  bool changed = false;
  for (const std::uint32_t property : stage.properties) {
    if (properties_[property] == seen_[property]) continue;
    const Entries now = properties_[property];
    const Entries before = std::exchange(seen_[property], now);
    for (const Binding& binding : protocol().bindings) {
      if (binding.index != property || binding.trigger < TriggerKind::Added) continue;
      for (const auto& [key, value] : now) {
        const auto old = before.find(key);
        changed |=
            fire(binding, key, old == before.end() ? Value{} : old->second, value, application);
      }
    }
  }
  return changed;
}

bool InterpretedAgent::fire(const Binding& binding, const Key& key, const Value& before,
                            const Value& now, Application& application) {
  if (now == before) return false;
  Slots slots(binding.frame.size());
  std::size_t next = 0;
  for (const Value& index : key) slots[binding.slots[next++]] = index;
  if (binding.trigger == TriggerKind::Assigned) {
    if (binding.old) slots[binding.slots[next++]] = before;
    slots[binding.slots[next]] = now;
  } else {
    const bool added = binding.trigger == TriggerKind::Added;
    const Value none = Value::set({});
    const Value& more = added ? now : before;
    const Value& less = added ? before : now;
    IntegerSet difference = (more.defined() ? more : none).set();
    if (less.defined()) {
      difference.erase(less.set());
      // What is no longer known is not gone.
      if (!added) difference.limit(less.set().covered());
    }
    if (difference.empty()) return false;
    slots[binding.slots[next]] = Value::set(std::move(difference));
  }
  return run_actions(binding.body, slots, application);
}

bool InterpretedAgent::run_actions(std::span<const Action> actions, Slots& slots,
                                   Application& application) {
  bool changed = false;
  for (const Action& action : actions) changed |= run_action(action, slots, application);
  return changed;
}

bool InterpretedAgent::run_action(const Action& action, Slots& slots, Application& application) {
  asked_ = &application;
  std::vector<Value> values;
  for (const Expr& expression : action.values) {
    values.push_back(evaluate(expression, slots));
    if (!values.back().defined()) return false;
  }
  switch (action.kind) {
    case ActionKind::Update: {
      bool defined = true;
      Key key = key_of(action.indexes, slots, defined);
      return defined && update(action.index, std::move(key), action.op, values.front());
    }
    case ActionKind::Call: {
      Bytes arguments;
      Writer out{arguments};
      for (std::size_t i = 0; i < values.size(); ++i) {
        write(out, action.values[i].type, values[i], SIZE_MAX);
      }
      application.call(static_cast<std::uint16_t>(action.index), arguments);
      return false;
    }
    case ActionKind::CallEach:
      application.call_each(static_cast<std::uint16_t>(action.index), values.front().set());
      return false;
    case ActionKind::If:
      return run_actions(values.front().truth() ? action.body : action.otherwise, slots,
                         application);
    case ActionKind::ForEach: {
      const bool are_addresses = action.values.front().type.kind == TypeKind::AddressSet;
      bool changed = false;
      for (const IntegerSet::Range& range : values.front().set().ranges()) {
        for (std::uint64_t number = range.first; number != range.last + 1; ++number) {
          slots[action.index] =
              are_addresses ? Value::address(address_of(number)) : Value::number(number);
          changed |= run_actions(action.body, slots, application);
        }
      }
      return changed;
    }
  }
  return false;
}

}  // namespace parley::properties
