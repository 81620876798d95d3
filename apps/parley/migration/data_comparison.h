// SPDX-License-Identifier: Apache-2.0
//
// Compares all data of a Redis server with that of the cluster, as clients of both. The result
// means something only if nobody wrote to either side meanwhile.
#pragma once

#include "apps/parley/migration/redis_connection.h"

namespace parley::migration {

struct DataComparison {
  static constexpr std::size_t differences_max = 10;  ///< The comparison ends after so many.

  std::uint64_t keys = 0;
  std::vector<std::string> differences{};
};

Result<DataComparison> compare_data(RedisConnection& source, RedisConnection& cluster);

}  // namespace parley::migration
