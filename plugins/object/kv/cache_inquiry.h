// SPDX-License-Identifier: Apache-2.0
//
// What a node asks its own replica about the cache databases (apps/service/cache_inquiry.h). An
// inquiry is a method with a reserved stamp, which the node applies to a clone. The node stamps
// every method of a client itself, so no inquiry reaches the log, and its answer may depend on what
// only this replica knows. A C++ interface would change the digest of all object plugins instead.
//
//   STATUS   the mask of the caches, the policy, the evictable bytes, the evictions, and the hits
//            and misses of unlogged reads and then of logged ones. Without caches, these are the
//            reads of all databases
//   LEAD     the words of the PARLEY.EVICT or RECLAIM that is due, if any; nil without caches
//   FOLLOW   the same for PARLEY.TOUCHED
#pragma once

#include "plugins/object/kv/eviction.h"
#include "plugins/object/kv/read_counts.h"

namespace parley::kv {

inline constexpr std::uint64_t cache_inquiry_stamp = std::uint64_t{1} << 58;

/// `usage` is null if the replica has run no method since it had caches.
CommandReply answer_cache_inquiry(const State& state, KeyUsage* usage, const HitCounts& logged,
                                  const ReadCounts& without_caches, std::string_view question);

}  // namespace parley::kv
