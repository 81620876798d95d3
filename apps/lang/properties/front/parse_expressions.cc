// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/front/parser_state.h"

namespace parley::properties {
namespace {

using syntax::Expression;
using syntax::Form;

}  // namespace

Expression Parser::expression() {
  const Depth depth{*this};
  const SourceSpan begin = peek().span;
  if (too_deep()) return {.span = begin};
  Expression value = binary(1);
  if (!accept("?")) return value;
  Expression whole{.form = Form::If};
  whole.operands.push_back(std::move(value));
  whole.operands.push_back(expression());
  expect(":", "before the other value");
  whole.operands.push_back(expression());
  whole.span = since(begin);
  return whole;
}

Expression Parser::binary(std::size_t binding) {
  if (binding > binding_max) return unary();
  const SourceSpan begin = peek().span;
  const auto here = [&] {
    return peek().kind == TokenKind::Symbol && binding_of(peek().text) == binding;
  };
  Expression left = binary(binding + 1);
  while (!faulty_ && here()) {
    ++operators_;
    if (too_deep()) return left;
    Expression whole{.form = Form::Operator, .text = peek().text, .name_span = peek().span};
    take();
    whole.operands.push_back(std::move(left));
    whole.operands.push_back(binary(binding + 1));
    whole.span = since(begin);
    left = std::move(whole);
    if (binding != comparison_binding) continue;
    if (here()) fault("∧ or ∨, as comparisons do not chain");
    return left;
  }
  return left;
}

Expression Parser::unary() {
  const Depth depth{*this};
  const SourceSpan begin = peek().span;
  if (too_deep()) return {.span = begin};
  Expression whole;
  if (at("[")) {
    whole.form = Form::Attributed;
    whole.brackets = brackets();
  } else if (at_any({"¬", "-"})) {
    whole = {.form = Form::Operator, .text = peek().text, .name_span = begin};
    take();
  } else {
    return primary();
  }
  whole.operands.push_back(unary());
  whole.span = since(begin);
  return whole;
}

Expression Parser::primary() {
  const Token& token = peek();
  const SourceSpan begin = token.span;
  if (token.kind == TokenKind::Integer) {
    Expression value{.form = Form::Integer, .span = begin, .text = take().text};
    // A name on the next line is no unit: a ';' is missing.
    if (!at_name() || peek().span.begin.line != begin.end.line) return value;
    value.form = Form::Duration;
    value.text += take().text;
    value.span = since(begin);
    return value;
  }
  if (token.kind == TokenKind::Text) {
    return {.form = Form::Text, .span = begin, .text = take().text};
  }
  if (at_any({"true", "false", "undefined", "∅"})) {
    return {.form = Form::Word, .span = begin, .text = take().text};
  }
  if (at("(")) return parenthesised();
  if (at("{")) return set();
  if (at_name()) return reference();
  fault("an expression");
  return {.span = begin};
}

Expression Parser::parenthesised() {
  const SourceSpan begin = take().span;
  Expression value = expression();
  if (accept(",")) {
    Expression pair{.form = Form::Pair};
    pair.operands.push_back(std::move(value));
    pair.operands.push_back(expression());
    value = std::move(pair);
  }
  expect(")", "after the expression");
  value.span = since(begin);
  return value;
}

Expression Parser::set() {
  Expression set{.form = Form::Set};
  const SourceSpan begin = take().span;
  while (!at("}") && !faulty_) {
    const SourceSpan first = peek().span;
    Expression member = expression();
    if (accept("..")) {
      Expression range{.form = Form::Range};
      range.operands.push_back(std::move(member));
      range.operands.push_back(expression());
      range.span = since(first);
      member = std::move(range);
    }
    set.operands.push_back(std::move(member));
    if (!accept(",")) break;
  }
  expect("}", "after the members");
  set.span = since(begin);
  return set;
}

std::vector<Expression> Parser::arguments() {
  std::vector<Expression> list;
  if (accept(")")) return list;
  do {
    list.push_back(expression());
  } while (accept(","));
  expect(")", "after the values");
  return list;
}

std::vector<syntax::Bracket> Parser::brackets() {
  std::vector<syntax::Bracket> list;
  while (at("[") && !faulty_) {
    syntax::Bracket bracket{};
    const SourceSpan begin = take().span;
    do {
      bracket.items.push_back(expression());
    } while (accept(","));
    expect("]", "after indexes or attributes");
    bracket.span = since(begin);
    list.push_back(std::move(bracket));
  }
  return list;
}

Expression Parser::reference() {
  const SourceSpan begin = peek().span;
  const bool is_value = at_place({"local", "global", "parent"}) && peek(1).is(".");
  const bool is_fold = at_place({"parent", "children", "child", "group", "peers", "peer"}) &&
                       (peek(1).is("(") || peek(1).is(".") ||
                        (peek(1).is("[") && at_place({"children", "child", "peers"})));
  if (is_value || is_fold) return placed_reference();
  Expression value{.form = Form::Reference, .text = peek().text, .name_span = begin};
  take();
  if (accept("(")) {
    value.form = Form::Call;
    value.operands = arguments();
  } else {
    value.brackets = brackets();
  }
  value.span = since(begin);
  return value;
}

/// parent.X, children(min).X, peer(x).X
Expression Parser::placed_reference() {
  const bool is_value = at_place({"local", "global", "parent"});
  Expression value{.form = Form::Reference, .place = take_name()};
  const SourceSpan begin = value.place.span;
  if (at("[") && !faulty_) {
    // Properties Framework §3.6: only an aggregate of children can be seen.
    faulty_ = true;
    diagnostics_
        .error("P0401", since(begin),
               "expected an aggregate such as children(min), found one child")
        .suggest(
            "a parent cannot read an individual child, so that protocols work for groups of any "
            "size");
    return value;
  }
  if (accept("(")) {
    if (value.place.text == "peer") {
      value.peer = name("the name of an index");
    } else {
      value.fold = fold();
    }
    expect(")", "after the index");
  } else if (value.place.text == "peer") {
    fault("the name of an index in parentheses");
  } else if (!is_value) {
    fault("an operator in parentheses, such as (∩) or (min)");
  }
  expect(".", "before the property");
  const syntax::Name property = name("a property");
  value.text = property.text;
  value.name_span = property.span;
  value.brackets = brackets();
  value.span = since(begin);
  return value;
}

syntax::Name Parser::fold() {
  if (at_name() || binding_of(peek().text) > 0) return take_name();
  fault("an operator such as ∩ or min");
  return {{}, peek().span};
}

}  // namespace parley::properties
