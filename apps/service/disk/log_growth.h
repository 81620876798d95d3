// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "core/api/store.h"
#include "core/kernel/log_entry.h"

namespace parley {

inline std::size_t written_size(const StoreChange& change) {
  std::size_t size = sizeof(change);
  if (const Append* append = std::get_if<Append>(&change.persist.change)) {
    size += append->record.size();
  } else if (const Snapshot* snapshot = std::get_if<Snapshot>(&change.persist.change)) {
    for (const SharedBytes& chunk : snapshot->chunks) size += chunk.size();
  }
  return size;
}

/// What one instance has added to its log since the node started, with what it recovered, and what
/// it would cost to replay.
struct LogGrowth {
  std::uint64_t appended_bytes = 0;
  std::uint64_t snapshots = 0;
  std::uint64_t snapshot_bytes = 0;  ///< Of the chunks of the last one.
  Duration work{};                   ///< Spent in steps that applied entries.
  std::uint64_t last_index = 0;

  void add(const Recovered& recovered) {
    for (const Bytes& chunk : recovered.snapshot_chunks) snapshot_bytes += chunk.size();
    for (const auto& record : recovered.records) appended_bytes += record.bytes.size();
    last_index = last_of(recovered).value;
  }
  void add(const StoreChange& change) {
    if (std::holds_alternative<Append>(change.persist.change)) ++last_index;
    if (const auto* const cut = std::get_if<TruncateSuffix>(&change.persist.change))
      last_index = std::min(last_index, cut->index.value - 1);
    if (const auto* const snapshot = std::get_if<Snapshot>(&change.persist.change)) {
      last_index = std::max(last_index, snapshot->index.value);
      ++snapshots;
      snapshot_bytes = written_size(change);
    } else {
      appended_bytes += written_size(change);
    }
  }
};

}  // namespace parley
