// SPDX-License-Identifier: Apache-2.0
#include "apps/host/storage/log_mirror.h"

#include <algorithm>

#include "core/api/recovered_records.h"
#include "core/kernel/log_entry.h"

namespace parley {
namespace {

constexpr std::size_t mirrored_record_overhead = 48;

}  // namespace

LogMirror::LogMirror(const Recovered& log) : snapshot_index_(log.snapshot_index) {
  Snapshot snapshot{log.snapshot_index, {}};
  for (const Bytes& chunk : log.snapshot_chunks) {
    bytes_ += chunk.size();
    if (bytes_ <= bytes_max) snapshot.chunks.emplace_back(chunk);
  }
  if (bytes_ <= bytes_max) apply({std::move(snapshot)});
  RecoveredRecords records{log};
  for (auto record = records.next(); record && content_; record = records.next()) {
    apply({Append{SharedBytes{record->bytes}}});
  }
  last_ = last_of(log);
}

/// A TrimPrefix drops only records that a snapshot has dropped here already.
void LogMirror::apply(const Persist& persist) {
  if (const auto* append = std::get_if<Append>(&persist.change)) {
    ++last_.value;
    if (!content_) return;
    content_->records.push_back(append->record);
    bytes_ += append->record.size() + mirrored_record_overhead;
  } else if (const auto* truncate = std::get_if<TruncateSuffix>(&persist.change)) {
    last_ =
        std::min(last_, LogIndex{std::max(truncate->index.value, snapshot_index_.value + 1) - 1});
    if (!content_) return;
    content_->records.resize(last_.value - snapshot_index_.value);
    count_bytes();
  } else if (const auto* snapshot = std::get_if<Snapshot>(&persist.change)) {
    snapshot_index_ = snapshot->index;
    last_ = std::max(last_, snapshot_index_);
    if (last_ == snapshot_index_) content_ = Content{};
    if (!content_) return;
    content_->snapshot = *snapshot;
    while (content_->records.size() > last_.value - snapshot_index_.value)
      content_->records.pop_front();
    count_bytes();
  }
  if (bytes_ > bytes_max) content_.reset();
}

void LogMirror::count_bytes() {
  bytes_ = 0;
  for (const SharedBytes& chunk : content_->snapshot.chunks) bytes_ += chunk.size();
  for (const SharedBytes& record : content_->records)
    bytes_ += record.size() + mirrored_record_overhead;
}

std::vector<StoreChange> LogMirror::as_changes(InstanceId instance) const {
  if (!content_) return {{instance, {Snapshot{last_, {}}}}};
  std::vector<StoreChange> changes;
  if (snapshot_index_.value > 0 || !content_->snapshot.chunks.empty())
    changes.push_back({instance, {content_->snapshot}});
  for (const SharedBytes& record : content_->records)
    changes.push_back({instance, {Append{record}}});
  return changes;
}

void apply_change(const Persist& persist, Recovered& log) {
  if (const auto* append = std::get_if<Append>(&persist.change)) {
    log.records.push_back({LogIndex{last_of(log).value + 1}, to_bytes(append->record)});
  } else if (const auto* truncate = std::get_if<TruncateSuffix>(&persist.change)) {
    std::erase_if(log.records, [&](const auto& each) { return each.index >= truncate->index; });
  } else if (const auto* snapshot = std::get_if<Snapshot>(&persist.change)) {
    std::erase_if(log.records, [&](const auto& each) { return each.index <= snapshot->index; });
    log.snapshot_index = snapshot->index;
    log.snapshot_chunks.clear();
    for (const SharedBytes& chunk : snapshot->chunks)
      log.snapshot_chunks.push_back(to_bytes(chunk));
  }
}

std::vector<StoreChange> changes_of(InstanceId instance, const Recovered& log) {
  std::vector<StoreChange> changes;
  Snapshot snapshot{log.snapshot_index, {log.snapshot_chunks.begin(), log.snapshot_chunks.end()}};
  if (snapshot.index.value > 0) changes.push_back({instance, {std::move(snapshot)}});
  for (const Recovered::Record& record : log.records) {
    if (record.index > log.snapshot_index)
      changes.push_back({instance, {Append{SharedBytes{record.bytes}}}});
  }
  return changes;
}

}  // namespace parley
