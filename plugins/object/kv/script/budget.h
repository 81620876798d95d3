// SPDX-License-Identifier: Apache-2.0
//
// What a script may use. The leader serves nobody while a script runs, so it has budgets.
// Only the leader applies them. From cluster version 5 on they are settings (settings.h), and
// `steps_max` and `time_max` are those of version 4.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "core/api/preparing_object.h"

namespace parley::kv::script {

/// A step is one instruction of Lua's virtual machine, or library work of about that cost.
inline constexpr std::uint64_t steps_max = 50'000'000;
inline constexpr std::size_t bytes_per_step = 16;
inline constexpr std::uint64_t steps_per_command = 150;
inline constexpr std::size_t memory_max = std::size_t{256} << 20;
/// For the writes and the reply, which the leader appends in one step. A leader that takes too long
/// to replicate them steps down.
inline constexpr std::size_t effects_max = std::size_t{33} << 20;
/// Some instructions and commands take time in proportion to their operands, which steps miss.
inline constexpr Duration time_max = 1s;

/// These two budgets are lower under a small memory quota, which stands for a small node.
constexpr std::size_t memory_budget(std::uint64_t quota) {
  return std::clamp<std::uint64_t>(quota, std::size_t{16} << 20, memory_max);
}
constexpr std::size_t effects_budget(std::uint64_t quota) {
  return std::clamp<std::uint64_t>(quota / 4, std::size_t{4} << 20, effects_max);
}

enum class Excess : std::uint8_t { None, Steps, Memory, Time, Quota, Effects, Command, Partition };

/// What one script has used, or all scripts of one transaction.
struct Budget {
  ProcessorClock clock = nullptr;  ///< Null: time is not limited.
  Duration started{};
  std::size_t memory = memory_max;
  std::uint64_t steps_allowed = steps_max;
  Duration time_allowed = time_max;
  std::uint64_t steps = 0;
  /// Counted apart from `steps`, because it depends on what the interpreter ran before.
  std::uint64_t allocation_steps = 0;
  Excess excess = Excess::None;

  static Budget starting_now(ProcessorClock clock) {
    return {.clock = clock, .started = clock == nullptr ? Duration{} : clock()};
  }
  Duration elapsed() const { return clock == nullptr ? Duration{} : clock() - started; }
  /// The first excess is the one that is reported.
  void exceed(Excess what) {
    if (excess == Excess::None) excess = what;
  }
  bool is_exceeded() const { return excess != Excess::None; }
};

}  // namespace parley::kv::script
