// SPDX-License-Identifier: Apache-2.0
#include "apps/host/storage/mark_syncer.h"

#include <gtest/gtest.h>

#include <atomic>

namespace parley::mark_syncer_test {

struct CountingStore final : MarkingStore {
  void sync_mark() override {
    ++marks;
    marks.notify_all();
  }
  std::atomic<int> marks = 0;
};

TEST(MarkSyncerTest, TheMarkIsSyncedAfterAPauseAndUnderSteadyWrites) {
  CountingStore store;
  {
    MarkSyncer syncer{store};
    syncer.on_synced();
    store.marks.wait(0);
    for (; store.marks == 1; std::this_thread::sleep_for(std::chrono::milliseconds{1}))
      syncer.on_synced();
  }
  // One call may have been waiting for the second mark, and one may have come after it.
  EXPECT_LE(store.marks, 4);
}

}  // namespace parley::mark_syncer_test
