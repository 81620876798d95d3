// SPDX-License-Identifier: Apache-2.0
//
// Bindings: what components say, and what is asked of them.
#include <algorithm>

#include "apps/lang/properties/front/analyzer.h"
#include "apps/text/quantity.h"
#include "apps/text/suggestion.h"

namespace parley::properties {

using syntax::ActionForm;
using syntax::Form;

void Analyzer::binding(const syntax::Binding& source) {
  Binding binding{.span = source.span};
  Scope scope{.place = Scope::Place::Binding, .frame = &binding.frame, .kinds = component_only};
  if (source.trigger == syntax::TriggerForm::Callback) on_callback(source, binding, scope);
  if (source.trigger == syntax::TriggerForm::Update) on_update(source, binding, scope);
  for (const syntax::Action& one : source.action) action(one, scope, binding.body);
  if (scope.kinds.bits == 0) {
    findings_.error("P0301", source.span, "bindings run at components, which have no children");
  }
  Expr all;
  check_global_read(scope, component_only, all);
  if (binding.index == nowhere) binding.trigger = TriggerKind::Initialization;  // Reported.
  protocol_.bindings.push_back(std::move(binding));
}

/// The callback that a name with a letter wrong means; empty: none.
std::string Analyzer::nearest_callback(const std::string& name) const {
  std::string best;
  std::size_t distance = name.size() / 3 + 1;
  for (const auto& [known, callback] : callbacks_) {
    const std::size_t found = edit_distance(name, known);
    if (found < distance) {
      distance = found;
      best = known;
    }
  }
  return best;
}

void Analyzer::on_callback(const syntax::Binding& source, Binding& binding, Scope& scope) {
  binding.trigger = TriggerKind::Callback;
  binding.index = nowhere;
  auto found = callbacks_.find(source.name.text);
  if (found == callbacks_.end() && upcalls_.contains(source.name.text)) {
    findings_
        .error("P0112", source.name.span,
               "expected a callback, found '" + source.name.text + "', which the protocol calls")
        .suggest("declare it with 'callback'");
  } else if (found == callbacks_.end() && !source.name.text.empty()) {
    const std::string nearest = nearest_callback(source.name.text);
    const std::string message =
        "expected a callback of the interface, found '" + source.name.text + "'";
    // Figure 7 of the paper declares Receive and binds Received.
    const bool is_meant = options_.paper && !nearest.empty();
    found = callbacks_.find(nearest);  // After an error too, or all that follows would be wrong.
    Diagnostic& diagnostic = is_meant ? findings_.warning("P0110", source.name.span, message)
                                      : findings_.error("P0110", source.name.span, message);
    if (!nearest.empty()) {
      diagnostic.suggest("did you mean '" + nearest + "'?")
          .relate(protocol_.callbacks[found->second.index].span, "declared here");
    }
  }
  std::vector<Type> types(source.parameters.size());
  if (found != callbacks_.end()) {
    symbols_.use(source.name.span, found->second.symbol);
    binding.index = found->second.index;
    const Method& method = protocol_.callbacks[binding.index];
    if (method.parameters.size() != source.parameters.size()) {
      findings_
          .error("P0111", source.name.span,
                 "expected " + std::to_string(method.parameters.size()) + " names for '" +
                     method.name + "', found " + std::to_string(source.parameters.size()))
          .relate(method.span, "declared here");
    }
    for (std::size_t i = 0; i < std::min(types.size(), method.parameters.size()); ++i) {
      types[i] = method.parameters[i].type;
    }
  }
  for (std::size_t i = 0; i < types.size(); ++i) {
    binding.slots.push_back(add_local(scope, source.parameters[i], types[i]));
  }
}

void Analyzer::on_update(const syntax::Binding& source, Binding& binding, Scope& scope) {
  const std::string& change = source.change.text;
  binding.trigger = change == "add"      ? TriggerKind::Added
                    : change == "remove" ? TriggerKind::Removed
                                         : TriggerKind::Assigned;
  binding.index = property(source.name);
  const Property* updated =
      binding.index == nowhere ? nullptr : &protocol_.properties[binding.index];
  Type type = updated == nullptr ? Type{} : updated->type;
  const std::size_t indexes = updated == nullptr ? 0 : updated->indexes.size();
  const std::size_t names = source.brackets.empty() ? 0 : source.brackets.front().items.size();
  if (updated != nullptr && names != indexes) {
    findings_.error("P0203", source.name.span,
                    "expected " + std::to_string(indexes) + " names for the indexes of '" +
                        updated->name + "', found " + std::to_string(names));
  }
  for (std::size_t i = 0; i < names; ++i) {
    const Tree& item = source.brackets.front().items[i];
    const Type index = i < indexes ? updated->indexes[i] : Type{};
    binding.slots.push_back(add_local(scope, {item.text, item.span}, index));
  }
  const bool of_set = binding.trigger != TriggerKind::Assigned;
  if (of_set && updated != nullptr && !is_set(type)) {
    findings_.error("P0202", source.change.span,
                    "only a set has members to " + change + ", found " + type_text(type));
  }
  const std::size_t names_max = of_set ? 1 : 2;
  if (source.parameters.size() > names_max) {
    findings_.error("P0111", source.change.span,
                    "expected at most " + std::to_string(names_max) + " names, found " +
                        std::to_string(source.parameters.size()));
  }
  binding.old = !of_set && source.parameters.size() == 2;
  for (const syntax::Name& name : source.parameters) {
    binding.slots.push_back(add_local(scope, name, type));
  }
}

void Analyzer::action(const syntax::Action& source, Scope& scope, std::vector<Action>& to) {
  switch (source.form) {
    case ActionForm::Block:
      for (const syntax::Action& one : source.body) action(one, scope, to);
      return;
    case ActionForm::If: {
      Action result{.kind = ActionKind::If, .span = source.span};
      result.values.push_back(typed(source.values[0], scope, boolean(), "the condition"));
      if (!source.body.empty()) action(source.body[0], scope, result.body);
      if (source.body.size() > 1) action(source.body[1], scope, result.otherwise);
      to.push_back(std::move(result));
      return;
    }
    case ActionForm::ForEach:
      return for_each(source, scope, to);
    case ActionForm::Call:
      return call_action(source, scope, to);
    case ActionForm::Update:
      return update_action(source, scope, to);
  }
}

void Analyzer::for_each(const syntax::Action& source, Scope& scope, std::vector<Action>& to) {
  Action result{.kind = ActionKind::ForEach, .span = source.span};
  Expr set = expression(source.values[0], scope);
  if (set.type.kind != TypeKind::Unknown && !is_set(set.type)) {
    findings_.error("P0204", set.span, "expected a set, found " + type_text(set.type));
  }
  const Type member = is_set(set.type) ? member_of(set.type) : Type{};
  const std::size_t outside = scope.locals.size();
  result.index = add_local(scope, source.name, member);
  for (const syntax::Action& one : source.body) action(one, scope, result.body);
  scope.locals.resize(outside);
  result.values.push_back(std::move(set));
  // One call for the whole set: a thousand transactions a second reach a hundred thousand
  // components.
  const bool is_call = result.body.size() == 1 && result.body[0].kind == ActionKind::Call &&
                       result.body[0].values.size() == 1 && member.kind == TypeKind::Int;
  if (is_call && result.body[0].values[0].op == Op::Slot &&
      result.body[0].values[0].index == result.index) {
    result.kind = ActionKind::CallEach;
    result.index = result.body[0].index;
    result.body.clear();
  }
  to.push_back(std::move(result));
}

std::uint32_t Analyzer::upcall(const syntax::Name& name, std::string_view purpose) {
  const auto found = upcalls_.find(name.text);
  if (found != upcalls_.end()) {
    symbols_.use(name.span, found->second.symbol);
    return found->second.index;
  }
  if (callbacks_.contains(name.text)) {
    findings_
        .error("P0112", name.span,
               "expected a method to call, found '" + name.text + "', which the component calls")
        .suggest("declare it without 'callback'");
    return nowhere;
  }
  std::vector<std::string> names;
  for (const auto& [known, upcall] : upcalls_) names.push_back(known);
  findings_
      .error("P0118", name.span,
             "expected a method of the interface" + std::string{purpose} + ", found '" + name.text +
                 "'")
      .suggest(findings_.size() > 100 ? "" : did_you_mean(name.text, names));
  return nowhere;
}

std::vector<Expr> Analyzer::call_arguments(const Method& method, const Tree& source, Scope& scope) {
  std::vector<Expr> values;
  if (source.operands.size() != method.parameters.size()) {
    findings_
        .error("P0111", source.name_span,
               "expected " + quantity(method.parameters.size(), "value") + " for '" + method.name +
                   "', found " + std::to_string(source.operands.size()))
        .relate(method.span, "declared here");
    return values;
  }
  for (std::size_t i = 0; i < source.operands.size(); ++i) {
    values.push_back(typed(source.operands[i], scope, method.parameters[i].type,
                           "'" + method.parameters[i].name + "'"));
  }
  return values;
}

void Analyzer::call_action(const syntax::Action& source, Scope& scope, std::vector<Action>& to) {
  const Tree& call = source.values[0];
  Action result{.kind = ActionKind::Call, .span = source.span};
  result.index = upcall({call.text, call.name_span}, "");
  if (result.index == nowhere) return;
  result.values = call_arguments(protocol_.upcalls[result.index], call, scope);
  to.push_back(std::move(result));
}

Expr Analyzer::ask(const Tree& tree, Scope& scope) {
  if (scope.place != Scope::Place::Binding) {
    // Properties Framework §3.3: rules build on properties alone.
    return fault(tree, "P0206",
                 "only a binding can call the component; a rule can only read properties");
  }
  Expr expr{.op = Op::Ask, .type = boolean(), .span = tree.span};
  expr.index = upcall({tree.text, tree.name_span}, " that returns bool");
  if (expr.index == nowhere) return expr;
  const Method& method = protocol_.upcalls[expr.index];
  if (!method.returns_bool) {
    findings_
        .error("P0205", tree.name_span,
               "expected a method that returns bool, found '" + method.name +
                   "', which returns nothing")
        .relate(method.span, "declared here");
  }
  expr.operands = call_arguments(method, tree, scope);
  return expr;
}

void Analyzer::update_action(const syntax::Action& source, Scope& scope, std::vector<Action>& to) {
  Action result{.kind = ActionKind::Update, .span = source.span};
  if (!source.target.place.text.empty() && source.target.place.text != "local") {
    findings_
        .error("P0302", source.target.place.span,
               "a binding can write only properties of its own component, found '" +
                   source.target.place.text + "'")
        .suggest("write a local property here, and propagate its value with a rule");
  }
  std::vector<syntax::Bracket> brackets;
  result.index = target(source.target, scope, result.indexes, brackets);
  for (const Attribute& attribute :
       read_attributes(brackets, AttributePlace::Operator, findings_)) {
    findings_.error("P0121", attribute.span, "attributes apply to rules, not to bindings");
  }
  result.values.push_back(expression(source.values[0], scope));
  if (result.index == nowhere) return;
  result.op =
      update_op(source.target.op, protocol_.properties[result.index].type, result.values[0]);
  to.push_back(std::move(result));
}

}  // namespace parley::properties
