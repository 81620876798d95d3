// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "apps/host/dashboard/load_history.h"
#include "apps/host/os/log.h"
#include "apps/host/os/recent_events.h"
#include "core/base/duration.h"

namespace parley::dashboard::history_test {
namespace {

LoadCounters no_load() {
  const DurationHistogram empty{std::chrono::microseconds{100}};
  return {.command_seconds = empty, .step_seconds = empty, .sync_seconds = empty};
}

std::vector<RecentEvent> events_of(std::string_view wanted) {
  return recent_events([&](std::string_view source) { return source == wanted; });
}

TEST(LoadHistoryTest, ASampleDescribesOnlyItsOwnInterval) {
  const SteadyClock::time_point start{100s};
  LoadHistory history;
  LoadCounters counters = no_load();
  for (int i = 0; i < 1000; ++i) counters.command_seconds.observe(1s);
  history.observe(start, counters);
  counters.commands += 500;
  for (int i = 0; i < 100; ++i) counters.command_seconds.observe(std::chrono::microseconds{300});
  history.observe(start + 2s, counters);
  history.observe(start + 3s, counters);
  const LoadSeries series = history.series(start + 3s);
  using Column = std::vector<std::uint64_t>;
  EXPECT_EQ(series.age_ms, (Column{1000, 0}));
  EXPECT_EQ(series.commands_per_second, (Column{250, 0}));
  EXPECT_EQ(series.command_p50_us, (Column{300, 0}));
  EXPECT_EQ(series.command_p99_us, (Column{398, 0}));
}

TEST(LoadHistoryTest, TheHistoryIsBounded) {
  LoadHistory history;
  SteadyClock::time_point now{};
  for (int i = 0; i < 500; ++i) history.observe(now += 1s, no_load());
  EXPECT_EQ(history.series(now).age_ms.size(), LoadHistory::samples_max);
}

TEST(RecentEventsTest, AFloodDisplacesOnlyTheOldEventsOfItsSource) {
  record_event("quiet", "warning", "kept");
  for (int i = 0; i < 1000; ++i) record_event("noisy", "info", std::to_string(i));
  EXPECT_EQ(events_of("quiet").size(), 1u);
  ASSERT_EQ(events_of("noisy").size(), recent_events_max);
  EXPECT_EQ(events_of("noisy").back().text, "999");
}

TEST(RecentEventsTest, AnEventIsOneShortLineWithoutStoredData) {
  log_warning("lines", "first\nsecond");
  record_event("lines", "info", std::string(396, 'x') + "ééééé");
  log_error_with_data("lines", "program p", ": found 'stored value'");
  log_debug("lines", "no event");
  const std::vector<RecentEvent> events = events_of("lines");
  ASSERT_EQ(events.size(), 3u);
  EXPECT_EQ(events[0].text, "first");
  EXPECT_EQ(events[1].text, std::string(396, 'x') + "...");
  EXPECT_EQ(events[2].text.find("stored value"), std::string::npos);
}

}  // namespace
}  // namespace parley::dashboard::history_test
