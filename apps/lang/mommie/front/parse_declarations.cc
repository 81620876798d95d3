// SPDX-License-Identifier: Apache-2.0
//
// Constants, types, records, roles, properties and tests.
#include <algorithm>

#include "apps/lang/mommie/front/parser_state.h"

namespace parley::mommie::syntax {

/// Precondition: a lemma or one of `declarations` is here.
void Parser::declaration(Program& program) {
  if (at_lemma()) {
    take();
    program.properties.emplace_back(property(true)).is_lemma = true;
    return;
  }
  capitalize(declarations);
  if (accept("CONSTANT")) return constant(program);
  if (accept("ASSUME")) {
    program.assumptions.push_back(expression());
    return static_cast<void>(expect(";", "after the assumption"));
  }
  if (accept("TYPE")) return type_declaration(program);
  if (accept("RECORD")) return program.records.push_back(record(false));
  if (accept("VOLATILE")) {
    if (expect("RECORD", "after VOLATILE")) program.records.push_back(record(true));
    return;
  }
  if (accept("DEFINE")) return program.definitions.push_back(definition());
  if (at("ROLE")) return program.roles.push_back(role());
  if (accept("INVARIANT")) return program.properties.push_back(property(true));
  if (accept("PROPERTY")) return program.properties.push_back(property(false));
  if (accept("AUDIT")) return program.audits.push_back(audit());
  take();
  program.tests.push_back(test());
}

void Parser::constant(Program& program) {
  const TypeName of = type();
  do {
    Variable constant{.type = of, .name = name("the constant's name")};
    if (accept("=") || replaced("<-", "=", "before the value")) {
      constant.first.push_back(expression());
    }
    program.constants.push_back(std::move(constant));
  } while (accept(","));
  expect(";", "after the constant");
}

void Parser::type_declaration(Program& program) {
  TypeSource declared{.name = name("the type's name")};
  if (!replaced("==", "=", "after the type's name")) expect("=", "after the type's name");
  if (accept("{")) {
    do {
      declared.members.push_back(name("a value's name"));
    } while (accept(","));
    expect("}", "after the values");
  } else {
    declared.alias.push_back(type());
  }
  expect(";", "after the type");
  program.types.push_back(std::move(declared));
}

TypeName Parser::type() {
  const Depth depth{*this};
  const SourceSpan begin = peek().span;
  if (too_deep()) return {};
  if (at_proof()) return proof_type();
  if (at("[")) return statement_as_type();
  if (peek().kind == TokenKind::Integer || at("-")) {
    Expression range = binary(5);
    if (range.form != Form::Operator || range.text != "..") {
      fault("a type; a range is written 0..7");
      return {};
    }
    return {.name = {"..", range.span}, .bounds = std::move(range.operands), .span = since(begin)};
  }
  TypeName type{.name = name("a type")};
  if (accept("<")) {
    do {
      type.arguments.push_back(this->type());
    } while (accept(","));
    expect(">", "after the type's arguments");
  }
  type.span = since(begin);
  return type;
}

std::vector<Name> Parser::key() {
  std::vector<Name> fields;
  expect("(", "before the key's fields");
  do {
    if (at("ISSUER")) {
      fields.push_back({"ISSUER", take().span});
    } else {
      fields.push_back(name("a field of the record, or ISSUER"));
    }
  } while (accept(","));
  expect(")", "after the key's fields");
  return fields;
}

RecordSource Parser::record(bool is_volatile) {
  const SourceSpan begin = peek().span;
  RecordSource record{.name = name("the record's name"), .is_volatile = is_volatile};
  const SourceSpan opened = peek().span;
  expect("{", "after the record's name");
  for (std::size_t before = 0; !at("}") && at_ != before && !faulty_;) {
    before = at_;
    Parameter field{.type = type()};
    field.name = name("the field's name");
    expect(";", "after the field");
    recover();
    record.fields.push_back(std::move(field));
  }
  expect_end("}", "after the record's fields", opened);
  if (accept("KEY")) record.key = key();
  accept(";");
  record.span = since(begin);
  return record;
}

std::vector<Parameter> Parser::parameters() {
  std::vector<Parameter> list;
  if (!expect("(", "before the parameters")) return list;
  if (accept(")")) return list;
  do {
    Parameter parameter{.type = type()};
    parameter.name = name("the parameter's name");
    list.push_back(std::move(parameter));
  } while (accept(","));
  expect(")", "after the parameters");
  return list;
}

Definition Parser::definition() {
  Definition definition{.name = name("the definition's name")};
  if (at("(")) definition.parameters = parameters();
  if (!replaced("=", "==", "before the definition's body"))
    expect("==", "before the definition's body");
  definition.value = expression();
  expect(";", "after the definition");
  return definition;
}

PropertySource Parser::property(bool invariant) {
  PropertySource property{.name = name("the property's name")};
  if (!replaced("=", "==", "after the property's name")) expect("==", "after the property's name");
  if (!invariant && accept("SOMETIMES")) property.form = PropertyForm::Sometimes;
  property.parts.push_back(expression());
  if (!invariant && property.form != PropertyForm::Sometimes) {
    property.form = PropertyForm::LeadsTo;
    if (expect("LEADSTO", "between cause and consequence (or SOMETIMES before the whole)")) {
      property.parts.push_back(expression());
    }
  }
  if (invariant && at_hints()) {
    take();
    do {
      property.hints.push_back(name("the name of a lemma"));
    } while (accept(","));
  }
  expect(";", "after the property");
  return property;
}

AuditSource Parser::audit() {
  AuditSource audit{.name = name("the audit's name")};
  expect("==", "after the audit's name");
  expect("UNIQUE", "before the record that must be unique");
  audit.record = name("a record");
  expect("BY", "before the fields that identify a statement");
  audit.key = key();
  expect(";", "after the audit");
  return audit;
}

TestSource Parser::test() {
  TestSource test{.name = name("the test's name")};
  const SourceSpan opened = peek().span;
  expect("{", "after the test's name");
  while (!at("}") && peek().kind != TokenKind::End) {
    const std::size_t before = at_;
    test.lines.push_back(test_line());
    recover();
    if (at_ == before) break;
  }
  expect_end("}", "after the test", opened);
  return test;
}

TestLine Parser::test_line() {
  const SourceSpan begin = peek().span;
  TestLine line;
  if (!peek(1).is("=")) {
    capitalize({"INPUT", "TIMEOUT", "CRASH", "STOP", "BYZANTINE", "SYMMETRIC", "BOUND", "LOSS"});
  }
  if (at_any({"INPUT", "TIMEOUT"})) {
    line.word = take().text;
    line.name = name("the name of an input or a timer");
    expect("<=", "before the limit per principal");
    line.values.push_back(expression());
  } else if (at_any({"CRASH", "STOP", "BYZANTINE"})) {
    line.word = take().text;
    expect("<=", "before the limit");
    line.values.push_back(binary(4));
    if (line.word != "CRASH" && accept("IN")) line.values.push_back(expression());
  } else if (at_any({"SYMMETRIC", "BOUND"})) {
    line.word = take().text;
    line.values.push_back(expression());
  } else if (accept("LOSS")) {
    line.word = "LOSS";
  } else {
    line.word = "=";
    line.name =
        name("a constant, a type, INPUT, TIMEOUT, CRASH, STOP, BYZANTINE, SYMMETRIC or BOUND");
    if (at("<=")) {
      fault("'=' before the value",
            "to limit how often an input occurs, write INPUT " + line.name.text + " <= 1");
    }
    expect("=", "before the value");
    line.values.push_back(expression());
  }
  expect(";", "after the line");
  line.span = since(begin);
  return line;
}

RoleSource Parser::role() {
  const SourceSpan begin = take().span;
  RoleSource role{.name = name("the role's name")};
  expect(":", "before the set of the role's members");
  role.members = expression();
  if (accept("IMPLEMENTS")) {
    expect("OBJECT", "after IMPLEMENTS");
    role.implements_object = true;
  } else if (at_word("CALLS")) {
    take();
    expect("OBJECT", "after CALLS");
    role.calls_object = true;
  }
  const SourceSpan opened = peek().span;
  expect("{", "before the role's body");
  recover();
  while (!at("}") && peek().kind != TokenKind::End) {
    if (at_any({"ROLE", "INVARIANT", "PROPERTY", "TEST", "PROGRAM", "RECORD"})) break;
    const std::size_t before = at_;
    role_member(role);
    recover();
    if (at_ == before) take();
  }
  expect_end("}", "after the role '" + role.name.text + "'", opened);
  role.span = since(begin);
  return role;
}

void Parser::role_member(RoleSource& role) {
  if (at_procedure()) return role.procedures.push_back(procedure());
  capitalize(members);
  if (accept("DEFINE")) return role.definitions.push_back(definition());
  if (accept("VAR")) return role.variables.push_back(variable(false));
  if (accept("VOLATILE")) {
    expect("VAR", "after VOLATILE");
    return role.variables.push_back(variable(true));
  }
  if (accept("TIMER")) return timers(role);
  if (accept("FUNCTION")) {
    role.functions.push_back(signature(true));
    expect("EXTERNAL", "after the function (use DEFINE for a function without C++)");
    return static_cast<void>(expect(";", "after EXTERNAL"));
  }
  if (at_any({"INPUT", "OUTPUT"})) {
    const bool input = take().text == "INPUT";
    (input ? role.inputs : role.outputs).push_back(signature(false));
    return static_cast<void>(expect(";", "after the parameters"));
  }
  if (at_any({"TRANSITION", "WHEN", "ON"})) return role.transitions.push_back(transition());
  const bool is_variable = peek(1).kind == TokenKind::Name || peek(1).is("<");
  const bool is_procedure = in_capitals(peek().text) == "PROCEDURE";
  fault("a member of the role (VAR, TIMER, DEFINE, FUNCTION, INPUT, OUTPUT or TRANSITION)",
        is_procedure  ? "a procedure is declared as PROCEDURE name(Nat x) { ... }"
        : is_variable ? "a variable begins with VAR: VAR Nat x = 0;"
                      : "");
}

void Parser::timers(RoleSource& role) {
  do {
    Timer timer{.name = name("the timer's name")};
    if (accept("[")) {
      timer.key.push_back(type());
      expect("]", "after the type of the timer's key");
    }
    role.timers.push_back(std::move(timer));
  } while (accept(","));
  expect(";", "after the timer");
}

Procedure Parser::procedure() {
  const SourceSpan begin = take().span;
  Procedure procedure{.name = name("the procedure's name")};
  procedure.parameters = parameters();
  const SourceSpan opened = peek().span;
  if (accept("@@{")) {
    procedure.body = block(opened, "@@}");
  } else if (expect("{", "before the procedure's body")) {
    procedure.body = block(opened, "}");
  }
  procedure.span = since(begin);
  return procedure;
}

Variable Parser::variable(bool is_volatile) {
  Variable variable{.type = type()};
  variable.is_volatile = is_volatile;
  variable.name = name("the variable's name");
  const bool has_first = accept("=") || replaced(":=", "=", "before the initial value") ||
                         replaced("<-", "=", "before the initial value") ||
                         replaced("==", "=", "before the initial value");
  if (has_first) variable.first.push_back(expression());
  expect(";", "after the variable");
  return variable;
}

Signature Parser::signature(bool has_result) {
  Signature signature;
  if (has_result) signature.result = type();
  signature.name = name("a name");
  signature.parameters = parameters();
  return signature;
}

}  // namespace parley::mommie::syntax
