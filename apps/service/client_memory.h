// SPDX-License-Identifier: Apache-2.0
//
// How much of a node's memory the limits of its clients follow from. That is all of it while the
// stored data takes at most a seventh, and less as the data grows. The node holds several copies of
// each request, so buffers of full size would not fit beside a full store.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/objects/large_values.h"

namespace parley::resp {

/// As the size in PARLEY.WITH, it gives a full store the limit of an empty one.
inline constexpr std::size_t raised_reply_limit = std::size_t{1} << 32;

struct ClientMemory {
  static constexpr std::uint64_t call_size_min = std::uint64_t{16} << 20;

  std::uint64_t limit = 0;  ///< Of the node.
  std::uint64_t stored = 0;
  /// The quota is configured, or every member derives it as a seventh of its memory.
  bool has_cautious_quota = false;

  std::uint64_t available() const {
    const std::uint64_t excess = stored - std::min(stored, limit / 7);
    return limit - 3 * std::min(excess, limit / 5);
  }

  /// Whether requests and replies may be as large as in an empty store. Another quota may be a
  /// third of a smaller member, which has no such room.
  bool has_spare_room() const { return has_cautious_quota && available() == limit; }

  /// The largest call that all replicas of an object can hold beside its data.
  std::uint64_t upload_size_max(std::uint64_t quota, std::uint64_t used) const {
    constexpr std::uint64_t call_header_max = 64;
    const std::uint64_t unused = has_spare_room() ? quota : quota - std::min(quota, used);
    return std::max({unused, transit_bytes(quota), call_size_min}) + call_header_max;
  }

  /// The largest call that the node takes now. One that returns values needs about twice as many
  /// copies as one that returns a status or a number.
  std::uint64_t call_size_max(bool returns_values) const {
    constexpr std::uint64_t mebibyte = 1 << 20;
    if (available() == limit) return UINT64_MAX;
    return returns_values ? std::max(available() / 16, call_size_min)
                          : std::max(available() / 8, 65 * mebibyte);
  }
};

}  // namespace parley::resp
