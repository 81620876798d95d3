// SPDX-License-Identifier: Apache-2.0
//
// Finds out, while the source is followed, what in the cluster would make the cut-over fail, and
// what the user can do about it. The mirror tells exactly what the source's data costs in Parley.
#pragma once

#include "apps/parley/migration/redis_mirror.h"

namespace parley::migration {

class ClusterCheck {
 public:
  /// Precondition: the cluster has all writes of the mirror.
  void update(RedisConnection& node, RedisMirror& mirror);
  /// A cause with its remedy; empty if there is none. `difference` describes a key in which the
  /// cluster differs from the mirror, and may be empty.
  std::string obstacle(std::string difference) const;

 private:
  std::int64_t needed_bytes_ = 0;
  std::int64_t quota_ = 0;
  std::optional<std::int64_t> evicted_keys_;
  bool has_evicted_ = false;
  bool has_other_libraries_ = false;
};

}  // namespace parley::migration
