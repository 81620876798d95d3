// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/trends.h"

#include "apps/lang/properties/dataflow.h"

namespace parley::properties {
namespace {

constexpr Trend rising{.rises = true};
constexpr Trend anything{.rises = true, .falls = true};

/// Of `¬x`, or of what x is subtracted from.
Trend opposite(Trend trend) {
  return {.rises = trend.falls || trend.retires, .falls = trend.rises};
}

/// What B does to A ∖ B: what a growing B takes away stays away. What B itself retires is taken
/// as retired from A as well.
Trend taken_away(Trend trend) {
  return {.rises = trend.falls, .retires = trend.rises};
}

Trend loose(Trend trend) {
  return trend.is_constant() ? trend : anything;
}

class TrendReader {
 public:
  TrendReader(const PropertyTrend& property, const FlowTrend& flow, const Protocol& protocol)
      : property_(property), flow_(flow), protocol_(protocol) {}

  Trend of(const Expr& expr) const {
    switch (expr.op) {
      case Op::Property:
        return property_(expr.index) | indexes(expr);
      case Op::Flow:
        return flow_(protocol_.flows[expr.index]) | indexes(expr);
      case Op::Surrounding: {
        const auto which = static_cast<Surrounding>(expr.index);
        if (which == Surrounding::Self) return {};
        const bool is_set = which == Surrounding::Peers || which == Surrounding::Size;
        return is_set ? anything : rising;
      }
      case Op::Ask:
        return anything;
      case Op::Not:
        return opposite(operand(expr, 0));
      case Op::Equal:
      case Op::Set:
      case Op::Range:
      case Op::Divide:
      case Op::Second:
        return loose(all(expr));
      case Op::Less:
      case Op::AtMost:
      case Op::SubsetEq:
        return opposite(operand(expr, 0)) | operand(expr, 1);
      case Op::Minus:
        return operand(expr, 0) | opposite(operand(expr, 1));
      case Op::Without:
        return operand(expr, 0) | taken_away(operand(expr, 1));
      case Op::Above:
        return operand(expr, 0) | taken_away(operand(expr, 1));
      case Op::If:
        return loose(operand(expr, 0)) | operand(expr, 1) | operand(expr, 2);
      case Op::Defined:
        return all(expr).is_constant() ? Trend{} : rising;
      default:
        return all(expr);
    }
  }

 private:
  Trend operand(const Expr& expr, std::size_t number) const { return of(expr.operands.at(number)); }
  Trend all(const Expr& expr) const {
    Trend trend;
    for (const Expr& one : expr.operands) trend = trend | of(one);
    return trend;
  }
  /// X[i] is anything if i changes.
  Trend indexes(const Expr& expr) const { return loose(all(expr)); }

  const PropertyTrend& property_;
  const FlowTrend& flow_;
  const Protocol& protocol_;
};

/// What an update with such a value does to its target.
Trend effect(UpdateOp op, Trend value) {
  switch (direction_of(op)) {
    case Direction::Replaces:
      return value;
    case Direction::Increases:
      return rising;
    case Direction::Decreases:
      break;
  }
  const bool final = (op == UpdateOp::Without || op == UpdateOp::Remove) && !value.falls;
  return final ? Trend{.retires = true} : Trend{.falls = true};
}

}  // namespace

Trend trend_of(const Protocol& protocol, const Expr& expr, const PropertyTrend& property,
               const FlowTrend& flow) {
  return TrendReader{property, flow, protocol}.of(expr);
}

Trends infer_trends(const Protocol& protocol) {
  Trends trends(protocol.properties.size());
  const auto at = [&](std::uint32_t property, EntityKind kind) -> Trend& {
    return trends[property][static_cast<std::size_t>(kind)];
  };
  const FlowTrend flow = [&](const Flow& one) {
    const EntityKind other =
        one.kind == FlowKind::Parent ? EntityKind::Root : EntityKind::Component;
    // It rises when it first arrives, even if its source never moves.
    const Trend trend = rising | at(one.property, EntityKind::Inner) | at(one.property, other);
    // Without [mono] an older value may overtake a newer one.
    return one.mono == Mono::None ? anything | trend : trend;
  };
  bool changed = true;
  const auto grow = [&](std::uint32_t property, EntityKind kind, Trend trend) {
    Trend& known = at(property, kind);
    if ((known | trend) == known) return;
    known = known | trend;
    changed = true;
  };
  for_each_update(protocol, [&](const Binding&, const Action& action) {
    const bool replaces = direction_of(action.op) == Direction::Replaces;
    grow(action.index, EntityKind::Component, replaces ? anything : effect(action.op, {}));
  });
  while (changed) {  // Trends only grow, so this ends.
    changed = false;
    for (const Rule& rule : protocol.rules) {
      for (const EntityKind kind : each_kind) {
        if (!rule.kinds.has(kind)) continue;
        const PropertyTrend own = [&](std::uint32_t property) { return at(property, kind); };
        Trend trend = effect(rule.op, trend_of(protocol, rule.value, own, flow));
        if (rule.op == UpdateOp::Assign && rule.mono != Mono::None) trend.falls = false;
        if (rule.once) trend = rising;
        grow(rule.property, kind, trend);
      }
    }
  }
  return trends;
}

}  // namespace parley::properties
