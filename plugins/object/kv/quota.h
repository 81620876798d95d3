// SPDX-License-Identifier: Apache-2.0
//
// The memory quota. A command is charged what it adds to State::memory_used. Far from the quota
// a command runs as it is. Near it, the command runs with a copy of the state kept aside (O(1)),
// and is rolled back if it leaves the state both larger than before and over the quota.
#pragma once

#include <functional>

#include "plugins/object/kv/commands.h"

namespace parley::kv {

/// Runs a command that writes, or a whole transaction, so that it is applied entirely or refused
/// with the error OOM. `growth_max` bounds what it can add.
CommandReply run_within_quota(Call& call, std::uint64_t growth_max,
                              const std::function<CommandReply()>& run);

/// Stands for the growth of a command that amplifies.
inline constexpr std::uint64_t growth_unbounded = std::uint64_t{1} << 62;

/// An upper bound of what one command, which nests no others, can add to the memory used.
std::uint64_t growth_max_of(const State& state, const CommandSpec& spec, Words words);

CommandReply out_of_memory();

}  // namespace parley::kv
