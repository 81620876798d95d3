// SPDX-License-Identifier: Apache-2.0
//
// A shard is one of N contiguous parts of a campaign's seeds. Shards run independently, on any
// machine, and `parley simulate --merge` combines their JSON reports.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace parley {

inline constexpr std::uint64_t shards_count_max = 1'000'000;

struct SeedRange {
  std::uint64_t first = 0;
  std::uint64_t count = 0;
  friend bool operator==(const SeedRange&, const SeedRange&) = default;
};

struct Shard {
  std::uint64_t index = 0;  ///< From 0.
  std::uint64_t count = 1;

  /// This shard's part of the campaign's seeds. The parts differ in size by at most one.
  SeedRange part_of(SeedRange campaign) const;
};

/// Reads "I/N". Shard N is shard 0, so that schedulers may count from 0 or from 1.
Result<Shard> parse_shard(std::string_view text);

/// What the report of a shard holds beyond that of an ordinary campaign.
struct ShardRecord {
  Shard shard;
  SeedRange campaign;
  std::string fingerprint;  ///< Of the release, the files and the options. Equal in all shards.
  std::vector<std::uint64_t> run_digests;  ///< In the order of the seeds.
};

}  // namespace parley
