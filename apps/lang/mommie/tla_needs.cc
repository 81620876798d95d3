// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/tla_needs.h"

#include <algorithm>

#include "apps/lang/mommie/walk.h"

namespace parley::mommie {

void TlaNeeds::look_at(const Pattern& pattern, bool absence) {
  said[pattern.record] = true;
  if (absence) watched[pattern.record] = true;
  for_each_expression(pattern, [&](const Expr& part) { look_at(part); });
}

/// The expression alone, without its operands.
void TlaNeeds::look_at(const Expr& expression) {
  const bool by_node = expression.op == Op::Known || expression.op == Op::KnownSet;
  for (const Pattern& pattern : expression.patterns) {
    said[pattern.record] = true;
    if (by_node) watched[pattern.record] = true;
  }
}

void TlaNeeds::look_at(const Transition& transition) {
  begins |= transition.trigger == TriggerForm::Start || transition.trigger == TriggerForm::Recover;
  crashes |= transition.trigger == TriggerForm::Recover;
  for (const Pattern& clause : transition.clauses) {
    look_at(clause, clause.merges() && clause.names_issuers);
  }
  for (const Unless& unless : transition.unless) look_at(unless.pattern, true);
  for_each_expression(transition, [&](const Expr& part) { look_at(part); });
  for_each_statement(transition.body, [&](const Statement& statement) {
    if (statement.kind == StatementKind::Publish) said[statement.index] = true;
  });
}

TlaNeeds::TlaNeeds(const Program& program)
    : said(program.records.size()), watched(program.records.size()), lost(program.records.size()) {
  const auto look = [&](const Expr& whole) {
    for_each_expression(whole, [&](const Expr& part) { look_at(part); });
  };
  for (const Role& role : program.roles) {
    for (const Definition& definition : role.definitions) look(definition.value);
    for (const Transition& transition : role.transitions) look_at(transition);
    timers |= !role.timers.empty();
    events |= !role.inputs.empty() || !role.outputs.empty();
    crashes |= std::any_of(role.variables.begin(), role.variables.end(),
                           [](const Variable& variable) { return variable.is_volatile; });
  }
  for (const Definition& definition : program.definitions) look(definition.value);
  for (const Property& property : program.properties) {
    for (const Expr& part : property.parts) look(part);
  }
  for (const Audit& audit : program.audits) said[audit.record] = true;
  for (const Test& test : program.tests) {
    crashes |= test.crashes.has_value();
    lies |= test.byzantine.has_value();
    for (std::size_t record = 0; record < lost.size(); ++record) {
      if (test.crashes && program.records[record].is_volatile) lost[record] = true;
    }
  }
  known = std::find(watched.begin(), watched.end(), true) != watched.end();
}

}  // namespace parley::mommie
