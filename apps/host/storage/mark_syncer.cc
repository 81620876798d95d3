// SPDX-License-Identifier: Apache-2.0
#include "apps/host/storage/mark_syncer.h"

namespace parley {
namespace {

/// The mark is synced after a whole period without a write, or after this many periods. A busy
/// store needs that less, because each of its appends names the last sync before it.
constexpr std::chrono::milliseconds mark_quiet_period{50};
constexpr int mark_busy_periods_max = 20;

}  // namespace

void MarkSyncer::on_synced() {
  const std::lock_guard lock{mutex_};
  if (unmarked_syncs_++ == 0) wake_.notify_one();
}

void MarkSyncer::work(const std::stop_token& stop) {
  std::unique_lock lock{mutex_};
  while (wake_.wait(lock, stop, [this] { return unmarked_syncs_ > 0; })) {
    for (int period = 0; period < mark_busy_periods_max; ++period) {
      const std::uint64_t before = unmarked_syncs_;
      wake_.wait_for(lock, stop, mark_quiet_period, [] { return false; });
      if (unmarked_syncs_ == before) break;
    }
    unmarked_syncs_ = 0;
    lock.unlock();
    store_.sync_mark();
    lock.lock();
  }
}

}  // namespace parley
