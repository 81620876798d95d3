// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/log_queue.h"

#include <algorithm>
#include <utility>

namespace parley {
namespace {

constexpr std::size_t log_line_overhead = 256;
/// Callers wait for at most this long at a time, and for one part in `log_wait_share` of all time.
constexpr Duration log_wait_max = 25ms;
constexpr int log_wait_share = 50;

}  // namespace

struct LogQueue::Losses {
  void count() {
    ++counts.dropped;
    ++unreported;
  }
  void report() {
    const std::uint64_t lines = unreported.exchange(0);
    has_failed = lines > 0 && !report_drops(lines);
    if (has_failed) unreported += lines;
  }

  Counts& counts;
  ReportDrops report_drops;
  std::atomic<std::uint64_t> unreported = 0;
  std::atomic<bool> is_report_queued = false;
  bool has_failed = false;  ///< The last write. It belongs to the queue's thread.
};

LogQueue::LogQueue(Counts& counts, ReportDrops report_drops)
    : losses_(new Losses{counts, std::move(report_drops)}) {}

void LogQueue::add(std::size_t bytes, bool is_error, Write write) {
  if (spooler_.queued_bytes() >= (is_error ? 2 * bytes_max : bytes_max)) {
    losses_->count();
    if (losses_->is_report_queued.exchange(true)) return;
    return spooler_.add(0, [losses = losses_] {
      losses->is_report_queued = false;
      losses->report();
    });
  }
  const bool is_first = losses_->counts.waiting++ == 0;
  spooler_.add(bytes + log_line_overhead, [losses = losses_, write = std::move(write)] {
    if (losses->has_failed) losses->report();
    if (!write()) {
      losses->count();
      losses->has_failed = true;
    }
    --losses->counts.waiting;
  });
  if (is_first) await_briefly();
}

void LogQueue::await_briefly() {
  const SteadyClock::time_point began = SteadyClock::now();
  std::unique_lock lock{mutex_};
  const Duration owed = std::max<Duration>(rested_at_ - began, {}) / log_wait_share;
  lock.unlock();
  if (owed >= log_wait_max) return;
  spooler_.await(log_wait_max - owed);
  const Duration waited = std::min<Duration>(SteadyClock::now() - began, log_wait_max);
  lock.lock();
  rested_at_ = std::max(rested_at_, began) + waited * log_wait_share;
}

}  // namespace parley
