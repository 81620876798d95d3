// SPDX-License-Identifier: Apache-2.0
//
// Rules, conditions and bindings.
#include "apps/lang/properties/front/parser_state.h"

namespace parley::properties {
namespace {

/// `min=`, `max=`
bool is_update_word(std::string_view word) {
  return word == "min" || word == "max";
}

}  // namespace

bool Parser::at_place(std::initializer_list<std::string_view> places) const {
  return at_name() && std::find(places.begin(), places.end(), peek().text) != places.end();
}

/// `local X` and `local.X` are the same. A property may have the name of a place.
syntax::Target Parser::target() {
  syntax::Target target;
  const bool has_name = at_name(1) && !(peek(2).is("=") && is_update_word(peek(1).text));
  const bool is_place =
      at_place({"local", "global", "parent", "child", "inner"}) && (peek(1).is(".") || has_name);
  if (is_place) {
    target.place = take_name();
    accept(".");
  } else if (at_name() && peek(1).is(".")) {
    fault("a place (local, global, parent, child or inner)");
  }
  target.property = name("a property");
  target.brackets = brackets();
  update_operator(target);
  return target;
}

/// `:=`, or an operator and '=', which may stand apart: the paper prints "∪ =".
void Parser::update_operator(syntax::Target& target) {
  const SourceSpan begin = peek().span;
  if (at(":=")) {
    target.op = take_name();
    return;
  }
  if (at("=")) {
    target.op = {":=", begin};
    take();
    if (!faulty_) {
      diagnostics_.error("P0104", begin, "expected ':=', found '='")
          .suggest("'=' is used only for the initial value of a property");
    }
    return;
  }
  const std::size_t binding = at_name() ? 0 : binding_of(peek().text);
  const bool is_update = binding > 0 && binding != comparison_binding;
  const bool is_compound =
      (is_update || (at_name() && is_update_word(peek().text))) && peek(1).is("=");
  if (!is_compound) {
    fault("an update such as ':=' or '∪='");
    return;
  }
  target.op = take_name();
  take();
  target.op.span = since(begin);
}

syntax::Rule Parser::rule() {
  syntax::Rule rule{};
  rule.attributes = brackets();
  rule.target = target();
  rule.value_attributes = brackets();
  rule.value = expression();
  expect_semicolon("after the rule");
  return rule;
}

syntax::Condition Parser::condition() {
  syntax::Condition condition{};
  condition.attributes = brackets();
  const bool is_value =
      peek(1).is(".") || peek(1).is(";") || peek(1).is("?") || binding_of(peek(1).text) > 0;
  if (at_place({"local", "inner", "child"}) && !is_value) condition.place = take_name();
  condition.value = expression();
  expect_semicolon("after the condition");
  return condition;
}

syntax::Binding Parser::binding() {
  syntax::Binding binding{};
  expect("on", "before the binding's event");
  trigger(binding);
  expect(":", "before the binding's action");
  binding.action.push_back(action());
  return binding;
}

void Parser::trigger(syntax::Binding& binding) {
  if (accept("initialization")) return;
  const bool is_update = accept("update");
  binding.trigger = is_update ? syntax::TriggerForm::Update : syntax::TriggerForm::Callback;
  binding.name = name(is_update ? "a property" : "initialization, update or a callback");
  if (is_update) binding.brackets = brackets();
  if (!expect("(", is_update ? "before the kind of change" : "before the parameters")) return;
  if (is_update) {
    if (!at_place({"add", "remove", "assign"})) {
      fault("add, remove or assign");
      return;
    }
    binding.change = take_name();
  } else if (accept(")")) {
    return;
  }
  do {
    binding.parameters.push_back(name("a name"));
  } while (accept(","));
  expect(")", "after the names");
}

syntax::Action Parser::action() {
  const Depth depth{*this};
  const SourceSpan begin = peek().span;
  syntax::Action result;
  if (too_deep()) return result;
  if (at("if")) {
    result = if_action();
  } else if (at("foreach")) {
    result = for_each();
  } else if (accept("{")) {
    while (peek().kind != TokenKind::End && !at("}") && !faulty_) result.body.push_back(action());
    expect_end(begin);
  } else if (!accept(";")) {
    result = call_or_update();
  }
  result.span = since(begin);
  return result;
}

syntax::Action Parser::if_action() {
  syntax::Action result{.form = syntax::ActionForm::If};
  take();
  expect("(", "before the condition");
  result.values.push_back(expression());
  expect(")", "after the condition");
  result.body.push_back(action());
  if (accept("else")) result.body.push_back(action());
  return result;
}

syntax::Action Parser::for_each() {
  syntax::Action result{.form = syntax::ActionForm::ForEach};
  take();
  expect("(", "after foreach");
  result.name = name("a name");
  expect("in", "after the name");
  result.values.push_back(expression());
  expect(")", "after the set");
  result.body.push_back(action());
  return result;
}

syntax::Action Parser::call_or_update() {
  syntax::Action result{.form = syntax::ActionForm::Call};
  if (at_name() && peek(1).is("(")) {
    result.values.push_back(primary());
    expect_semicolon("after the call");
    return result;
  }
  result.form = syntax::ActionForm::Update;
  result.target = target();
  result.values.push_back(expression());
  expect_semicolon("after the update");
  return result;
}

}  // namespace parley::properties
