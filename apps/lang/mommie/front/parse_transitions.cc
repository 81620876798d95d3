// SPDX-License-Identifier: Apache-2.0
//
// Triggers, patterns and bodies.
#include <algorithm>

#include "apps/lang/mommie/front/parser_state.h"
#include "apps/text/units.h"

namespace parley::mommie::syntax {

Transition Parser::transition() {
  const SourceSpan begin = peek().span;
  Transition transition;
  if (accept("TRANSITION")) transition.name = name("the transition's name");
  event(transition);
  conditions(transition);
  body(transition);
  transition.span = since(begin);
  return transition;
}

void Parser::event(Transition& transition) {
  capitalize({"WHEN", "ON"});
  if (accept("ON")) {
    transition.event = at("RECOVER") ? EventForm::Recover : EventForm::Start;
    if (!accept("START")) expect("RECOVER", "or 'START' after ON");
    return;
  }
  if (at_any({"WHERE", "UNLESS"})) {
    transition.event = EventForm::Condition;
    return;
  }
  if (!expect("WHEN", "or 'ON' before the transition's trigger")) return;
  if (accept("TIMEOUT")) {
    transition.event = EventForm::Timeout;
    transition.event_name = name("the timer's name");
    if (accept("[")) {
      transition.parameters.push_back(name("a name for the timer's key"));
      expect("]", "after the name of the timer's key");
    }
  } else if (accept("INPUT")) {
    transition.event = EventForm::Input;
    transition.event_name = name("the input's name");
    expect("(", "before the names of the input's values");
    while (!at(")") && !faulty_) {
      transition.parameters.push_back(name("a name for the input's value"));
      if (!accept(",")) break;
    }
    expect(")", "after the names of the input's values");
  } else if (!at("[") && !at_proof()) {
    fault("'[' before the statement's issuer, or INPUT or TIMEOUT",
          "such as WHEN [n: N == 1, ME, NOONE] Vote, for a vote from any member of N");
  } else {
    transition.event = EventForm::Statement;
    transition.clauses.push_back(pattern());
  }
}

void Parser::conditions(Transition& transition) {
  for (;;) {
    const SourceSpan begin = peek().span;
    if (faulty_) return;
    capitalize({"ANDWHEN", "WHERE", "UNLESS", "BODY"});
    if (at("ANDWHEN") && transition.event == EventForm::Condition) {
      fault("'WHEN' before the first pattern", "write WHEN pattern WHERE condition");
    } else if (accept("ANDWHEN")) {
      transition.clauses.push_back(pattern());
    } else if (accept("WHERE")) {
      transition.guards.push_back(expression());
    } else if (accept("UNLESS")) {
      expect("KNOWN", "after UNLESS");
      Unless unless{.pattern = pattern()};
      expect("BECAUSE", "and a reason, since a statement that is not KNOWN yet may still arrive");
      if (peek().kind == TokenKind::Text) {
        unless.reason = take().text;
      } else {
        fault("the reason in quotes");
      }
      unless.span = since(begin);
      transition.unless.push_back(std::move(unless));
    } else {
      return;
    }
  }
}

void Parser::body(Transition& transition) {
  const bool has_body = at_any({"@@{", "{", "BODY"});
  // Without a name, a trigger alone stands in papers that show what a node waits for.
  if (!faulty_ && !has_body && !transition.name.text.empty()) {
    fault("'@@{' before the body");
    if (at("}")) return;
  }
  if (faulty_) {
    // The trigger's fault says nothing about the body.
    const auto at_brace = [&] {
      return at_line_begin() && at_any({"{", "}"}) && !at_pair("{{") && !at_pair("}}");
    };
    while (peek().kind != TokenKind::End && !at("@@{") && !at_brace() && !at_line_with(members) &&
           !at_line_with(declarations) && !at_procedure()) {
      take();
    }
    faulty_ = false;
    if (!at_any({"@@{", "{"})) return;
  }
  if (accept("BODY")) {
    expect("CPP", "after BODY");
    transition.cpp_span = peek().span;
    if (peek().kind == TokenKind::Code) {
      transition.cpp = take().text;
    } else {
      fault("'{{{' before the C++ body");
    }
  }
  const SourceSpan opened = peek().span;
  if (accept("@@{")) {
    transition.body = block(opened, "@@}");
  } else if (at("{")) {
    fault("'@@{' before the body");
    faulty_ = false;
    take();
    transition.body = block(opened, {});
  } else if (transition.cpp) {
    fault("'@@{' before the body that specifies the BODY CPP");
  }
}

/// `end` is what closes it; empty: either brace.
std::vector<Statement> Parser::block(const SourceSpan& opened, std::string_view end) {
  std::vector<Statement> statements;
  const Depth depth{*this};
  while (!at_any({end, "}", "@@}"}) && peek().kind != TokenKind::End && !too_deep()) {
    if (at_any({"ROLE", "TRANSITION", "INVARIANT", "PROPERTY", "TEST", "PROGRAM"})) break;
    const std::size_t before = at_;
    statements.push_back(statement());
    recover();
    if (at_ == before) break;
  }
  // A brace behind which the role goes on was meant to end the body.
  const bool goes_on = peek(1).is("}") || std::any_of(std::begin(members), std::end(members),
                                                      [&](auto word) { return peek(1).is(word); });
  const bool meant = end == "@@}" && at("}") && goes_on;
  if (end.empty()) end = at("@@}") ? "@@}" : "}";
  expect_end(end, "after the statements", opened);
  if (meant) {
    faulty_ = false;
    take();
  }
  return statements;
}

Pattern Parser::pattern(bool may_omit_verifier) {
  const SourceSpan begin = peek().span;
  Pattern pattern;
  at_proof() ? proof_head(pattern) : pattern_head(pattern, may_omit_verifier);
  pattern.type = name("the record's name");
  // No name is followed by another, so that this one is meant as a keyword.
  if (peek(1).kind == TokenKind::Name || peek(1).is("[") || peek(1).is("ME") || peek(1).is("NOT") ||
      peek(1).is("KNOWN")) {
    capitalize({"ANDWHEN", "WHERE", "UNLESS", "UNTIL", "BECAUSE", "AND", "OR"});
  }
  const bool at_keyword =
      at_procedure() || at_hints() || (at_word("CALLS") && peek(1).is("OBJECT"));
  if (peek().kind == TokenKind::Name && !at_keyword) pattern.name = name("a name");
  if (at_pair("{{")) pattern.constraints = constraints();
  pattern.span = since(begin);
  return pattern;
}

void Parser::pattern_head(Pattern& pattern, bool may_omit_verifier) {
  expect("[", "before the statement's issuer");
  issuers(pattern);
  if (may_omit_verifier && accept("]")) return;
  expect(",", "between issuers and verifier");
  pattern.verifier = expression();
  // The paper prints [c C == 1, ME NOONE].
  if (!at(",") && at_any({"NOONE", "NONE"})) {
    diagnostics_.warning("M0020", peek().span, "a comma is missing before the auditor");
  } else {
    expect(",", "between verifier and auditor");
  }
  if (at("NONE") && peek(1).is("]")) {
    // So does [PRIMARY, ME, NONE].
    diagnostics_.warning("M0021", peek().span, "the empty set of auditors is written NOONE");
    pattern.auditor = Expression{.form = Form::Word, .span = take().span, .text = "NOONE"};
  } else {
    pattern.auditor = expression();
  }
  expect("]", "after the auditor");
}

void Parser::issuers(Pattern& pattern) {
  const bool named = peek().kind == TokenKind::Name &&
                     (peek(1).is(":") || peek(1).kind == TokenKind::Name || peek(1).is("WEIGHT"));
  if (named) {
    pattern.issuers_name = name("a name");
    accept(":");
  }
  if (accept("WEIGHT")) {
    pattern.issuer_form = IssuerForm::Weight;
    expect("(", "after WEIGHT");
    pattern.issuers = expression();
    expect(")", "after the set");
    expect(">", "before the weight that the issuers must exceed");
    pattern.count = binary(4);
    return;
  }
  pattern.issuers = binary(4);
  if (at_any({">=", ">"})) {
    pattern.issuer_form = take().text == ">=" ? IssuerForm::AtLeast : IssuerForm::MoreThan;
    pattern.count = binary(4);
  } else if (accept("==") || replaced("=", "==", "before the number of issuers")) {
    const SourceSpan place = peek().span;
    const Expression count = binary(4);
    pattern.any_of_set = true;
    if (count.form != Form::Integer || count.text != "1") {
      diagnostics_
          .error("M0022", place, "expected 1 after '==': a quorum cannot have an exact size")
          .suggest("give a quorum a lower bound instead, such as 'R >= 2'");
    }
  }
}

std::vector<Expression> Parser::constraints() {
  std::vector<Expression> list;
  expect_pair("{{", "before the constraints");
  while (!at("}") && peek().kind != TokenKind::End && !faulty_) {
    list.push_back(expression());
    if (!at("}")) expect(";", "after the constraint");
  }
  const bool meant = at("}") && !at_pair("}}");
  expect_pair("}}", "after the constraints");
  if (meant) {
    faulty_ = false;
    take();
  }
  return list;
}

bool Parser::at_declaration_of_local() const {
  if (peek().kind == TokenKind::Integer || at("-")) return true;
  if (peek().kind != TokenKind::Name) return false;
  if (at_proof()) return after_brackets(1).kind == TokenKind::Name;
  const std::string& word = peek().text;
  const bool has_arguments =
      word == "Set" || word == "Map" || word == "Seq" || word == "Option" || word == "Digest";
  return peek(1).kind == TokenKind::Name || (peek(1).is("<") && has_arguments);
}

bool Parser::at_call() const {
  if (peek().kind != TokenKind::Name || !peek(1).is("(")) return false;
  return !is_keyword(in_capitals(peek().text)) || after_brackets(1).is(";");
}

/// Whether the statement gives a value to something, so that its first word is a name.
bool Parser::at_assignment() const {
  const auto gives = [](const Token& token) { return token.is("<-") || token.is("="); };
  // publish [ME, ...
  if (peek(1).is("[")) return !peek(2).is("ME") && !peek(3).is(",") && !peek(3).is(":");
  return gives(peek(1)) || peek(1).is("<") || peek(1).is(".") ||
         (peek(1).kind == TokenKind::Name && gives(peek(2)));
}

Statement Parser::statement() {
  const SourceSpan begin = peek().span;
  Statement statement;
  if (!at_assignment() && !at_call()) {
    capitalize({"PUBLISH", "OUTPUT", "START", "STOP", "IF", "FOR", "FORGET"});
  }
  if (at("PUBLISH")) {
    statement = publish();
  } else if (accept("OUTPUT")) {
    statement = {.form = StatementForm::Output, .name = name("the output's name")};
    expect("(", "before the output's values");
    statement.values = arguments(")");
  } else if (at("START")) {
    statement = timer_statement(StatementForm::Start);
    expect("AFTER", "before the duration");
    delays(statement);
  } else if (at("STOP")) {
    statement = timer_statement(StatementForm::Stop);
  } else if (at("IF")) {
    statement = if_statement();
  } else if (at("FOR")) {
    statement = for_statement();
  } else if (accept("FORGET")) {
    statement = {.form = StatementForm::Forget};
    statement.patterns.push_back(pattern());
  } else if (at_call()) {
    statement = {.form = StatementForm::Call, .name = name("the procedure's name")};
    take();
    statement.values = arguments(")");
  } else if (peek(1).is("(") || peek(1).is(";") || (peek(1).is("[") && peek(3).is(","))) {
    fault("a statement (PUBLISH, OUTPUT, START, STOP, IF, FOR, FORGET or an assignment)");
  } else {
    statement = assignment();
  }
  const bool is_block = statement.form == StatementForm::If || statement.form == StatementForm::For;
  if (!is_block) expect(";", "after the statement");
  statement.span = since(begin);
  return statement;
}

Statement Parser::publish() {
  take();
  Statement statement{.form = StatementForm::Publish};
  Pattern head;
  const SourceSpan begin = peek().span;
  if (!at("[")) {
    fault("'[' before the statement's issuer",
          "such as PUBLISH [ME, N, NOONE], which addresses all of N");
  }
  pattern_head(head, false);
  head.type = name("the record's name");
  head.span = since(begin);
  expect("(", "before the record's fields");
  statement.values = arguments(")");
  statement.patterns.push_back(std::move(head));
  if (accept("UNTIL")) statement.patterns.push_back(pattern());
  return statement;
}

Statement Parser::timer_statement(StatementForm form) {
  take();
  Statement statement{.form = form, .name = name("the timer's name")};
  if (accept("[")) {
    statement.key.push_back(expression());
    expect("]", "after the timer's key");
  }
  return statement;
}

Expression Parser::delay(std::int64_t& unit) {
  const SourceSpan begin = peek().span;
  const std::size_t first = at_;
  const bool is_literal = peek().kind == TokenKind::Integer;
  const bool is_computed = at("(") || (peek().kind == TokenKind::Name && !peek(1).is(";"));
  if (is_literal ? peek(1).kind != TokenKind::Name : !is_computed) {
    const bool goes_on = peek(1).is("*") || peek(1).is("+") || peek(1).is("-");
    fault("a duration such as 200 ms",
          goes_on ? "put a computed duration in parentheses: (100 * view) ms" : "");
    return {};
  }
  Expression amount = postfix();
  if (peek().kind != TokenKind::Name) {
    fault("a unit (ns, us, ms, s, m or h)",
          "put a computed duration in parentheses: (100 * view) ms");
    return {};
  }
  const std::string shown = is_literal ? amount.text : spelled_since(first) + ' ';
  const std::string& word = take().text;
  const std::optional<Duration> one = parse_duration('1' + word);
  if (!one || (is_literal && !parse_duration(amount.text + word))) {
    diagnostics_.error(
        "M0023", since(begin),
        "expected a duration in ns, us, ms, s, m or h, found '" + shown + word + "'");
    return {};
  }
  unit = one->count();
  return amount;
}

void Parser::delays(Statement& start) {
  const auto is_literal = [](const Expression& amount) {
    return amount.form == Form::Integer && amount.span.end.line == amount.span.begin.line &&
           amount.span.end.column - amount.span.begin.column == amount.text.size();
  };
  start.values.push_back(delay(start.after_min));
  start.after_max = start.after_min;
  if (accept("..")) start.values.push_back(delay(start.after_max));
  // A number in parentheses has not been checked for overflow, so it counts as computed.
  if (!std::all_of(start.values.begin(), start.values.end(), is_literal)) return;
  start.after_min *= std::stoll(start.values.front().text);
  start.after_max =
      std::max(start.after_min,
               start.after_max * static_cast<std::int64_t>(std::stoll(start.values.back().text)));
  start.values.clear();
}

Statement Parser::if_statement() {
  take();
  Statement statement{.form = StatementForm::If};
  statement.values.push_back(expression());
  SourceSpan opened = peek().span;
  if (!expect("{", "after the condition")) return statement;  // It may not even be a block.
  statement.body = block(opened, "}");
  if (accept("ELSE")) {
    if (at("IF")) {
      const Depth depth{*this};
      if (!too_deep()) statement.otherwise.push_back(if_statement());
    } else {
      opened = peek().span;
      expect("{", "after ELSE");
      statement.otherwise = block(opened, "}");
    }
  }
  return statement;
}

Statement Parser::for_statement() {
  take();
  Statement statement{.form = StatementForm::For, .name = name("the loop's variable")};
  expect("IN", "after the loop's variable");
  statement.values.push_back(expression());
  const SourceSpan opened = peek().span;
  if (!expect("{", "after the set")) return statement;
  statement.body = block(opened, "}");
  return statement;
}

Statement Parser::assignment() {
  Statement statement;
  if (at_declaration_of_local()) {
    statement.form = StatementForm::Declare;
    statement.type = type();
    statement.name = name("the name of the value");
  } else {
    statement.name = name("a statement");
    while (at_any({"[", "."}) && !faulty_) {
      Selector selector;
      ++operators_;
      if (too_deep()) break;
      if (take().is(".")) {
        selector.field = name("a field's name");
      } else {
        selector.key.push_back(expression());
        expect("]", "after the key");
      }
      selector.span = since(statement.name.span);
      statement.path.push_back(std::move(selector));
    }
  }
  const char* where = "before the new value";
  if (at_any({"+", "-"})) {
    const std::string name = statement.name.text;
    fault("'<-' before the new value",
          "write the assignment in full: " + name + " <- " + name + " + 1");
  }
  if (!replaced("=", "<-", where) && !replaced(":=", "<-", where)) expect("<-", where);
  statement.values.push_back(expression());
  return statement;
}

}  // namespace parley::mommie::syntax
