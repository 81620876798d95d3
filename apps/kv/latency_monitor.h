// SPDX-License-Identifier: Apache-2.0
//
// LATENCY: the slowest command of each second in which one reached the threshold, and the
// histograms of CommandStatistics. The only event is `command`. Pure and bounded.
#pragma once

#include <deque>

#include "apps/kv/command_statistics.h"
#include "apps/service/data_commands.h"

namespace parley::resp {

class LatencyMonitor {
 public:
  std::int64_t threshold_ms = 0;  ///< The setting latency-monitor-threshold; 0: off.

  bool is_slow(Duration took) const { return threshold_ms > 0 && took / 1ms >= threshold_ms; }
  void add(std::uint64_t unix_seconds, Duration took);
  /// Precondition: the words are LATENCY and a subcommand.
  CommandReply answer(const Words& words, const DataCommands& commands,
                      const CommandStatistics& statistics);

 private:
  struct Sample {
    std::uint64_t unix_seconds;
    std::int64_t took_ms;
  };

  std::string summary() const;

  std::deque<Sample> samples_;  ///< Oldest first.
  std::int64_t worst_ms_ = 0;
};

}  // namespace parley::resp
