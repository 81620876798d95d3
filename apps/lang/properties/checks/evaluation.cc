// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/checks/evaluation.h"

#include <algorithm>

#include "apps/lang/mommie/walk.h"
#include "apps/lang/mommie/words.h"

namespace parley::checks {

using mommie::Expr;
using mommie::Op;
using mommie::Value;

Monitor::Evaluation::Evaluation(const Monitor& monitor, const Standing& standing)
    : monitor_(monitor),
      checks_(monitor.checks()),
      standing_(standing),
      evaluator_(checks_.program, monitor.setting_->constants, this) {}

void Monitor::Evaluation::enter(const mommie::Frame& frame, const Call* call) {
  frame_ = &frame;
  evaluator_.enter(frame);
  if (call == nullptr) return;
  slot(0) = Value::principal(PrincipalId{call->component});
  std::ranges::copy(call->arguments, evaluator_.slots().begin() + 1);
}

void Monitor::Evaluation::enter(const mommie::Property& property, const Value::List& values) {
  enter(property.frame);
  for (std::size_t i = 0; i < values.size(); ++i) slot(property.binders[i].slot) = values[i];
}

std::optional<Value> Monitor::Evaluation::value(const Expr& expression) {
  Value result = evaluator_.evaluate(expression);
  if (evaluator_.take_undefined()) return std::nullopt;
  return result;
}

bool Monitor::Evaluation::holds(const Expr& expression) {
  const bool truth = evaluator_.holds(expression);
  return !evaluator_.take_undefined() && truth;
}

bool Monitor::Evaluation::holds_at(const Expr& expression, std::uint32_t component) {
  std::vector<const mommie::Binding*> binders;
  const Expr* body = &expression;
  for (; body->op == Op::ForAll; body = &body->operands.front()) {
    for (const mommie::Binding& binding : body->binders) binders.push_back(&binding);
  }
  const Value who = Value::principal(PrincipalId{component});
  return holds_in_cases(binders, *body, &who);
}

/// `missing` is the component that one of the remaining binders has to bind, or null.
bool Monitor::Evaluation::holds_in_cases(std::span<const mommie::Binding* const> binders,
                                         const Expr& body, const Value* missing) {
  if (binders.empty()) return holds(body);
  const auto binds_component = [&](const mommie::Binding* binding) {
    return (*frame_)[binding->slot].type.kind == mommie::TypeKind::Principal;
  };
  const mommie::Binding* first = binders.front();
  const auto rest = binders.subspan(1);
  const std::optional<Value> set = value(first->value.front());
  if (!set) return false;
  if (missing != nullptr && std::ranges::none_of(rest, binds_component)) {
    slot(first->slot) = *missing;
    return !mommie::contains(set->list(), *missing) || holds_in_cases(rest, body, nullptr);
  }
  return std::ranges::all_of(set->list(), [&](const Value& member) {
    slot(first->slot) = member;
    const bool is_found = missing != nullptr && binds_component(first) && member == *missing;
    return holds_in_cases(rest, body, is_found ? nullptr : missing);
  });
}

std::string Monitor::Evaluation::explain(const Expr& expression) {
  evaluator_.evaluate(expression);
  if (evaluator_.take_undefined()) {
    const SourcePlace place = evaluator_.undefined_at().begin;
    return "undefined, because the expression at line " + std::to_string(place.line) + ", column " +
           std::to_string(place.column) + " has no value";
  }
  std::string list;
  append_witnesses(list, expression);
  return list.empty() ? "false" : "false for " + list;
}

void Monitor::Evaluation::append_slot(std::string& list, std::uint32_t index) {
  constexpr std::size_t value_size_max = 200;
  const mommie::Slot& declared = (*frame_)[index];
  std::string text =
      mommie::words_of({checks_.program, monitor_.names()}, declared.type, slot(index));
  if (text.size() > value_size_max) text = text.substr(0, text.rfind(' ', value_size_max)) + " ...";
  list += (list.empty() ? "" : ", ") + declared.name + " = " + text;
}

/// A FORALL stops at its first false case, so its slots still hold that case afterwards.
void Monitor::Evaluation::append_witnesses(std::string& list, const Expr& expression) {
  if (holds(expression)) return;
  switch (expression.op) {
    case Op::ForAll:
    case Op::Let:
      for (const mommie::Binding& binding : expression.binders) append_slot(list, binding.slot);
      return append_witnesses(list, expression.operands[0]);
    case Op::Implies:
      return append_witnesses(list, expression.operands[1]);
    case Op::And:
      return append_witnesses(list, expression.operands[holds(expression.operands[0]) ? 1 : 0]);
    case Op::Or:
      append_witnesses(list, expression.operands[0]);
      return append_witnesses(list, expression.operands[1]);
    case Op::Definition: {
      const mommie::Definition& definition = checks_.program.definitions[expression.index];
      std::vector<Value> slots(definition.frame.size());
      for (std::size_t i = 0; i < expression.operands.size(); ++i) {
        slots[i] = evaluator_.evaluate(expression.operands[i]);
      }
      const mommie::Frame* outer = std::exchange(frame_, &definition.frame);
      std::swap(slots, evaluator_.slots());
      append_witnesses(list, definition.value);
      std::swap(slots, evaluator_.slots());
      frame_ = outer;
      return;
    }
    default:
      return;
  }
}

Value Monitor::Evaluation::candidates(const mommie::Property& property,
                                      const mommie::Binding& binding) {
  if (!binding.value.empty()) return monitor_.setting_->constants[0];
  Value::List found;
  mommie::for_each_expression(property.parts[0], [&](const Expr& event) {
    if (event.op != Op::Happened) return;
    const Method& method = checks_.method_of(event);
    for (std::size_t i = 1; i < event.operands.size(); ++i) {
      if (event.operands[i].op != Op::Local || event.operands[i].index != binding.slot) continue;
      for (const std::uint32_t component : monitor_.setting_->components) {
        const Value history = variable(0, method.history, PrincipalId{component});
        for (const Value& member : history.list()) {
          found.push_back(method.encoded.size() == 1 ? member : member.list()[i - 1]);
        }
      }
    }
  });
  return Value::set(std::move(found));
}

Value Monitor::Evaluation::hierarchy_set(HierarchySet which) const {
  if (which == HierarchySet::Fresh) return monitor_.fresh_;
  std::optional<Value>& cached = which == HierarchySet::Up ? up_ : full_;
  if (cached) return *cached;
  Value::List members;
  for (const std::uint32_t component : monitor_.setting_->components) {
    if (which == HierarchySet::Up ? standing_.is_up(component) : standing_.is_full(component)) {
      members.push_back(Value::principal(PrincipalId{component}));
    }
  }
  return cached.emplace(std::move(members));
}

bool Monitor::Evaluation::is_in_term(std::uint32_t component) const {
  const ComponentState& state = monitor_.components_[component];
  if (!state.terms[forgets_ ? 1 : 0].is_open || !standing_.is_up(component)) return false;
  return !forgets_ || state.renewals == standing_.renewals(component);
}

std::int64_t Monitor::Evaluation::status(ComponentStatus which, std::uint32_t component) const {
  const ComponentState& state = monitor_.components_[component];
  if (which == ComponentStatus::Joins) return state.joins;
  if (which == ComponentStatus::Generation) {
    return static_cast<std::int64_t>(standing_.generation(component));
  }
  return is_in_term(component) ? state.terms[forgets_ ? 1 : 0].joined_after : monitor_.greatest_;
}

Value Monitor::Evaluation::variable(std::uint32_t role, std::uint32_t index,
                                    PrincipalId who) const {
  static const Value nothing{Value::List{}};
  const auto view = static_cast<View>(role);
  if (view == View::Hierarchy) return hierarchy_set(static_cast<HierarchySet>(index));
  // An argument of type address can name a node that is not a component.
  const bool is_known = who.value < monitor_.components_.size();
  if (index >= checks_.histories.size()) {
    const auto which = static_cast<ComponentStatus>(index - checks_.histories.size());
    return Value{is_known ? status(which, who.value) : 0};
  }
  const bool is_life = view == View::Component || view == View::Latest;
  const std::uint32_t cell = checks_.histories[index].cells[role][forgets_ && !is_life ? 1 : 0];
  if (view == View::Anywhere) return monitor_.anywhere_[cell];
  if (!is_known) return nothing;
  const Value& stored = monitor_.components_[who.value].cells[cell];
  if (view == View::Ever || stored.list().empty()) return stored;
  const bool is_valid =
      is_life ? standing_.is_up(who.value) : is_in_term(who.value) && standing_.is_there(who.value);
  return is_valid ? stored : nothing;
}

bool Monitor::Evaluation::happened(const Expr& event, PrincipalId who,
                                   const Value::List& values) const {
  const Value history = variable(0, checks_.method_of(event).history, who);
  if (values.empty()) return !history.list().empty();
  return mommie::contains(history.list(), values.size() == 1 ? values.front() : Value{values});
}

}  // namespace parley::checks
