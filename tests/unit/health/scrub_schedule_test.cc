// SPDX-License-Identifier: Apache-2.0
#include "apps/control/repair/scrub_schedule.h"

#include <gtest/gtest.h>

namespace parley {
namespace {

TEST(ScrubScheduleTest, AnIntactStoreIsReadHourlyUnlessItsPassesAreLong) {
  struct Row {
    Duration pass;
    Duration first_rest;
    Duration last_rest;
  };
  for (const Row& row : {Row{0s, 2s, 3'600s}, Row{5s, 50s, 3'600s}, Row{600s, 6'000s, 6'000s}}) {
    ScrubSchedule schedule;
    EXPECT_TRUE(schedule.is_due(0s));
    for (int pass = 1; pass <= 100; ++pass) {
      const Duration end = pass * 10'000s;
      schedule.on_clean_pass(end - row.pass, end);
      if (pass > 1 && pass < 12) continue;
      const Duration due = end + (pass == 1 ? row.first_rest : row.last_rest);
      EXPECT_FALSE(schedule.is_due(due - 1ms)) << pass;
      EXPECT_TRUE(schedule.is_due(due)) << pass;
    }
  }
}

}  // namespace
}  // namespace parley
