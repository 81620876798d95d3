// SPDX-License-Identifier: Apache-2.0
//
// The last two minutes of a node's throughput and latency, so that the charts are filled as soon
// as the page opens. It takes a reading of the node's existing counters once a second, and adds
// no work to a request. Quantiles are interpolated within the buckets of the histograms.
#pragma once

#include <deque>
#include <optional>

#include "apps/control/status/status.h"
#include "apps/host/os/histogram.h"
#include "apps/host/os/steady_clock.h"

namespace parley::dashboard {

/// Totals since the node started.
struct LoadCounters {
  std::uint64_t commands = 0;
  std::uint64_t messages = 0;
  DurationHistogram command_seconds;
  DurationHistogram step_seconds;
  DurationHistogram sync_seconds;
};

class LoadHistory {
 public:
  static constexpr std::size_t samples_max = 120;

  void observe(SteadyClock::time_point now, const LoadCounters& counters);
  LoadSeries series(SteadyClock::time_point now) const;

 private:
  struct Sample {
    SteadyClock::time_point time;
    std::uint64_t commands_per_second;
    std::uint64_t messages_per_second;
    std::uint64_t command_p50_us;
    std::uint64_t command_p99_us;
    std::uint64_t step_p99_us;
    std::uint64_t sync_p99_us;
  };

  std::optional<LoadCounters> previous_;
  SteadyClock::time_point previous_time_{};
  std::deque<Sample> samples_;
};

}  // namespace parley::dashboard
