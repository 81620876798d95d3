// SPDX-License-Identifier: Apache-2.0
//
// The memory quota. A command is charged what it adds to State::memory_used. Far from the quota
// a command runs as it is. Near it, the command runs under a Savepoint,
// and is rolled back if it leaves the state both larger than before and over the quota, by more
// than eviction can free afterwards (eviction.h).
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

/// The running command's quota plus a reserve for workers. Taking a job can add data, such as a
/// pending entry or a lock, so without the reserve a full queue could not be drained.
std::uint64_t quota_with_reserve(const State& state);
/// What the state may take while a command runs that found `used` bytes.
std::uint64_t ceiling_of(const State& state, std::uint64_t used);
/// Whether the state may stay as a command has left it that found `used` bytes.
bool keeps_quota(const State& state, std::uint64_t used, Reserve reserve);

CommandReply out_of_memory();

}  // namespace parley::kv
