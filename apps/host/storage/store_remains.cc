// SPDX-License-Identifier: Apache-2.0
#include "apps/host/storage/store_remains.h"

#include <utility>

#include "core/kernel/log_entry.h"

namespace parley {

Status write_with_gaps(Store& store, LogRemains remains) {
  constexpr std::size_t batch_bytes = std::size_t{4} << 20;
  const InstanceId instance = remains.instance;
  if (const Result<Recovered> empty = store.recover(instance); !empty) return empty.error();
  Recovered& log = remains.log;
  const SharedBytes lost = wrap({}, {});
  Snapshot snapshot{log.snapshot_index, {}};
  for (const Bytes& chunk : log.snapshot_chunks) snapshot.chunks.emplace_back(chunk);
  if (snapshot.chunks.empty() && !log.records.empty() && log.records.front().index.value > 2) {
    snapshot = {LogIndex{log.records.front().index.value - 2}, {lost}};
  }
  std::uint64_t last = snapshot.index.value;
  // Without its snapshot, a log that has no records must not pass for a new one.
  if (!remains.has_end || (snapshot.chunks.empty() && log.records.empty())) {
    log.records.push_back({LogIndex{last_of(log).value + 1}, to_bytes(lost.view())});
  }
  std::vector<StoreChange> first;
  if (last > 0) first.push_back({instance, {std::move(snapshot)}});
  Status done = store.append(first);
  std::size_t unsynced = 0;
  // One append for each record keeps further damage from taking many of them.
  const auto append = [&](const SharedBytes& record) {
    const StoreChange change{instance, {Append{record}}};
    if (done) done = store.append({&change, 1});
    unsynced += record.size();
    if (done && unsynced >= batch_bytes) done = store.sync();
    unsynced %= batch_bytes;
  };
  for (Recovered::Record& record : log.records) {
    while (++last < record.index.value) append(lost);
    append(SharedBytes{std::exchange(record.bytes, {})});
  }
  return done ? store.sync() : done;
}

}  // namespace parley
