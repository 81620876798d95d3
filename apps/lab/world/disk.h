// SPDX-License-Identifier: Apache-2.0
//
// One node's disk as a model: what was appended, what of it was synced, and what
// a crash leaves. A batch survives whole or not at all, as the store interface
// promises; which batches of the unsynced tail survive is a prefix.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/api/store.h"
#include "core/base/prng.h"
#include "core/kernel/node.h"

namespace parley {

struct StoredFile {
  SharedBytes content;
  Duration written_at{};
  friend bool operator==(const StoredFile& left, const StoredFile& right) {
    return left.written_at == right.written_at &&
           left.content.view().data() == right.content.view().data();
  }
};
/// By path. A directory exists while it has a file.
using StoredFiles = std::map<std::string, StoredFile>;

class Disk {
 public:
  /// A disk that keeps its history can be taken back to an earlier state.
  explicit Disk(bool keeps_history = false) : keeps_history_(keeps_history) {}

  /// Effect: one batch, not durable yet.
  void append(std::vector<StoreChange> changes);

  /// The number of batches appended so far: what a sync that starts now covers.
  std::uint64_t appended() const { return synced_ + unsynced_.size(); }
  /// Effect: the first `batches` of all that were appended are durable.
  void sync(std::uint64_t batches);

  /// Effect: the unsynced tail is lost; with `torn`, all but a random prefix.
  void crash(Prng& prng, bool torn);

  /// What each instance would find after a crash: durable state only.
  std::map<InstanceId, Recovered> recover() const;

  std::uint64_t synced() const { return synced_; }
  /// The disk as it was when only its first `batches` were durable. Needs the history.
  Disk as_of(std::uint64_t batches) const;
  /// What the host would find when it opens the store, until the next batch is durable.
  DataLoss loss() const { return loss_; }
  void report(DataLoss loss) { loss_ = std::max(loss_, loss); }

  /// The records beside the store. They go back with it in `as_of`.
  StoredFiles& files() { return beside_.files; }
  /// Removes the log for good.
  void erase(InstanceId instance) { beside_.erased.insert(instance); }
  /// As `as_of`, but only the store goes back, and the host finds that loss.
  Disk with_store_as_of(std::uint64_t batches, DataLoss found) const;
  std::uint64_t stored_bytes() const;

 private:
  struct Beside {
    StoredFiles files;
    std::set<InstanceId> erased;
    friend bool operator==(const Beside&, const Beside&) = default;
  };

  /// One instance's log and snapshot slot.
  struct Image {
    std::uint64_t first = 1;  ///< Index of records.front().
    std::deque<SharedBytes> records;
    std::uint64_t snapshot_index = 0;
    std::vector<SharedBytes> snapshot;

    void apply(const Persist& persist);
    void trim_to(std::uint64_t index);
  };

  std::map<InstanceId, Image> durable_;
  std::deque<std::vector<StoreChange>> unsynced_;
  std::uint64_t synced_ = 0;
  DataLoss loss_ = DataLoss::None;
  bool keeps_history_;
  std::vector<std::vector<StoreChange>> history_;
  Beside beside_;
  std::map<std::uint64_t, Beside> beside_history_;  ///< By the batches that were durable then.
};

}  // namespace parley
