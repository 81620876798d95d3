// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/tla/tla_needs.h"

#include <algorithm>

#include "apps/lang/mommie/walk.h"

namespace parley::mommie {

void TlaNeeds::look_at(const Transition& transition) {
  begins |= transition.trigger == TriggerForm::Start || transition.trigger == TriggerForm::Recover;
  crashes |= transition.trigger == TriggerForm::Recover;
  for_each_statement(transition.body, [&](const Statement& statement) {
    if (statement.kind == StatementKind::Publish)
      said[statement.index] = published[statement.index] = true;
  });
}

TlaNeeds::TlaNeeds(const Program& program)
    : shape(program),
      published(program.records.size()),
      said(shape.awaited),
      lost(program.records.size()) {
  const auto look = [&](const Expr& whole) {
    for_each_expression(whole, [&](const Expr& part) {
      for (const Pattern& pattern : part.patterns) said[pattern.record] = true;
    });
  };
  for (const Role& role : program.roles) {
    for (const Transition& transition : role.transitions) look_at(transition);
    timers |= !role.timers.empty();
    for (const std::optional<Type>& key : role.timer_keys) timer_keys |= key.has_value();
    events |= !role.inputs.empty() || !role.outputs.empty();
    crashes |= std::any_of(role.variables.begin(), role.variables.end(),
                           [](const Variable& variable) { return variable.is_volatile; });
  }
  for (const Definition& definition : program.definitions) look(definition.value);
  for (const Property& property : program.properties) {
    for (const Expr& part : property.parts) look(part);
  }
  for (const Audit& audit : program.audits) said[audit.record] = true;
  for (const ProofType& proof : program.proofs) said[proof.record] = true;
  for (std::uint32_t record = 0; record < said.size(); ++record) {
    carries |= shape.is_carried(record);
    auditors |= shape.is_audited(record);
  }
  for (const Test& test : program.tests) {
    crashes |= test.crashes.has_value();
    lies |= test.byzantine.has_value();
    stops |= test.stops.has_value();
    for (const Expr& bound : test.bounds) look(bound);
    for (std::size_t record = 0; record < lost.size(); ++record) {
      if (test.crashes && program.records[record].is_volatile) lost[record] = true;
    }
  }
  known = std::ranges::find(shape.watched, true) != shape.watched.end();
  forgets = std::ranges::find(shape.forgotten, true) != shape.forgotten.end();
}

}  // namespace parley::mommie
