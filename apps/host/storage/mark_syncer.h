// SPDX-License-Identifier: Apache-2.0
//
// Syncs the mark of a MarkingStore from a thread of its own: as soon as the writes pause, and once
// a second otherwise. docs/guarantees.md states that window.
#pragma once

#include <condition_variable>
#include <mutex>
#include <thread>

#include "core/api/marking_store.h"

namespace parley {

class MarkSyncer {
 public:
  /// `store` outlives it.
  explicit MarkSyncer(MarkingStore& store) : store_(store) {}

  /// Call it after each sync of the store.
  void on_synced();

 private:
  void work(const std::stop_token& stop);

  MarkingStore& store_;
  std::mutex mutex_;
  std::condition_variable_any wake_;
  std::uint64_t unmarked_syncs_ = 0;
  std::jthread thread_{[this](const std::stop_token& stop) { work(stop); }};
};

}  // namespace parley
