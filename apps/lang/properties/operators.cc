// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/operators.h"

namespace parley::properties {
namespace {

/// Of two operands that are defined.
Value binary(const Expr& expression, const Value& left, const Value& right) {
  const bool is_address = expression.operands[0].type.kind == TypeKind::Address;
  switch (expression.op) {
    case Op::And:
      return Value::truth(left.truth() && right.truth());
    case Op::Or:
      return Value::truth(left.truth() || right.truth());
    case Op::Equal:
      return Value::truth(left == right);
    case Op::Less:
      return Value::truth(left < right);
    case Op::AtMost:
      return Value::truth(left <= right);
    case Op::In:
      return Value::truth(right.set().contains(left.number() + (is_address ? 1 : 0)));
    case Op::SubsetEq:
      return Value::truth(left.set().subset_of(right.set()));
    case Op::Union:
      return Value::set(left.set() | right.set());
    case Op::Intersect:
      return Value::set(left.set() & right.set());
    case Op::Without:
      return Value::set(left.set() - right.set());
    case Op::Plus:
      return folded(Fold::Plus, left, right);
    case Op::Times:
      return folded(Fold::Times, left, right);
    case Op::Minus:
      return Value::number(saturating_subtract(left.number(), right.number()));
    case Op::Divide:
      if (const auto quotient = divide(left.number(), right.number())) {
        return Value::number(*quotient);
      }
      return {};
    case Op::Range:
      return Value::set(IntegerSet::of(left.number(), right.number()));
    case Op::Pair:
      return Value::pair(left, right);
    case Op::Contiguous:
      return Value::number(left.set().contiguous_from(right.number()));
    case Op::Above:
      return Value::set(above(left.set(), right.number()));
    default:
      return {};
  }
}

Value unary(Op op, const Value& value) {
  switch (op) {
    case Op::Not:
      return Value::truth(!value.truth());
    case Op::Whole:
      return Value::truth(value.set().is_whole());
    case Op::Card:
      return Value::number(value.set().size());
    case Op::Below:
      return Value::set(IntegerSet::of(1, value.number()));
    case Op::First:
      return value.pair().first;
    case Op::Second:
      return value.pair().second;
    default:
      return {};
  }
}

Value literal(const Expr& expression) {
  switch (expression.op) {
    case Op::Number:
    case Op::Bool:
      return Value::number(expression.number);
    case Op::Text:
      return Value::text(expression.text);
    case Op::FullSet:
      return Value::set(IntegerSet::full());
    default:
      return {};
  }
}

Value set_of(const Expr& expression, std::span<const Value> members) {
  IntegerSet set;
  for (std::size_t i = 0; i < members.size(); ++i) {
    const bool is_address = expression.operands[i].type.kind == TypeKind::Address;
    if (members[i].is_set()) {
      set |= members[i].set();  // A Range.
    } else {
      set.insert(members[i].number() + (is_address ? 1 : 0));
    }
  }
  return Value::set(std::move(set));
}

/// What it is whatever the other operand is, as far as that has a value; nullopt: it depends.
std::optional<Value> decided_by(const Expr& expression, const std::optional<Value>& left,
                                const std::optional<Value>& right) {
  const auto is = [](const std::optional<Value>& operand, const Value& value) {
    return operand && *operand == value;
  };
  const Value none = Value::number(0);  // Or false.
  switch (expression.op) {
    case Op::And:
      if (is(left, none) || is(right, none)) return Value::truth(false);
      return std::nullopt;
    case Op::Less:  // Numbers have no sign.
      if (expression.operands[1].type.kind == TypeKind::Int && is(right, none)) {
        return Value::truth(false);
      }
      return std::nullopt;
    case Op::In:
      if (is(right, Value::set({}))) return Value::truth(false);
      return std::nullopt;
    case Op::Divide:
      if (is(right, none)) return Value{};
      return std::nullopt;
    default:
      return std::nullopt;
  }
}

}  // namespace

Value result_of(const Expr& expression, std::span<const Value> operands) {
  if (expression.op == Op::Set) return set_of(expression, operands);
  if (operands.empty()) return literal(expression);
  return operands.size() == 2 ? binary(expression, operands[0], operands[1])
                              : unary(expression.op, operands.front());
}

std::optional<Value> constant_value(const Expr& expression) {
  switch (expression.op) {
    case Op::Undefined:  // Also what was reported.
    case Op::Slot:
    case Op::Property:
    case Op::Flow:
    case Op::Surrounding:
    case Op::Ask:
    case Op::Delay:
      return std::nullopt;
    default:
      break;
  }
  std::vector<std::optional<Value>> known;
  for (const Expr& operand : expression.operands) known.push_back(constant_value(operand));
  if (expression.op == Op::Defined) {
    return known[0] ? std::optional{Value::truth(known[0]->defined())} : std::nullopt;
  }
  if (expression.op == Op::If) {
    if (!known[0]) return std::nullopt;
    return known[0]->defined() ? known[known[0]->truth() ? 1 : 2] : Value{};
  }
  std::vector<Value> operands;
  for (const std::optional<Value>& operand : known) {
    if (!operand) continue;
    if (!operand->defined()) return Value{};
    operands.push_back(*operand);
  }
  if (operands.size() == known.size()) return result_of(expression, operands);
  return known.size() == 2 ? decided_by(expression, known[0], known[1]) : std::nullopt;
}

}  // namespace parley::properties
