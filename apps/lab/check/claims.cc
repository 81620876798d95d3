// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/claims.h"

#include <algorithm>

#include "apps/lang/ado/model/model.h"
#include "apps/lang/mommie/undefined.h"
#include "apps/lang/mommie/walk.h"

namespace parley::mommie::check {
namespace {

/// More claims than this are no help: they are looked at one by one.
constexpr std::size_t parts_max = 4'096;

template <class Visit>
void for_each_property(const Instance& instance, Visit&& visit) {
  for (const Definition& definition : instance.program->definitions) {
    for_each_expression(definition.value, visit);
  }
  for (const Property& property : instance.properties) {
    for (const Expr& part : property.parts) for_each_expression(part, visit);
  }
  for (const Expr& bound : instance.test->bounds) for_each_expression(bound, visit);
  if (instance.application != nullptr) {
    for_each_expression(instance.application->ends.parts.front(), visit);
  }
}

}  // namespace

std::vector<bool> columns_in_properties(const Instance& instance, const Columns& columns) {
  std::vector<bool> visible(columns.count);
  for_each_property(instance, [&](const Expr& expression) {
    switch (expression.op) {
      case Op::VariableOf:
        visible[columns.roles[expression.role].variables + expression.index] = true;
        break;
      case Op::DefinitionOf: {
        const std::uint32_t first = columns.roles[expression.role].variables;
        const std::size_t count = instance.program->roles[expression.role].variables.size();
        std::fill_n(visible.begin() + first, count, true);
        for (const Definition& one : instance.program->roles[expression.role].definitions) {
          for_each_expression(one.value, [&](const Expr& part) {
            for (const Pattern& pattern : part.patterns) {
              visible[columns.published + pattern.record] = true;
            }
          });
        }
        break;
      }
      case Op::Happened: {
        const Columns::OfRole& role = columns.roles[expression.role];
        visible[(expression.is_output ? role.made : role.taken) + expression.index] = true;
        break;
      }
      case Op::Faulty:
        visible[columns.faulty] = true;
        break;
      default:
        break;
    }
    for (const Pattern& pattern : expression.patterns) {
      visible[columns.published + pattern.record] = true;
    }
  });
  // What a Byzantine member has published follows from these two columns, and from the
  // statements of correct members if it can contain proofs or digests.
  for (std::uint32_t record = 0; record < instance.program->records.size(); ++record) {
    if (instance.may_lie.empty() || !visible[columns.published + record]) continue;
    visible[columns.faulty] = visible[columns.revealed] = true;
    if (!instance.is_forged(record)) continue;
    std::fill_n(visible.begin() + columns.published, instance.program->records.size(), true);
  }
  return visible;
}

ClaimTable::ClaimTable(const Instance& instance, MemberStates& states, const VisibleCells& visible)
    : instance_(instance),
      states_(states),
      visible_(visible),
      view_(instance, states),
      next_view_(instance, states),
      evaluator_(*instance.program, instance.constants, &view_) {
  view_.precede(next_view_);
}

std::vector<Claim> ClaimTable::parts_of(const Expr& expression, const Frame& frame, bool all,
                                        std::vector<Value> slots) {
  std::vector<Claim> parts;
  slots.resize(frame.size());
  view_.look_at(failures_);
  evaluator_.take_undefined();
  take_apart(expression, frame, all, slots, parts);
  // If a quantifier's set has no value, evaluating the whole expression reports that.
  if (!evaluator_.take_undefined() && parts.size() <= parts_max) return parts;
  return {Claim{expression, frame, std::move(slots), memo_.ask()}};
}

std::vector<Claim> ClaimTable::independent_parts_of(const Expr& expression, const Frame& frame,
                                                    bool all) {
  if (!may_be_undefined(*instance_.program, expression)) return parts_of(expression, frame, all);
  return {whole(expression, frame)};
}

void ClaimTable::take_apart(const Expr& expression, const Frame& frame, bool all,
                            std::vector<Value>& slots, std::vector<Claim>& parts) {
  if (parts.size() > parts_max) return;
  if (expression.op == (all ? Op::And : Op::Or)) {
    for (const Expr& operand : expression.operands) take_apart(operand, frame, all, slots, parts);
  } else if (expression.op == (all ? Op::ForAll : Op::Exists) &&
             std::all_of(expression.binders.begin(), expression.binders.end(),
                         [&](const Binding& one) { return is_fixed(one.value.front()); })) {
    for_each_value(expression, 0, frame, all, slots, parts);
  } else {
    parts.push_back(Claim{expression, frame, slots, memo_.ask()});
  }
}

void ClaimTable::for_each_value(const Expr& quantified, std::size_t binder, const Frame& frame,
                                bool all, std::vector<Value>& slots, std::vector<Claim>& parts) {
  if (binder == quantified.binders.size()) {
    return take_apart(quantified.operands.front(), frame, all, slots, parts);
  }
  const Binding& binding = quantified.binders[binder];
  evaluator_.slots() = slots;
  const Value set = evaluator_.evaluate(binding.value.front());
  for (const Value& value : set.list()) {
    if (parts.size() > parts_max) return;
    slots[binding.slot] = value;
    for_each_value(quantified, binder + 1, frame, all, slots, parts);
  }
}

bool ClaimTable::looks(const Expr& part) const {
  switch (part.op) {
    case Op::VariableOf:
    case Op::DefinitionOf:
    case Op::Known:
    case Op::KnownSet:
    case Op::Published:
    case Op::PublishedSet:
    case Op::Happened:
      return true;
    case Op::Definition: {
      if (part.role != nowhere) return true;
      bool found = false;
      for_each_expression(instance_.program->definitions[part.index].value, [&](const Expr& inner) {
        found |= looks(inner) || (inner.op == Op::Faulty && failures_ == nullptr);
      });
      return found;
    }
    default:
      return false;
  }
}

bool ClaimTable::is_fixed(const Expr& expression) const {
  bool fixed = never_changes(expression);
  if (failures_ != nullptr) return fixed;
  for_each_expression(expression, [&](const Expr& part) { fixed &= part.op != Op::Faulty; });
  return fixed;
}

bool ClaimTable::never_changes(const Expr& expression) const {
  bool never = true;
  for_each_expression(expression, [&](const Expr& part) { never &= !looks(part); });
  return never;
}

bool ClaimTable::never_changes(const Pattern& pattern) const {
  bool never = true;
  for_each_expression(pattern, [&](const Expr& part) { never &= !looks(part); });
  return never;
}

Truth ClaimTable::evaluate(Claim& claim, StateRow state, StateRow next) {
  next_view_.look_at(next);
  view_.look_at(state);
  evaluator_.enter(*claim.frame_);
  evaluator_.slots() = claim.slots_;
  evaluator_.take_undefined();
  const bool holds = evaluator_.holds(*claim.expression_);
  const Truth truth = evaluator_.take_undefined() ? Truth::Undefined
                      : holds                     ? Truth::Yes
                                                  : Truth::No;
  for (const CellRead& read : view_.reads()) {
    const std::uint64_t bit =
        visible_.bit(read.cell.member % instance_.members_count(), read.cell.column);
    PARLEY_ASSERT(bit != 0);
    claim.cells_ |= bit;
    if (read.cell.column == states_.columns.faulty) continue;
    claim.members_ |= std::uint64_t{1} << (read.cell.member % instance_.members_count() % 64);
  }
  memo_.learn(claim.question_, view_.reads(), static_cast<std::uint32_t>(truth));
  return truth;
}

}  // namespace parley::mommie::check
