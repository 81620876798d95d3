// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/world/disk.h"

#include "core/base/assert.h"
#include "core/base/overloaded.h"

namespace parley {

void Disk::append(std::vector<StoreChange> changes) {
  unsynced_.push_back(std::move(changes));
}

void Disk::sync(std::uint64_t batches) {
  PARLEY_ASSERT(batches <= appended());
  for (; synced_ < batches; ++synced_) {
    for (const StoreChange& change : unsynced_.front()) {
      durable_[change.instance].apply(change.persist);
    }
    if (keeps_history_ && (beside_history_.empty() || beside_history_.rbegin()->second != beside_))
      beside_history_[synced_] = beside_;
    if (keeps_history_) history_.push_back(std::move(unsynced_.front()));
    unsynced_.pop_front();
    loss_ = DataLoss::None;
  }
}

void Disk::crash(Prng& prng, bool torn) {
  if (torn && !unsynced_.empty()) sync(synced_ + prng.below(unsynced_.size() + 1));
  // Part of the first batch that is lost may have reached the disk. The size decides instead of the
  // generator, so that this changes no other choice of a run.
  if (torn && unsynced_.size() % 2 == 1) report(DataLoss::LastAppend);
  unsynced_.clear();
}

Disk Disk::as_of(std::uint64_t batches) const {
  PARLEY_ASSERT(batches <= history_.size());
  Disk earlier{true};
  for (std::size_t batch = 0; batch < batches; ++batch) earlier.append(history_[batch]);
  earlier.sync(batches);
  earlier.beside_history_ = {beside_history_.begin(), beside_history_.upper_bound(batches)};
  earlier.beside_ = batches == history_.size() ? beside_ : earlier.beside_history_.rbegin()->second;
  return earlier;
}

Disk Disk::with_store_as_of(std::uint64_t batches, DataLoss found) const {
  Disk damaged = as_of(batches);
  damaged.beside_ = beside_;
  damaged.report(found);
  return damaged;
}

std::uint64_t Disk::stored_bytes() const {
  std::uint64_t bytes = 0;
  for (const auto& [instance, image] : durable_) {
    for (const SharedBytes& record : image.records) bytes += record.size();
    for (const SharedBytes& chunk : image.snapshot) bytes += chunk.size();
  }
  return bytes;
}

std::map<InstanceId, Recovered> Disk::recover() const {
  std::map<InstanceId, Recovered> all;
  for (const auto& [instance, image] : durable_) {
    if (beside_.erased.contains(instance)) continue;
    Recovered& recovered = all[instance];
    recovered.snapshot_index = LogIndex{image.snapshot_index};
    for (const SharedBytes& chunk : image.snapshot) {
      recovered.snapshot_chunks.push_back(to_bytes(chunk.view()));
    }
    for (std::size_t i = 0; i < image.records.size(); ++i) {
      const std::uint64_t index = image.first + i;
      if (index <= image.snapshot_index) continue;
      recovered.records.push_back({LogIndex{index}, to_bytes(image.records[i].view())});
    }
  }
  return all;
}

void Disk::Image::apply(const Persist& persist) {
  std::visit(overloaded{
                 [&](const Append& append) { records.push_back(append.record); },
                 [&](const TruncateSuffix& truncate) {
                   while (!records.empty() && first + records.size() > truncate.index.value) {
                     records.pop_back();
                   }
                 },
                 [&](const TrimPrefix& trim) { trim_to(trim.index.value); },
                 [&](const Snapshot& taken) {
                   snapshot_index = taken.index.value;
                   snapshot = taken.chunks;
                   // A snapshot from beyond the log stands for all of it.
                   if (first + records.size() <= snapshot_index) trim_to(snapshot_index);
                 },
             },
             persist.change);
}

void Disk::Image::trim_to(std::uint64_t index) {
  while (!records.empty() && first <= index) {
    records.pop_front();
    ++first;
  }
  if (records.empty() && first <= index) first = index + 1;
}

}  // namespace parley
