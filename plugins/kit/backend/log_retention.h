// SPDX-License-Identifier: Apache-2.0
//
// How many bytes of applied entries a replica keeps in memory for nodes that lag behind. The
// amounts follow the size of the last snapshot, which such a node would need otherwise. A memory
// quota lowers them for a large state, which leaves its node little spare memory.
#pragma once

#include <algorithm>
#include <cstdint>

#include "core/api/object.h"

namespace parley {

/// No quota lowers the log in memory below this.
inline constexpr std::uint64_t retained_log_bytes_min = std::uint64_t{16} << 20;

/// The amount that is always kept.
inline std::uint64_t applied_log_bytes(const Object& state, std::uint64_t snapshot_bytes) {
  const std::uint64_t wanted = snapshot_bytes / 8;
  if (wanted <= retained_log_bytes_min) return wanted;
  return std::clamp(state.logged_quota() / 16, retained_log_bytes_min, wanted);
}

/// The amount that is kept for a node that receives a snapshot.
inline std::uint64_t catch_up_log_bytes(const Object& state, std::uint64_t snapshot_bytes) {
  const std::uint64_t wanted = 2 * snapshot_bytes;
  if (wanted <= retained_log_bytes_min) return wanted;
  const std::uint64_t spare =
      std::max(state.logged_quota(), snapshot_bytes) - snapshot_bytes / 4 * 3;
  return std::clamp(spare, retained_log_bytes_min, wanted);
}

/// Two states of a whole quota may not fit in memory. The old one is freed once the object has read
/// so much of a peer's snapshot that the snapshot is large, and evidently in a format that it
/// knows.
inline bool keeps_state_during_install(const Object& state, std::uint64_t read_bytes) {
  return read_bytes <= std::max(state.logged_quota() / 8, 2 * retained_log_bytes_min);
}

}  // namespace parley
