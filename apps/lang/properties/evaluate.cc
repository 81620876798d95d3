// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/interpreted_agent.h"
#include "apps/lang/properties/operators.h"

namespace parley::properties {

Value InterpretedAgent::evaluate(const Expr& expression, const Slots& slots) {
  switch (expression.op) {
    case Op::Undefined:
      return {};
    case Op::Slot:
      return slots[expression.index];
    case Op::Surrounding:
      return surrounding(static_cast<Surrounding>(expression.index));
    case Op::Flow:
      return flow_value(expression, slots);
    case Op::Delay:
      return delayed(expression, slots);
    case Op::Defined:
      return Value::truth(evaluate(expression.operands[0], slots).defined());
    case Op::Property: {
      bool defined = true;
      const Entries& entries = properties_[expression.index];
      const auto found = entries.find(key_of(expression.operands, slots, defined));
      return !defined || found == entries.end() ? Value{} : found->second;
    }
    case Op::If: {
      const Value condition = evaluate(expression.operands[0], slots);
      if (!condition.defined()) return {};
      return evaluate(expression.operands[condition.truth() ? 1 : 2], slots);
    }
    default:
      return evaluate_operator(expression, slots);
  }
}

/// Whatever has no value where one of its operands has none.
Value InterpretedAgent::evaluate_operator(const Expr& expression, const Slots& slots) {
  std::vector<Value> operands;
  for (const Expr& operand : expression.operands) {
    operands.push_back(evaluate(operand, slots));
    if (!operands.back().defined()) return {};
  }
  if (expression.op == Op::Ask) {
    Bytes arguments;
    Writer out{arguments};
    for (std::size_t i = 0; i < operands.size(); ++i) {
      write(out, expression.operands[i].type, operands[i], SIZE_MAX);
    }
    return Value::truth(asked_->ask(static_cast<std::uint16_t>(expression.index), arguments));
  }
  return result_of(expression, operands);
}

Key InterpretedAgent::key_of(std::span<const Expr> indexes, const Slots& slots, bool& defined) {
  Key key;
  for (const Expr& index : indexes) {
    key.push_back(evaluate(index, slots));
    if (!key.back().defined()) defined = false;
  }
  return key;
}

Value InterpretedAgent::flow_value(const Expr& expression, const Slots& slots) {
  const Flow& flow = protocol().flows[expression.index];
  const Brought& brought = brought_[expression.index];
  const auto entry = [](const Entries& entries, const Key& key) {
    const auto found = entries.find(key);
    return found == entries.end() ? Value{} : found->second;
  };
  std::span<const Expr> operands{expression.operands};
  bool defined = true;
  if (flow.kind == FlowKind::Peer) {
    const Value peer = evaluate(operands[0], slots);
    const Key key = key_of(operands.subspan(1), slots, defined);
    if (!peer.defined() || !defined) return {};
    const auto member = brought.members.find(EntityId{static_cast<std::uint32_t>(peer.number())});
    return member == brought.members.end() ? Value{} : entry(member->second, key);
  }
  const Key key = key_of(operands, slots, defined);
  if (!defined) return {};
  if (flow.kind == FlowKind::Peers) {
    Value all;
    for (const auto& [member, entries] : brought.members) {
      if (member != self()) all = folded(flow.fold, all, entry(entries, key));
    }
    return all;
  }
  return flow.erase ? taken_value(expression.index, key, slots) : entry(brought.entries, key);
}

Value InterpretedAgent::surrounding(Surrounding which) const {
  switch (which) {
    case Surrounding::Epoch:
      return Value::number(surroundings_.epoch.value);
    case Surrounding::View:
      return Value::number(surroundings_.view);
    case Surrounding::Self:
      return Value::address(self());
    case Surrounding::Size:
      return Value::number(siblings_.size());
    case Surrounding::Now:
      return Value::number(ticks_);
    case Surrounding::Peers:
      return Value::set(peers());
  }
  return {};
}

Value InterpretedAgent::delayed(const Expr& expression, const Slots& slots) {
  const Value now = evaluate(expression.operands[0], slots);
  const Delay& delay = protocol().delays[expression.index];
  const std::uint64_t wait = ticks_of(delay.rounds, delay.time, surroundings_.period);
  return delays_[expression.index][slots]
      .see(now.defined() ? std::optional{now} : std::nullopt, ticks_, wait)
      .value_or(Value{});
}

Value InterpretedAgent::taken_value(std::uint32_t flow, const Key& key, const Slots& slots) {
  return Value::set(take_offered(offers_[flow], key, taker(), [&](IntegerSet& turn) {
    if (!taking_->takes) return;
    const Value able = evaluate(*taking_->takes, slots);
    turn &= able.defined() ? able.set() : IntegerSet{};
  }));
}

}  // namespace parley::properties
