// SPDX-License-Identifier: Apache-2.0
//
// How recently or how often the keys of the cache databases were used, as far as one node knows.
// The table is outside the replicated state and differs between replicas, so no logged command may
// depend on it. Only the leader reads it, to choose the keys that it names in PARLEY.EVICT.
//
// It is a count-min sketch with conservative updates: a key has two cells, which it shares with
// other keys, and the lower one is its score.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "plugins/object/kv/settings.h"

namespace parley::kv {

struct HitCounts {
  std::uint64_t hits = 0;
  std::uint64_t misses = 0;

  bool empty() const { return hits == 0 && misses == 0; }
  void add(const HitCounts& more) {
    hits += more.hits;
    misses += more.misses;
  }
};

class KeyUsage {
 public:
  /// Sizes the table for this many keys. A change of the order clears it.
  void fit(std::size_t keys_count, EvictionOrder order);

  // These take the hash_of a key.
  void on_write(std::uint64_t hash);
  /// A read that is not in the log is also kept for `take_report`.
  void on_read(std::uint64_t hash, bool is_logged);
  /// The key with the lowest score is evicted first.
  std::uint16_t score(std::uint64_t hash) const;

  /// The reads that the other replicas do not know, or nothing if too few writes have followed the
  /// last report. A store that only serves reads therefore logs nothing.
  std::string take_report();
  void drop_report();
  /// Takes the report of any replica. An incomplete hash at its end is ignored.
  void on_report(std::string_view report);

  HitCounts unlogged{};          ///< Of the reads that only this replica has executed.
  std::uint64_t sweep_hash = 0;  ///< Where the leader's next sample begins.

 private:
  std::size_t cell_of(std::uint32_t tag, std::uint32_t factor) const;
  void touch(std::uint32_t tag);
  void halve();

  EvictionOrder order_ = EvictionOrder::Random;
  std::size_t keys_count_ = 0;
  std::vector<std::uint16_t> cells_;  ///< Empty unless the order depends on use.
  std::uint16_t clock_ = 1;           ///< Under LRU, the score of a key that is used now.
  std::size_t progress_ = 0;  ///< Writes since the clock advanced, or uses since the last halving.
  std::string report_;
  std::size_t writes_since_report_ = 0;
};

}  // namespace parley::kv
