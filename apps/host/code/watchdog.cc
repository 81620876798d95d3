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
constexpr Duration restart_time_max = 900s;  // As TimeoutStartSec of the systemd unit.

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

void Watchdog::on_restarting() const {
  if (feeds_systemd_) sd_notify("WATCHDOG_USEC=" + std::to_string(restart_time_max / 1us));
}

void Watchdog::on_ready() const {
  const char* const configured = std::getenv("WATCHDOG_USEC");
  if (feeds_systemd_ && !is_stopping_ && configured != nullptr)
    sd_notify(std::string{"WATCHDOG_USEC="} + configured);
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
  const bool is_overdue = limit > 0s && node.stuck_for >= limit;
  const bool delays_stop =
      is_stopping_ && limit > 0s && !sample.scales_with_state && node.stuck_for >= stuck_after;
  if (sample.is_user_code && (is_overdue || delays_stop))
    node.monitor->abort_call(sample, is_overdue);
  const bool may_take_long = (sample.is_user_code && limit > 0s) || sample.scales_with_state;
  return node.stuck_for < stuck_after || (may_take_long && !is_overdue);
}

}  // namespace parley
