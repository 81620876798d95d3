// SPDX-License-Identifier: Apache-2.0
#include "apps/host/code/watchdog.h"

#include <cstdlib>
#include <utility>

#include "apps/host/os/log.h"
#include "apps/host/os/sd_notify.h"

namespace parley {
namespace {

constexpr Duration watchdog_period = 250ms;
constexpr Duration stuck_after = 2500ms;  // An idle node makes progress every second.
constexpr Duration stuck_logged_after = 5s;
/// A call whose time depends on the size of the state may take this many times the limit.
constexpr int large_call_factor = 15;

}  // namespace

Watchdog::Watchdog(EventLoop& loop, Duration call_limit, bool owns_process)
    : call_limit_(call_limit),
      owns_process_(owns_process),
      feeds_systemd_(owns_process && std::getenv("WATCHDOG_USEC") != nullptr),
      timer_(loop, [this] { on_timer(); }) {}

void Watchdog::watch(CallMonitor& monitor) {
  if (owns_process_ || monitor.has_user_code()) CallMonitor::catch_crashes();
  nodes_.push_back({&monitor});
  timer_.start_after(watchdog_period);
}

void Watchdog::on_timer() {
  bool all_work = true;
  for (WatchedNode& node : nodes_) all_work = check(node) && all_work;
  if (all_work && feeds_systemd_) sd_notify("WATCHDOG=1");
  timer_.start_after(watchdog_period);
}

/// Returns whether the node may still be working.
bool Watchdog::check(WatchedNode& node) const {
  const CallMonitor::Sample sample = node.monitor->sample();
  const bool has_moved = std::exchange(node.progress, sample.progress) != sample.progress;
  node.stuck_for = has_moved ? 0s : node.stuck_for + watchdog_period;
  if (sample.call.empty()) return node.stuck_for < stuck_after;
  if (node.stuck_for == stuck_logged_after) {
    const auto log = sample.is_user_code && !sample.scales_with_state ? log_error : log_warning;
    log(node.monitor->node_name(), sample.call + " for " + std::to_string(node.stuck_for / 1s) +
                                       " s; the node does nothing else meanwhile");
  }
  const Duration limit = call_limit_ * (sample.scales_with_state ? large_call_factor : 1);
  const bool is_overdue = sample.is_user_code && limit > 0s && node.stuck_for >= limit;
  if (is_overdue || (sample.is_user_code && is_stopping_ && node.stuck_for >= stuck_after)) {
    node.monitor->abort_call(sample, is_overdue);
  }
  return node.stuck_for < stuck_after || (sample.scales_with_state && !is_overdue);
}

}  // namespace parley
