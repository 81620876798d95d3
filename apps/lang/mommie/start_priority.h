// SPDX-License-Identifier: Apache-2.0
//
// Decides whether an enabled ON START or ON RECOVER blocks all other steps of its member in the
// model. That is exact only if the model and a running node agree on when it is enabled. The model
// checker and the TLA+ export both use this rule.
#pragma once

#include <algorithm>

#include "apps/lang/mommie/model_shape.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {

/// Whether a running node may know other statements than the model does, when it examines this
/// ON START or ON RECOVER.
inline bool depends_on_delivery(const Program& program, const ModelShape& shape,
                                const Transition& transition) {
  // The model enables such a clause once its statement is published, and not when it is received.
  bool depends = std::ranges::any_of(
      transition.clauses, [&](const Pattern& clause) { return !shape.watched[clause.record]; });
  if (transition.trigger != TriggerForm::Recover) return depends;
  // A node recovers the VOLATILE statements that a durable transition used. The model delivers
  // them again instead.
  const auto look = [&](const Pattern& pattern) {
    depends = depends || program.records[pattern.record].is_volatile;
  };
  std::ranges::for_each(transition.clauses, look);
  for (const Unless& unless : transition.unless) look(unless.pattern);
  const auto look_inside = [&](const auto& self, const Expr& part) -> void {
    std::ranges::for_each(part.patterns, look);
    if (part.op != Op::Definition || part.role == nowhere) return;
    for_each_expression(program.roles[part.role].definitions[part.index].value,
                        [&](const Expr& inner) { self(self, inner); });
  };
  for_each_expression(transition, [&](const Expr& part) { look_inside(look_inside, part); });
  return depends;
}

/// A node fires the transitions with one trigger in source order, so either all of a role's have
/// priority or none has.
inline bool has_start_priority(const Program& program, const ModelShape& shape, const Role& role,
                               const Transition& transition) {
  const TriggerForm form = transition.trigger;
  if (form != TriggerForm::Start && form != TriggerForm::Recover) return false;
  return std::ranges::none_of(role.transitions, [&](const Transition& other) {
    return other.trigger == form && depends_on_delivery(program, shape, other);
  });
}

}  // namespace parley::mommie
