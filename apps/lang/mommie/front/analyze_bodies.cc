// SPDX-License-Identifier: Apache-2.0
//
// What a transition does.
#include <algorithm>

#include "apps/lang/mommie/front/analyzer.h"
#include "apps/lang/mommie/uses.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {

using syntax::Form;
using syntax::StatementForm;

namespace {

/// Whether the expression looks at that slot.
bool mentions(const Expr& expression, std::uint32_t slot) {
  bool found = false;
  for_each_expression(
      expression, [&](const Expr& part) { found |= part.op == Op::Local && part.index == slot; });
  return found;
}

}  // namespace

std::vector<Statement> Analyzer::block(const std::vector<syntax::Statement>& source, Scope& scope) {
  std::vector<Statement> result;
  const std::size_t visible = scope.locals.size();
  ++scope.blocks_depth;
  for (const syntax::Statement& one : source) statement(one, result, scope);
  --scope.blocks_depth;
  scope.locals.resize(visible);
  return result;
}

void Analyzer::statement(const syntax::Statement& source, std::vector<Statement>& out,
                         Scope& scope) {
  Statement result{.span = source.span};
  switch (source.form) {
    case StatementForm::Declare:
      let(source, result, scope);
      break;
    case StatementForm::Assign:
      return assign(source, out, scope);
    case StatementForm::Call:
      return call_procedure(source, out, scope);
    case StatementForm::Publish:
      publish(source, result, scope);
      break;
    case StatementForm::Output:
      output(source, result, scope);
      break;
    case StatementForm::Start:
    case StatementForm::Stop:
      return timer(source, out, scope);
    case StatementForm::If:
      result.kind = StatementKind::If;
      result.values.push_back(typed(source.values[0], scope, boolean(), "the condition"));
      result.body = block(source.body, scope);
      result.otherwise = block(source.otherwise, scope);
      break;
    case StatementForm::For:
      loop(source, result, scope);
      break;
    case StatementForm::Forget:
      forget(source, result, scope);
      break;
  }
  out.push_back(std::move(result));
}

Expr Analyzer::assigned_value(const syntax::Statement& source, const Type& wanted, Scope& scope) {
  const Tree& tree = source.values.front();
  if (tree.form != Form::Choose) return typed(tree, scope, wanted, "'" + source.name.text + "'");
  Expr choice{.op = Op::Choose, .type = wanted, .span = tree.span};
  choice.operands.push_back(
      typed(tree.binders.front().value.front(), scope, set_of(wanted), "the choice"));
  return choice;
}

void Analyzer::let(const syntax::Statement& source, Statement& result, Scope& scope) {
  result.kind = StatementKind::Let;
  const Type declared = type(source.type);
  result.values.push_back(assigned_value(source, declared, scope));
  const auto& variables = role_names_[scope.role].variables;
  if (const auto hidden = variables.find(source.name.text); hidden != variables.end()) {
    diagnostics_
        .error("M0169", source.name.span,
               "'" + source.name.text + "' is already a variable of the role")
        .relate(program_.roles[scope.role].variables[hidden->second.index].span, "declared here")
        .suggest("to assign to the variable, leave out the type: '" + source.name.text +
                 " <- ...'");
  }
  result.index = add_slot(scope, source.name, declared);
  scope.locals.back().is_assignable = true;
}

void Analyzer::publish(const syntax::Statement& source, Statement& result, Scope& scope) {
  result.kind = StatementKind::Publish;
  const syntax::Pattern& head = source.patterns.front();
  const bool mine = head.issuer_form == syntax::IssuerForm::One &&
                    head.issuers.form == Form::Word && head.issuers.text == "ME";
  if (!mine) {
    diagnostics_.error("M0162", head.issuers.span, "expected ME as the issuer")
        .suggest("a node can publish statements only in its own name");
  }
  if (head.verifier) result.verifiers = set_of_principals(*head.verifier, scope, "the verifiers");
  const bool noone =
      head.auditor && head.auditor->form == Form::Word && head.auditor->text == "NOONE";
  if (head.auditor && !noone) {
    result.auditors = set_of_principals(*head.auditor, scope, "the auditors");
  }
  const auto type = types_.find(head.type.text);
  if (type == types_.end() || type->second.type.kind != TypeKind::Record) {
    if (!head.type.text.empty()) {
      diagnostics_.error("M0152", head.type.span,
                         "expected a RECORD, found '" + head.type.text + "'");
    }
    return;
  }
  use(head.type.span, type->second.symbol);
  result.index = type->second.type.index;
  const Tree record{.form = Form::Call,
                    .span = source.span,
                    .text = head.type.text,
                    .name_span = head.type.span,
                    .operands = source.values};
  result.values.push_back(record_of(record, result.index, scope));
  if (source.patterns.size() < 2) return;

  const std::size_t visible = scope.locals.size();
  Pattern until = pattern(source.patterns[1], scope);
  scope.locals.resize(visible);
  result.patterns.push_back(std::move(until));
}

/// A node is told once by what its progress will be known, and looks for nothing else later.
void Analyzer::progress(std::uint32_t role) {
  const UsesOf uses_of{program_, role};
  const auto is_constant = [&](const Expr& expression) {
    const Uses uses = uses_of(expression);
    return uses.fixed() && uses.slots.empty();
  };
  std::set<SourceSpan> checked;  // Each call of a procedure has a copy of its statements.
  const auto check = [&](const Pattern& until) {
    if (!checked.insert(until.span).second) return;
    for (const Expr& constraint : until.constraints) {
      if (is_own(uses_of(constraint), until) || own_operand(constraint, until, uses_of)) continue;
      diagnostics_.error("M0163", constraint.span, "expected 'field == value' in UNTIL")
          .suggest("UNTIL looks up statements by exact field values, so it supports only '=='");
    }
    const bool fixed = is_constant(until.issuers) && (!until.merges() || is_constant(until.count));
    if (until.form == IssuerForm::Principal || fixed) return;
    diagnostics_.error("M0168", until.issuers.span, "expected constants for a quorum in UNTIL")
        .suggest("the quorum is fixed when the statement is published");
  };
  for (const Transition& transition : program_.roles[role].transitions) {
    for_each_statement(transition.body, [&](const Statement& statement) {
      if (statement.kind != StatementKind::Publish) return;
      for (const Pattern& until : statement.patterns) check(until);
    });
  }
}

void Analyzer::output(const syntax::Statement& source, Statement& result, Scope& scope) {
  result.kind = StatementKind::Output;
  const auto& table = role_names_[scope.role].outputs;
  const auto found = table.find(source.name.text);
  if (found == table.end()) {
    diagnostics_
        .error("M0164", source.name.span, "the role has no OUTPUT '" + source.name.text + "'")
        .suggest(nearest(source.name.text, table));
    return;
  }
  use(source.name.span, found->second.symbol);
  result.index = found->second.index;
  const Signature& signature = program_.roles[scope.role].outputs[result.index];
  if (signature.parameters.size() != source.values.size()) {
    diagnostics_
        .error("M0129", source.name.span,
               "expected " + counted(signature.parameters.size(), "value") + " for '" +
                   signature.name + "', found " + std::to_string(source.values.size()))
        .relate(signature.span, "declared here");
    return;
  }
  for (std::size_t i = 0; i < source.values.size(); ++i) {
    const Slot& parameter = signature.parameters[i];
    result.values.push_back(typed(source.values[i], scope, parameter.type, parameter.name));
  }
}

void Analyzer::loop(const syntax::Statement& source, Statement& result, Scope& scope) {
  result.kind = StatementKind::For;
  Expr from = expression(source.values.front(), scope);
  const bool iterable = from.type.kind == TypeKind::Set || from.type.kind == TypeKind::Seq;
  if (!iterable && from.type.kind != TypeKind::Unknown) {
    diagnostics_.error("M0166", from.span, "expected a set or a sequence, found " + text(from.type))
        .suggest(from.type.kind == TypeKind::Map ? "FOR k IN KEYS(map)" : "");
  }
  const std::size_t visible = scope.locals.size();
  result.index = add_slot(scope, source.name, iterable ? from.type.arguments.front() : Type{});
  result.values.push_back(std::move(from));
  result.body = block(source.body, scope);
  scope.locals.resize(visible);
}

/// A record is forgotten by its KEY: all of one prefix, below a number. What the key says is
/// put in its order, so that whoever runs it need not look for it.
void Analyzer::forget(const syntax::Statement& source, Statement& result, Scope& scope) {
  result.kind = StatementKind::Forget;
  const std::size_t visible = scope.locals.size();
  Pattern which = pattern(source.patterns.front(), scope);
  scope.locals.resize(visible);
  if (which.record == nowhere) return;
  const Record& record = program_.records[which.record];
  result.index = which.record;
  const auto refuse = [&](const SourceSpan& span, const std::string& why) {
    diagnostics_.error("M0167", span, why)
        .relate(record.span, "its KEY is declared here")
        .suggest("FORGET [p, ME, NOONE] " + record.name +
                 " {{ first fields of the KEY == values; last field < number; }};");
  };
  if (record.key.empty() || record.key.back() == nowhere ||
      !record.fields[record.key.back()].type.is_natural()) {
    return refuse(which.span, "'" + record.name + "' has no KEY that ends with a Nat");
  }
  if (which.proof != nowhere) return refuse(which.span, "expected a pattern without PROOF");
  if (which.merges()) return refuse(which.span, "expected one issuer, or any one of a set");
  for (std::size_t place = 0; place < record.key.size(); ++place) {
    const std::uint32_t field = record.key[place];
    if (field == nowhere) {
      if (place != 0) return refuse(which.span, "expected ISSUER as the first part of the KEY");
      continue;
    }
    const bool last = place + 1 == record.key.size();
    const auto found = std::find_if(
        which.constraints.begin(), which.constraints.end(), [&](const Expr& constraint) {
          const Op wanted = last ? Op::Less : Op::Equal;
          return constraint.op == wanted && plain_field(constraint.operands[0], which) == field &&
                 !mentions(constraint.operands[1], which.record_slot);
        });
    if (found == which.constraints.end()) {
      return refuse(which.span, "expected '" + record.fields[field].name +
                                    (last ? " < number'" : " == value'"));
    }
    result.values.push_back(found->operands[1]);
    which.constraints.erase(found);
  }
  if (!which.constraints.empty()) {
    return refuse(which.constraints.front().span,
                  "expected constraints only on the fields of the KEY");
  }
  result.patterns.push_back(std::move(which));
}

}  // namespace parley::mommie
