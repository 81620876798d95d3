// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/cluster_check.h"

#include "apps/parley/migration/source_servers.h"

namespace parley::migration {

void ClusterCheck::update(RedisConnection& node, RedisMirror& mirror) {
  const CommandReply info = node.require({"INFO"});
  const std::set<std::string> libraries = libraries_of(node);
  if (!node.status()) return;
  const auto number = [&](const char* name) { return leading_number(info_field(info, name)); };
  quota_ = number("maxmemory");
  // An earlier cluster version charges more than the mirror does.
  needed_bytes_ = std::max(static_cast<std::int64_t>(mirror.memory_used()), number("used_memory"));
  const std::int64_t evicted = number("evicted_keys");
  has_evicted_ |= evicted > evicted_keys_.value_or(evicted);
  evicted_keys_ = evicted;
  has_other_libraries_ = libraries != mirror.libraries();
}

std::string ClusterCheck::obstacle(std::string difference) const {
  // The last writes need room too, and a cache evicts before it is full.
  const bool is_full = quota_ > 0 && needed_bytes_ > quota_ - quota_ / 16;
  const std::string raise =
      fmt::format("raise memory_quota in [resp] to at least {} MiB, run `parley apply`",
                  (std::max(needed_bytes_, quota_) * 5 / 4 >> 20) + 1);
  constexpr const char* restart = "start the import again with --replace";
  if (!difference.empty() && has_evicted_)
    return fmt::format("the cluster has evicted keys, and {}; {}, and {}", difference, raise,
                       restart);
  if (is_full) {
    return fmt::format(
        "the source's data takes {} MiB in Parley, which leaves too little of the quota of {} MiB; "
        "{}, and wait",
        (needed_bytes_ >> 20) + 1, quota_ >> 20, raise);
  }
  if (difference.empty() && has_other_libraries_) difference = "the libraries of functions differ";
  if (difference.empty()) return {};
  return fmt::format("{}; stop any other client that writes to the cluster, and {}", difference,
                     restart);
}

}  // namespace parley::migration
