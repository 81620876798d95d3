// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/forgotten_issuers.h"

#include <algorithm>

#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

/// Whether both name the same constant, or the same global definition without parameters.
bool name_one_constant(const Expr& left, const Expr& right) {
  return (left.op == Op::Constant || left.op == Op::Definition) && left.op == right.op &&
         left.index == right.index && left.role == nowhere && right.role == nowhere &&
         left.operands.empty();
}

/// A node keeps a record as long as any pattern has accepted an issuer that is not forgotten.
bool forgets_every_issuer(const Program& program, const Statement& forget) {
  bool covers = true;
  for (const Role& role : program.roles) {
    for_each_pattern(role, [&](const Pattern& pattern) {
      covers &= pattern.record != forget.index ||
                name_one_constant(pattern.issuers, forget.patterns.front().issuers);
    });
  }
  return covers;
}

}  // namespace

bool may_split_group(const Program& program, const Statement& forget, const Pattern& pattern) {
  if (pattern.record != forget.index || !pattern.merges() || pattern.any_fields.empty())
    return false;
  const std::vector<std::uint32_t>& key = program.records[forget.index].key;
  if (std::ranges::find_first_of(key, pattern.any_fields) != key.end()) return true;
  return key.front() == nowhere && !forgets_every_issuer(program, forget);
}

bool may_count_forgotten_issuers(const Program& program, const Pattern& pattern) {
  bool found = false;
  for (const Role& role : program.roles) {
    for (const Transition& transition : role.transitions) {
      for_each_statement(transition.body, [&](const Statement& one) {
        found |= one.kind == StatementKind::Forget && may_split_group(program, one, pattern);
      });
    }
  }
  return found;
}

}  // namespace parley::mommie
