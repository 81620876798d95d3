// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/simulation/shard.h"

#include <algorithm>
#include <charconv>

namespace parley {

SeedRange Shard::part_of(SeedRange campaign) const {
  const std::uint64_t size = campaign.count / count;
  const std::uint64_t larger = campaign.count % count;
  return {.first = campaign.first + index * size + std::min(index, larger),
          .count = size + (index < larger ? 1 : 0)};
}

Result<Shard> parse_shard(std::string_view text) {
  const auto read = [](std::string_view digits, std::uint64_t& number) {
    const auto [end, status] = std::from_chars(digits.begin(), digits.end(), number);
    return status == std::errc{} && end == digits.end();
  };
  Shard shard;
  const std::size_t slash = text.find('/');
  const bool numbers = slash != std::string_view::npos &&
                       read(text.substr(0, slash), shard.index) &&
                       read(text.substr(slash + 1), shard.count);
  if (!numbers || shard.count == 0 || shard.count > shards_count_max || shard.index > shard.count) {
    return Error{ErrorCode::Configuration,
                 "--shard: expected I/N with I from 0 to N and N from 1 to " +
                     std::to_string(shards_count_max) + ", found '" + std::string{text} + "'"};
  }
  shard.index %= shard.count;
  return shard;
}

}  // namespace parley
