// SPDX-License-Identifier: Apache-2.0
//
// Keeps a slow or blocked log from holding up the threads that write to it. Lines go through a
// bounded queue to another thread. What does not fit, or cannot be written, is dropped and counted.
//
// A caller waits briefly for its line, within a small share of its time. A log that works therefore
// has each line before the node acts on it, also if the process is killed next.
#pragma once

#include <atomic>
#include <mutex>

#include "apps/host/os/spooler.h"
#include "apps/host/os/steady_clock.h"

namespace parley {

class LogQueue {
 public:
  static constexpr std::size_t bytes_max = std::size_t{1} << 20;
  /// Both run on the queue's thread, and return whether they have written their line.
  using Write = std::function<bool()>;
  using ReportDrops = std::function<bool(std::uint64_t lines)>;

  /// What outlasts the queue. It may be read in a signal handler.
  struct Counts {
    std::atomic<std::uint64_t> dropped = 0;
    std::atomic<std::uint64_t> waiting = 0;
  };

  /// `counts` is never destroyed.
  LogQueue(Counts& counts, ReportDrops report_drops);

  /// An error may use twice the space, so that a flood of other lines does not displace it.
  void add(std::size_t bytes, bool is_error, Write write);
  /// Waits until all lines are written, unless the log is blocked.
  void flush() const { spooler_.await(Spooler::hung_after); }

 private:
  struct Losses;

  void await_briefly();

  std::shared_ptr<Losses> losses_;
  std::mutex mutex_;
  /// The time that callers have waited is paid off by then.
  SteadyClock::time_point rested_at_{};
  Spooler spooler_{"log"};
};

}  // namespace parley
