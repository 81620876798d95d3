// SPDX-License-Identifier: Apache-2.0
#include "apps/lang/properties/untimed_agent.h"

#include <algorithm>

namespace parley::properties {

UntimedAgent::UntimedAgent(std::shared_ptr<const InterpretedProtocol> protocol, EntityKind kind,
                           bool restores)
    : InterpretedAgent(std::move(protocol), kind), waiting_(delays_.size()), restores_(restores) {}

Value UntimedAgent::delayed(const Expr& expression, const Slots& slots) {
  Value now = evaluate(expression.operands[0], slots);
  std::map<Slots, Waiting>& all = waiting_[expression.index];
  if (!now.defined() || (now.is_set() && now.set().empty())) {
    all.erase(slots);
    return now;
  }
  Waiting& waiting = all[slots];
  if (now.is_set()) {
    waiting.visible =
        Value::set(waiting.visible.defined() ? waiting.visible.set() & now.set() : IntegerSet{});
  }
  waiting.now = std::move(now);
  return waiting.visible;
}

bool UntimedAgent::waits_to_offer_again() const {
  const auto is_empty = [](const auto& entry) { return entry.second.set().empty(); };
  return std::ranges::any_of(protocol().flows, [&](const Flow& flow) {
    if (!flow.erase) return false;
    const bool is_table = !protocol().properties[flow.property].indexes.empty();
    return !std::ranges::all_of(given_[flow.property], is_empty) ||
           (is_table && std::ranges::any_of(properties_[flow.property], is_empty));
  });
}

std::size_t UntimedAgent::timers() const {
  constexpr std::uint64_t members_max = 1'000;  // Keeps the sum from overflowing.
  std::size_t count = waits_to_offer_again() ? 1 : 0;
  for (const auto& all : waiting_) {
    for (const auto& [slots, waiting] : all) {
      if (waiting.now.is_set()) {
        count += std::min(members_max, (waiting.now.set() - waiting.visible.set()).size());
      } else if (waiting.now != waiting.visible) {
        ++count;
      }
    }
  }
  return count;
}

void UntimedAgent::expire(std::uint64_t timers, Application& application) {
  const auto next_expires = [&] { return (std::exchange(timers, timers >> 1) & 1) != 0; };
  const bool offers_again = waits_to_offer_again() && next_expires();
  for (auto& all : waiting_) {
    for (auto& [slots, waiting] : all) {
      if (!waiting.now.is_set()) {
        if (waiting.now != waiting.visible && next_expires()) waiting.visible = waiting.now;
        continue;
      }
      const IntegerSet hidden = waiting.now.set() - waiting.visible.set();
      for (const IntegerSet::Range& range : hidden.ranges()) {
        for (std::uint64_t i = 0; i <= range.last - range.first; ++i) {
          if (next_expires()) waiting.visible.set().insert(range.first + i);
        }
      }
    }
  }
  // The tick that reaches 0 is one at which offers are forgotten (is_time_to_forget).
  ticks_ = offers_again ? UINT64_MAX : 0;
  tick(application);
  ticks_ = 0;
}

void UntimedAgent::renumber(std::uint64_t round) {
  learnt_.round = round;
  changed_ = true;  // The encoding leaves this flag out, so it must not tell two states apart.
}

void UntimedAgent::announce(Writer& out) {
  std::vector<Entries> withheld(properties_.size());
  for (std::uint32_t i = 0; i < properties_.size() && !restores_; ++i) {
    const auto reads = [&](const Flow& flow) {
      return flow.kind == FlowKind::Parent && flow.property == i;
    };
    if (std::ranges::none_of(protocol().flows, reads)) withheld[i].swap(properties_[i]);
  }
  InterpretedAgent::announce(out);
  for (std::size_t i = 0; i < properties_.size(); ++i) properties_[i].merge(withheld[i]);
}

void UntimedAgent::encode(StateWriter& out) const {
  InterpretedAgent::encode(out);
  out.flag(caught_up_);
  for (std::size_t i = 0; i < waiting_.size(); ++i) {
    const Delay& delay = protocol().delays[i];
    out.varint(waiting_[i].size());
    for (const auto& [slots, waiting] : waiting_[i]) {
      for (std::size_t k = 0; k < slots.size(); ++k) write(out, delay.slots[k], slots[k], SIZE_MAX);
      write(out, delay.type, waiting.now, SIZE_MAX);
      out.flag(waiting.visible.defined());
      if (waiting.visible.defined()) write(out, delay.type, waiting.visible, SIZE_MAX);
    }
  }
}

}  // namespace parley::properties
