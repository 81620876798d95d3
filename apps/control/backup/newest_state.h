// SPDX-License-Identifier: Apache-2.0
//
// Finds the state that `--to latest` means among the series of one cluster, and tells whether their
// files show anything newer. It reads no file.
#pragma once

#include "apps/control/backup/backup_directory.h"

namespace parley {

/// A base with all the tails that follow it without a gap.
struct NewestState {
  std::size_t series = 0;
  std::uint64_t base = 0;
  BackupEntry end{};
  std::uint64_t time_ms = 0;  ///< It has every write that was acknowledged before this time.
};

/// The state that is furthest in the log. Among equal ones, it takes one that `is_preferred`.
std::optional<NewestState> find_newest_state(
    std::span<const BackupSeries> all,
    const std::function<bool(const BackupSeries&)>& is_preferred);

/// Why the newest state may not be the latest one of the cluster.
struct Shortfall {
  std::vector<std::string> losses{};  ///< Later writes were backed up, and cannot be restored.
  std::vector<std::string> doubts{};  ///< No file is lost, but the files do not settle it.

  bool empty() const { return losses.empty() && doubts.empty(); }
};

Shortfall shortfall_of(std::span<const BackupSeries> all, const NewestState& newest);

/// A node writes one series at a time. Fails if two series of one node cover the time.
Status check_one_history_at(std::span<const BackupSeries> all, std::uint64_t time_ms);

}  // namespace parley
