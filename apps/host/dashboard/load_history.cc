// SPDX-License-Identifier: Apache-2.0
#include "apps/host/dashboard/load_history.h"

#include <algorithm>
#include <cmath>

namespace parley::dashboard {
namespace {

/// The quantile of the values that `after` has in addition to `before`; 0 if there are none.
std::uint64_t quantile_us(const DurationHistogram& before, const DurationHistogram& after,
                          double fraction) {
  double rank = fraction * static_cast<double>(after.count() - before.count());
  if (rank == 0) return 0;
  double lower = 0;
  for (std::size_t bucket = 0; bucket < DurationHistogram::bounds_count; ++bucket) {
    const double upper = std::chrono::duration<double, std::micro>{after.bound(bucket)}.count();
    const auto count = static_cast<double>(after.count_in(bucket) - before.count_in(bucket));
    if (rank <= count) {
      return static_cast<std::uint64_t>(std::ceil(lower + (upper - lower) * rank / count));
    }
    rank -= count;
    lower = upper;
  }
  return static_cast<std::uint64_t>(lower);
}

}  // namespace

void LoadHistory::observe(SteadyClock::time_point now, const LoadCounters& counters) {
  if (previous_ && now > previous_time_) {
    const LoadCounters& before = *previous_;
    const double seconds = std::chrono::duration<double>{now - previous_time_}.count();
    const auto rate = [seconds](std::uint64_t count) {
      return static_cast<std::uint64_t>(std::llround(static_cast<double>(count) / seconds));
    };
    if (samples_.size() == samples_max) samples_.pop_front();
    samples_.push_back(
        {.time = now,
         .commands_per_second = rate(counters.commands - before.commands),
         .messages_per_second = rate(counters.messages - before.messages),
         .command_p50_us = quantile_us(before.command_seconds, counters.command_seconds, 0.5),
         .command_p99_us = quantile_us(before.command_seconds, counters.command_seconds, 0.99),
         .step_p99_us = quantile_us(before.step_seconds, counters.step_seconds, 0.99),
         .sync_p99_us = quantile_us(before.sync_seconds, counters.sync_seconds, 0.99)});
  }
  previous_ = counters;
  previous_time_ = now;
}

LoadSeries LoadHistory::series(SteadyClock::time_point now) const {
  LoadSeries series;
  for (const Sample& sample : samples_) {
    const auto age = std::chrono::floor<std::chrono::milliseconds>(now - sample.time);
    series.age_ms.push_back(static_cast<std::uint64_t>(age.count()));
    series.commands_per_second.push_back(sample.commands_per_second);
    series.messages_per_second.push_back(sample.messages_per_second);
    series.command_p50_us.push_back(sample.command_p50_us);
    series.command_p99_us.push_back(sample.command_p99_us);
    series.step_p99_us.push_back(sample.step_p99_us);
    series.sync_p99_us.push_back(sample.sync_p99_us);
  }
  return series;
}

}  // namespace parley::dashboard
