// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/mommie/uses.h"

#include <algorithm>

#include "apps/lang/mommie/execute.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie {
namespace {

Uses without(Uses uses, const std::set<std::uint32_t>& bound) {
  std::erase_if(uses.slots, [&](std::uint32_t slot) { return bound.contains(slot); });
  return uses;
}

}  // namespace

Uses& Uses::operator|=(const Uses& other) {
  slots.insert(other.slots.begin(), other.slots.end());
  variables |= other.variables;
  known.insert(other.known.begin(), other.known.end());
  return *this;
}

UsesOf::UsesOf(const Program& program, std::uint32_t role) {
  // A definition uses those above it only, so each is looked at once.
  for (const Definition& definition : program.roles[role].definitions) {
    Uses uses = (*this)(definition.value);
    uses.slots.clear();  // Its parameters: the call's operands count instead.
    definitions_.push_back(std::move(uses));
  }
}

void UsesOf::add(const Expr& expression, Uses& uses, std::set<std::uint32_t>& bound) const {
  switch (expression.op) {
    case Op::Local:
      uses.slots.insert(expression.index);
      break;
    case Op::Variable:
      uses.variables |= variable_bit(expression.index);
      break;
    case Op::Definition:
      if (expression.role != nowhere) uses |= definitions_[expression.index];
      break;
    default:
      break;
  }
  for (const Binding& binding : expression.binders) bound.insert(binding.slot);
  for (const Pattern& pattern : expression.patterns) {
    uses.known.insert(pattern.number);
    bound.insert({pattern.issuers_slot, pattern.record_slot});
  }
}

Uses UsesOf::operator()(const Expr& expression) const {
  Uses uses;
  std::set<std::uint32_t> bound;  // No slot has two uses in a frame.
  for_each_expression(expression, [&](const Expr& part) { add(part, uses, bound); });
  return without(std::move(uses), bound);
}

Uses UsesOf::operator()(const Pattern& pattern) const {
  Uses uses;
  std::set<std::uint32_t> bound{pattern.issuers_slot, pattern.record_slot};
  for_each_expression(pattern, [&](const Expr& part) { add(part, uses, bound); });
  return without(std::move(uses), bound);
}

bool is_own(const Uses& uses, const Pattern& pattern) {
  return uses.fixed() && std::all_of(uses.slots.begin(), uses.slots.end(), [&](std::uint32_t slot) {
           return slot == pattern.record_slot ||
                  (slot == pattern.issuers_slot && !pattern.merges());
         });
}

std::optional<std::size_t> own_operand(const Expr& condition, const Pattern& pattern,
                                       const UsesOf& uses_of) {
  if (condition.op != Op::Equal) return std::nullopt;
  for (const std::size_t own : {std::size_t{0}, std::size_t{1}}) {
    const Uses uses = uses_of(condition.operands[own]);
    const std::set<std::uint32_t> others = uses_of(condition.operands[1 - own]).slots;
    if (!uses.slots.empty() && is_own(uses, pattern) && !others.contains(pattern.record_slot) &&
        !others.contains(pattern.issuers_slot)) {
      return own;
    }
  }
  return std::nullopt;
}

}  // namespace parley::mommie
