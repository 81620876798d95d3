// SPDX-License-Identifier: Apache-2.0
//
// Compares all data of a Redis server with that of the cluster, as clients of both. The result
// means something only if nobody wrote to either side meanwhile.
#pragma once

#include "apps/libraries/parley/client.h"
#include "apps/parley/migration/redis_mirror.h"
#include "apps/parley/migration/source_servers.h"

namespace parley::migration {

struct DataComparison {
  static constexpr std::size_t differences_max = 10;  ///< The comparison ends after so many.

  std::uint64_t keys = 0;
  /// Where the cluster does not have what was sent to it, as when another client has written.
  std::vector<std::string> differences{};
  /// The keys in which the mirror differs from the source too, with a fingerprint of the source's.
  std::map<DatabaseKey, std::size_t> outdated{};
  bool has_outdated_libraries = false;

  bool needs_copies() const { return !outdated.empty() || has_outdated_libraries; }
  /// Counts the outdated data as differences if copying it after `previous` has not helped.
  void give_up_if_same(const DataComparison& previous);
};

/// Uses the first node of the cluster that answers throughout.
Result<DataComparison> compare_data(SourceServers& source, RedisMirror& mirror,
                                    const client::Options& cluster);

}  // namespace parley::migration
