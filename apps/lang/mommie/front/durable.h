// SPDX-License-Identifier: Apache-2.0
//
// The rule behind Transition::durable, for the analyzer and for tools that change a program.
#pragma once

#include "apps/lang/mommie/walk.h"

namespace parley::mommie {

inline bool is_durable(const Program& program, const Role& role, const Transition& transition) {
  bool durable = false;
  for_each_statement(transition.body, [&](const Statement& statement) {
    // A statement with an error may have no variable or record.
    durable |= statement.kind == StatementKind::Assign && statement.index < role.variables.size() &&
               !role.variables[statement.index].is_volatile;
    durable |= statement.kind == StatementKind::Publish &&
               statement.index < program.records.size() &&
               !program.records[statement.index].is_volatile;
    for_each_expression(statement, [&](const Expr& part) { durable |= part.op == Op::External; });
  });
  return durable;
}

}  // namespace parley::mommie
