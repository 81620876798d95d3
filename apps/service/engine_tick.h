// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>

#include "core/kernel/node.h"
#include "core/objects/engine.h"

namespace parley {

/// Whether `fired` is the tick of an object's engine, and its step set that timer again.
inline bool repeats_engine_tick(const TimerKey& fired, const NodeOutput& output) {
  return fired.owner == TimerKey::Owner::Machine && fired.timer == timer_engine_tick.value &&
         std::ranges::any_of(output.timers, [&](const NodeOutput::TimerChange& change) {
           return change.key == fired && change.set && change.min == ObjectEngine::tick;
         });
}

/// The engine counts a call's timeout in ticks, so late wake-ups must not add up. Ticks that were
/// missed entirely are dropped, or a stall would end calls whose answers are still unread.
constexpr Duration time_to_next_engine_tick(Duration lateness) {
  return ObjectEngine::tick - lateness % ObjectEngine::tick;
}

}  // namespace parley
