// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>

#include "apps/lang/mommie/front/parser_state.h"

namespace parley::mommie::syntax {
namespace {

/// Weakest first. Level 3 compares and does not chain.
constexpr std::size_t comparison_level = 3;
const std::array<std::vector<std::string_view>, 8>& levels() {
  static const std::array<std::vector<std::string_view>, 8> table = {{
      {"=>"},
      {"OR"},
      {"AND"},
      {"==", "!=", "<=", ">=", "<", ">", "IN", "SUBSETEQ"},
      {"UNION", "INTERSECT", "MINUS"},
      {".."},
      {"+", "-"},
      {"*", "DIV", "MOD"},
  }};
  return table;
}

}  // namespace

Expression Parser::binary(std::size_t level) {
  if (level == levels().size()) return unary();
  if (level == comparison_level) {
    if (peek(1).kind == TokenKind::Name) capitalize({"NOT"});
    if (at("NOT")) return negation();
  }
  const SourceSpan begin = peek().span;
  Expression left = binary(level + 1);
  for (;;) {
    capitalize_operator(level);
    const bool not_in = level == comparison_level && at("NOT") && peek(1).is("IN");
    const auto& operators = levels()[level];
    const bool mine = std::any_of(operators.begin(), operators.end(),
                                  [&](std::string_view text) { return at(text); });
    // `<<` opens a sequence and `>>` closes one.
    const bool equals = level == comparison_level && replaced("=", "==", "to compare");
    if ((!mine && !not_in && !equals) || (at(">") && at_pair(">>")) || faulty_) return left;
    ++operators_;
    if (too_deep()) return left;
    Expression whole{.form = Form::Operator, .text = "=="};
    whole.name_span = peek().span;
    if (not_in) take();
    if (!equals) whole.text = take().text;
    Expression right = binary(level + 1);
    whole.operands = {std::move(left), std::move(right)};
    whole.span = since(begin);
    if (not_in) {
      Expression negated{.form = Form::Operator, .span = whole.span, .text = "NOT"};
      negated.operands.push_back(std::move(whole));
      whole = std::move(negated);
    }
    left = std::move(whole);
    if (level == comparison_level) {
      const bool chained = at_any({"==", "!=", "<=", ">=", "<"}) || (at(">") && !at_pair(">>"));
      if (chained) fault("AND or OR, as comparisons do not chain");
      return left;
    }
  }
}

/// No name can follow an operand here, so that a small letter cannot be meant.
void Parser::capitalize_operator(std::size_t level) {
  switch (level) {
    case 1:
      return capitalize({"OR"});
    case 2:
      return capitalize({"AND"});
    case comparison_level:
      return capitalize({"IN", "SUBSETEQ"});
    case 4:
      return capitalize({"UNION", "INTERSECT", "MINUS"});
    default:
      return;
  }
}

Expression Parser::negation() {
  const Depth depth{*this};
  const SourceSpan begin = peek().span;
  if (too_deep()) return {.span = begin};
  Expression whole{.form = Form::Operator, .text = take().text};
  whole.operands.push_back(binary(comparison_level));
  whole.span = since(begin);
  return whole;
}

Expression Parser::unary() {
  const Depth depth{*this};
  const SourceSpan begin = peek().span;
  if (too_deep()) return {.span = begin};
  if (!at("-")) return postfix();
  Expression whole{.form = Form::Operator, .text = take().text};
  whole.operands.push_back(unary());
  whole.span = since(begin);
  return whole;
}

Expression Parser::postfix() {
  const SourceSpan begin = peek().span;
  Expression value = primary();
  while (!faulty_) {
    if (at_any({".", "[", "'"})) ++operators_;
    if (too_deep()) return value;
    if (at(".")) {
      take();
      const Name field = name("a field's name");
      Expression whole{.form = Form::Field, .text = field.text, .name_span = field.span};
      whole.operands.push_back(std::move(value));
      after_field(whole);
      value = std::move(whole);
    } else if (at("[")) {
      take();
      Expression whole{.form = Form::Index};
      Expression key = expression();
      expect("]", "after the key");
      whole.operands = {std::move(value), std::move(key)};
      value = std::move(whole);
    } else if (accept("'")) {
      Expression whole{.form = Form::Next};
      whole.operands.push_back(std::move(value));
      value = std::move(whole);
    } else {
      return value;
    }
    value.span = since(begin);
  }
  return value;
}

std::vector<Expression> Parser::arguments(std::string_view end) {
  std::vector<Expression> list;
  if (accept(end)) return list;
  do {
    list.push_back(expression());
  } while (accept(","));
  expect(end, "after the values");
  return list;
}

Expression Parser::primary() {
  const Token& token = peek();
  const SourceSpan begin = token.span;
  if (token.kind == TokenKind::Integer) {
    return {.form = Form::Integer, .span = begin, .text = take().text};
  }
  if (token.kind == TokenKind::Text) {
    return {.form = Form::Text, .span = begin, .text = take().text};
  }
  if (at_any({"TRUE", "FALSE", "ME", "NOONE", "NONE", "ANY", "ISSUER", "FAULTY"})) {
    return {.form = Form::Word, .span = begin, .text = take().text};
  }
  if (token.kind == TokenKind::Name) {
    Expression value{.form = Form::Name, .text = take().text, .name_span = begin};
    if (accept("(")) {
      value.form = Form::Call;
      value.operands = arguments(")");
    }
    value.span = since(begin);
    return value;
  }
  if (accept("(")) {
    Expression value = expression();
    expect(")", "after the expression");
    value.span = since(begin);
    return value;
  }
  if (at("FORALL")) return quantifier(Form::ForAll);
  if (at("EXISTS")) return quantifier(Form::Exists);
  if (at("LET")) return let();
  if (at("IF")) return if_expression();
  if (at("KNOWN")) return known(false);
  if (at("PUBLISHED")) return known(true);
  if (at("INPUT")) return event_expression(Form::InputEvent);
  if (at("OUTPUT")) return event_expression(Form::OutputEvent);
  if (accept("CHOOSE")) {
    Expression value{.form = Form::Choose};
    value.binders.push_back(binder());
    value.span = since(begin);
    return value;
  }
  if (at_pair("<<")) return sequence();
  if (at("{")) return braces();
  if (at("[")) return brackets();
  fault("an expression");
  return {.span = begin};
}

Binder Parser::binder() {
  Binder binder{.name = name("a name")};
  if (at(",")) fault("'IN' after the name", "each name needs its own set: a IN N, b IN N");
  expect("IN", "after the name");
  binder.value.push_back(binary(4));
  return binder;
}

Expression Parser::quantifier(Form form) {
  Expression whole{.form = form};
  const SourceSpan begin = take().span;
  do {
    whole.binders.push_back(binder());
  } while (accept(","));
  expect(":", "before the quantified condition");
  whole.operands.push_back(expression());
  whole.span = since(begin);
  return whole;
}

Expression Parser::let() {
  Expression whole{.form = Form::Let};
  const SourceSpan begin = take().span;
  do {
    Binder binder{.name = name("a name")};
    expect("==", "after the name");
    binder.value.push_back(binary(comparison_level + 1));  // IN ends it.
    whole.binders.push_back(std::move(binder));
  } while (accept(","));
  expect("IN", "before the expression that uses the names");
  whole.operands.push_back(expression());
  whole.span = since(begin);
  return whole;
}

Expression Parser::if_expression() {
  Expression whole{.form = Form::If};
  const SourceSpan begin = take().span;
  whole.operands.push_back(expression());
  expect("THEN", "after the condition");
  whole.operands.push_back(expression());
  expect("ELSE", "after the first value");
  whole.operands.push_back(expression());
  whole.span = since(begin);
  return whole;
}

/// { a, b }, { x IN s : p }, { e : x IN s : p }
Expression Parser::braces() {
  const SourceSpan begin = take().span;
  if (accept("}")) return {.form = Form::Set, .span = since(begin)};
  Expression whole{.form = Form::SetOf};
  if (peek().kind == TokenKind::Name && peek(1).is("IN")) {
    whole.binders.push_back(binder());
    const Binder& only = whole.binders.front();
    whole.operands.push_back({.form = Form::Name,
                              .span = only.name.span,
                              .text = only.name.text,
                              .name_span = only.name.span});
    expect(":", "before the condition on the members");
    whole.operands.push_back(expression());
  } else {
    Expression first = expression();
    if (!accept(":")) {
      whole.form = Form::Set;
      whole.operands.push_back(std::move(first));
      while (accept(",")) whole.operands.push_back(expression());
      expect("}", "after the members");
      whole.span = since(begin);
      return whole;
    }
    whole.operands.push_back(std::move(first));
    do {
      whole.binders.push_back(binder());
    } while (accept(","));
    if (accept(":")) whole.operands.push_back(expression());
  }
  expect("}", "after the set");
  whole.span = since(begin);
  return whole;
}

/// [ x IN s -> e ]
Expression Parser::brackets() {
  Expression whole{.form = Form::MapOf};
  const SourceSpan begin = take().span;
  if (at("]") || peek(1).is("]") || peek(1).is(",")) {
    fault("a map such as [n IN N -> 0]", "a sequence is written <<a, b>>, an empty map {}");
  }
  whole.binders.push_back(binder());
  expect("->", "before the value of each key");
  whole.operands.push_back(expression());
  expect("]", "after the map");
  whole.span = since(begin);
  return whole;
}

Expression Parser::sequence() {
  Expression whole{.form = Form::Seq};
  const SourceSpan begin = peek().span;
  accept_pair("<<");
  while (!at_pair(">>") && !faulty_) {
    whole.operands.push_back(expression());
    if (!accept(",")) break;
  }
  expect_pair(">>", "after the sequence");
  whole.span = since(begin);
  return whole;
}

Expression Parser::known(bool published) {
  Expression whole{.form = published ? Form::Published : Form::Known};
  const SourceSpan begin = take().span;
  if (accept("SET")) {
    expect("OF", "after SET");
    whole.form = published ? Form::PublishedSet : Form::KnownSet;
  }
  whole.patterns.push_back(pattern(published));
  whole.span = since(begin);
  return whole;
}

/// INPUT call(op) AT c
Expression Parser::event_expression(Form form) {
  Expression whole{.form = form};
  const SourceSpan begin = take().span;
  const Name event = name("the name of an input or output");
  whole.text = event.text;
  whole.name_span = event.span;
  if (accept("(")) whole.operands = arguments(")");
  if (accept("AT")) {
    Binder at{.name = {"AT", peek().span}};
    at.value.push_back(postfix());
    whole.binders.push_back(std::move(at));
  }
  whole.span = since(begin);
  return whole;
}

}  // namespace parley::mommie::syntax
