// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/dataflow.h"

#include "apps/lang/properties/trends.h"

namespace parley::properties {
namespace {

/// Whose values a flow takes, of all who may be there.
Kinds sources_of(const Flow& flow) {
  switch (flow.kind) {
    case FlowKind::Children:
      return with_parent;
    case FlowKind::Parent:
      return with_members;
    case FlowKind::Group:
    case FlowKind::Peer:
    case FlowKind::Peers:
      break;
  }
  return flow.readers;
}

void find_kinds(Protocol& protocol) {
  const auto mark = [&](std::uint32_t property, Kinds kinds) {
    Kinds& known = protocol.properties[property].kinds;
    known = known | kinds;
  };
  const auto reads = [&](const Expr& expr, Kinds kinds) {
    for_each_expr(expr, [&](const Expr& one) {
      if (one.op == Op::Property) mark(one.index, kinds);
    });
  };
  const auto act = [&](const auto& self, const std::vector<Action>& actions) -> void {
    for (const Action& action : actions) {
      if (action.kind == ActionKind::Update) mark(action.index, component_only);
      for (const Expr& value : action.values) reads(value, component_only);
      for (const Expr& index : action.indexes) reads(index, component_only);
      self(self, action.body);
      self(self, action.otherwise);
    }
  };
  for (const Flow& flow : protocol.flows) mark(flow.property, sources_of(flow));
  for (const Condition& condition : protocol.conditions) reads(condition.value, condition.kinds);
  for (const Binding& binding : protocol.bindings) {
    const bool is_update =
        binding.trigger != TriggerKind::Initialization && binding.trigger != TriggerKind::Callback;
    if (is_update) mark(binding.index, component_only);
    act(act, binding.body);
  }
  for (const Rule& rule : protocol.rules) {
    mark(rule.property, rule.kinds);
    reads(rule.value, rule.kinds);
    for (const Expr& index : rule.indexes) reads(index, rule.kinds);
  }
}

/// Parts of an intersection that need no other entity: `Cached` in `Cached ∩ peer(x).Missing`.
void own_parts(const Expr& expr, std::vector<const Expr*>& found) {
  if (expr.op == Op::Intersect) {
    for (const Expr& operand : expr.operands) own_parts(operand, found);
    return;
  }
  bool is_own = true;
  for_each_expr(expr, [&](const Expr& one) {
    is_own = is_own && one.op != Op::Flow && one.op != Op::Slot && one.op != Op::Delay;
  });
  if (is_own) found.push_back(&expr);
}

/// What a parent gives to do is taken by who can do it: who could have found it out itself.
/// Without this a member that does not hold a message would swallow the order to forward it.
void find_takers(Protocol& protocol) {
  for (Rule& taking : protocol.rules) {
    bool takes = false;
    for_each_expr(taking.value, [&](const Expr& one) {
      takes = takes || (one.op == Op::Flow && protocol.flows[one.index].erase);
    });
    if (!takes) continue;
    for (const Rule& rule : protocol.rules) {
      const bool is_other = rule.property == taking.property && rule.op == UpdateOp::Assign &&
                            (rule.kinds & taking.kinds).bits != 0;
      std::vector<const Expr*> parts;
      if (is_other && rule.value.op == Op::Intersect) own_parts(rule.value, parts);
      for (const Expr* part : parts) {
        Expr all = *part;
        if (taking.takes) {
          all = {.op = Op::Intersect, .type = part->type, .span = part->span};
          all.operands = {std::move(*taking.takes), *part};
        }
        taking.takes = std::move(all);
      }
    }
  }
}

/// Effect: delays know the types of what they remember, which are certain only now.
void type_delays(Protocol& protocol) {
  const auto look = [&](const Expr& whole, const Frame& frame) {
    for_each_expr(whole, [&](const Expr& one) {
      if (one.op != Op::Delay) return;
      Delay& delay = protocol.delays[one.index];
      delay.type = one.type;
      for (const Slot& slot : frame) delay.slots.push_back(slot.type);
    });
  };
  for (const Condition& condition : protocol.conditions) look(condition.value, {});
  for (const Rule& rule : protocol.rules) {
    look(rule.value, rule.frame);
    for (const Expr& index : rule.indexes) look(index, rule.frame);
  }
}

/// Whether one of its values can be less than another.
bool has_order(const Type& type) {
  return type.kind != TypeKind::Address && type.kind != TypeKind::String;
}

/// A value that may go back, or that has no order, is compared by its version alone.
void settle_mono(Protocol& protocol) {
  const Trends trends = infer_trends(protocol);
  const auto only_rises = [&](std::uint32_t property, Kinds kinds) {
    return std::all_of(std::begin(each_kind), std::end(each_kind), [&](EntityKind kind) {
      return !kinds.has(kind) || trends[property][static_cast<std::size_t>(kind)].only_rises();
    });
  };
  const auto compare_versions = [&](std::uint32_t property, Mono& mono) {
    if (mono != Mono::None && !has_order(protocol.properties[property].type)) mono = Mono::Fresh;
  };
  for (Rule& rule : protocol.rules) {
    if (rule.mono == Mono::Up && !only_rises(rule.property, rule.kinds)) rule.mono = Mono::Fresh;
    compare_versions(rule.property, rule.mono);
  }
  for (Flow& flow : protocol.flows) {
    compare_versions(flow.property, flow.mono);
    // Members that leave only raise these; the others fall with them.
    const bool survives =
        flow.fold == Fold::Intersect || flow.fold == Fold::Min || flow.fold == Fold::And;
    if (flow.mono == Mono::Up && !(survives && only_rises(flow.property, with_parent))) {
      flow.mono = Mono::Fresh;
    }
  }
}

}  // namespace

Direction direction_of(UpdateOp op) {
  switch (op) {
    case UpdateOp::Assign:
      return Direction::Replaces;
    case UpdateOp::Insert:
    case UpdateOp::Union:
    case UpdateOp::Plus:
    case UpdateOp::Times:
    case UpdateOp::Max:
    case UpdateOp::Or:
      return Direction::Increases;
    case UpdateOp::Remove:
    case UpdateOp::Intersect:
    case UpdateOp::Without:
    case UpdateOp::Minus:
    case UpdateOp::Min:
    case UpdateOp::And:
      break;
  }
  return Direction::Decreases;
}

void check_dataflow(Protocol& protocol, Findings& findings) {
  find_kinds(protocol);
  check_writers(protocol, findings);
  find_takers(protocol);
  type_delays(protocol);
  settle_mono(protocol);
  order_rules(protocol, findings);
  for (Property& property : protocol.properties) {
    if (property.first || !property.indexes.empty() || !is_set(property.type)) continue;
    property.first = Expr{.op = Op::Set, .type = property.type, .span = property.span};
  }
}

bool reads_now(const Protocol& protocol) {
  bool found = false;
  const auto look = [&](const Expr& one) {
    found |= one.op == Op::Surrounding && one.index == static_cast<std::uint32_t>(Surrounding::Now);
  };
  for (const Rule& rule : protocol.rules) for_each_expr(rule.value, look);
  for (const Condition& condition : protocol.conditions) for_each_expr(condition.value, look);
  return found;
}

}  // namespace parley::properties
