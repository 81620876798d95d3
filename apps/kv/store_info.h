// SPDX-License-Identifier: Apache-2.0
//
// What a node knows about the store for INFO and CONFIG. A member reads its replica. A node without
// one has the figures that the members report (apps/service/store_figures.h), and the reply to
// PARLEY.INFO if they have answered in time. What the node cannot know stays absent. Pure.
#pragma once

#include "apps/kv/session_host.h"

namespace parley::resp {

struct StoreInfo {
  std::optional<std::uint64_t> used{};
  std::uint64_t quota = 0;              ///< 0: none.
  std::optional<CacheStatus> caches{};  ///< Its counts mean nothing.
  std::optional<CacheCounts> counts{};
  bool counts_reads = false;  ///< Whether the hits and misses of `counts` are known.
  std::optional<valkey::ExpiredCounts> expired{};
  CommandReply keyspace{};                       ///< As PARLEY.KEYSPACE replies.
  std::vector<std::uint64_t> volatile_hashes{};  ///< By database, or empty.
};

/// Gives the used memory to SessionHost::activity, so that INFO knows of a peak that has passed.
void sample_used_memory(SessionHost& host, const ObjectStatus& object);
/// Without the keyspace.
StoreInfo store_figures(const PortFacts& facts, SessionHost& host, const PortStatus& now);
/// `stored` is the reply to PARLEY.INFO or PARLEY.KEYSPACE, or anything else if none came.
StoreInfo store_info(const PortFacts& facts, SessionHost& host, const PortStatus& now,
                     const CommandReply& stored);

}  // namespace parley::resp
