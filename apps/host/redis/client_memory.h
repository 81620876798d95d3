// SPDX-License-Identifier: Apache-2.0
//
// How much of a node's memory the limits of its clients follow from. That is all of it while the
// stored data takes at most a seventh, and less as the data grows. The node holds several copies of
// each request, so buffers of full size would not fit beside a full store.
#pragma once

#include <algorithm>
#include <cstdint>

namespace parley::resp {

struct ClientMemory {
  std::uint64_t limit = 0;  ///< Of the node.
  std::uint64_t stored = 0;

  std::uint64_t available() const {
    const std::uint64_t excess = stored - std::min(stored, limit / 7);
    return limit - 3 * std::min(excess, limit / 5);
  }

  /// The largest call that the node takes now. One that returns values needs about twice as many
  /// copies as one that returns a status or a number.
  std::uint64_t call_size_max(bool returns_values) const {
    constexpr std::uint64_t mebibyte = 1 << 20;
    if (available() == limit) return UINT64_MAX;
    return returns_values ? std::max(available() / 16, 16 * mebibyte)
                          : std::max(available() / 8, 65 * mebibyte);
  }
};

}  // namespace parley::resp
