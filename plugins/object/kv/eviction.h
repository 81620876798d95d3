// SPDX-License-Identifier: Apache-2.0
//
// Eviction from the cache databases, as every replica applies it. A command or transaction may
// exceed the quota by what could be evicted, and the store evicts when it has ended. No key
// therefore vanishes within a transaction or a script, and a refused command evicts nothing.
//
// This choice depends only on the replicated state, so it cannot know about reads. The leader
// chooses better, ahead of need, and logs its choice as PARLEY.EVICT (cache_inquiry.h).
#pragma once

#include <functional>
#include <utility>

#include "plugins/object/kv/commands.h"
#include "plugins/object/kv/key_usage.h"

namespace parley::kv {

/// What one method has done with the keys of the caches.
struct CacheAccesses {
  KeyUsage& usage;
  bool is_logged;      ///< Every replica executes the method, except for the reads of scripts.
  HitCounts logged{};  ///< Of the reads that every replica executes.
  HitCounts unlogged{};
};

/// Precedes each command. Precondition: Moment::accesses is set.
void record_accesses(Call& call, const CommandSpec& spec);

struct CacheSize {
  std::size_t keys = 0;
  std::size_t evictable_keys = 0;
  std::uint64_t evictable_bytes = 0;  ///< A part of State::memory_used.
};
CacheSize cache_size_of(const State& state);

/// Runs a command that may write, or a whole transaction, and then evicts what it has added beyond
/// the quota. Precondition: the store has caches.
CommandReply run_with_eviction(Call& call, const CommandSpec& spec,
                               const std::function<CommandReply()>& run);

/// A key that may be evicted. The entry lives until the next change.
struct EvictionCandidate {
  std::size_t database;
  const Entry* entry;
  std::pair<std::uint64_t, std::uint64_t> rank;  ///< The lowest is evicted first.
};
struct EvictionSample {
  std::vector<EvictionCandidate> candidates;
  std::uint64_t next_hash;  ///< Where an adjacent sample would begin.
};
/// The evictable keys of all caches in one range of hashes, which holds about `count` of them.
/// Without `usage`, LRU and LFU rank them by their last write.
EvictionSample sample_caches(const State& state, std::uint64_t first_hash, std::size_t count,
                             const KeyUsage* usage);

}  // namespace parley::kv
