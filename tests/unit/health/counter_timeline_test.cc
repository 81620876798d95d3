// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/counter_timeline.h"

#include <gtest/gtest.h>

#include "core/base/duration.h"

namespace parley::counter_timeline_test {
namespace {

using Time = CounterTimeline::Time;

TEST(CounterTimelineTest, AValueDatesFromTheFirstRecordThatReachesIt) {
  CounterTimeline timeline;
  timeline.record(3, Time{1s});
  timeline.record(3, Time{2s});
  timeline.record(7, Time{4s});
  EXPECT_EQ(timeline.age(2, Time{4s}), 3s);
  EXPECT_EQ(timeline.age(3, Time{4s}), 3s);
  EXPECT_EQ(timeline.age(4, Time{4s}), 0s);
  EXPECT_EQ(timeline.age(8, Time{9s}), 0s);
}

TEST(CounterTimelineTest, MemoryAndErrorAreBounded) {
  constexpr std::int64_t count = 200'000;
  CounterTimeline timeline;
  for (std::int64_t i = 1; i <= count; ++i) {
    timeline.record(static_cast<std::uint64_t>(i), Time{i * 1ms});
  }
  EXPECT_LE(timeline.size(), CounterTimeline::spans_max);
  for (std::int64_t i = count; i >= 1; i -= 37) {
    const Duration exact = (count - i) * 1ms;
    const Duration age = timeline.age(static_cast<std::uint64_t>(i), Time{count * 1ms});
    ASSERT_GE(age, exact);
    ASSERT_LE(age, exact + exact / 32);
  }
}

}  // namespace
}  // namespace parley::counter_timeline_test
