// SPDX-License-Identifier: Apache-2.0
//
// Watches the nodes of a process from the host's thread. It logs a call that takes long, ends the
// process if a user's object exceeds [plugins] call_limit, and feeds systemd's watchdog while every
// node makes progress. It counts its own rounds, so a paused process blames no plugin.
#pragma once

#include <vector>

#include "apps/host/code/call_monitor.h"

namespace parley {

class Watchdog {
 public:
  Watchdog(EventLoop& loop, Duration call_limit, bool owns_process);

  /// `monitor` outlives the loop's run.
  void watch(CallMonitor& monitor);
  /// From now on, a user's method cannot delay the end of the process for long.
  void on_stopping() { is_stopping_ = owns_process_; }
  /// Extends systemd's timeout until the next host of this process calls on_ready.
  void on_restarting() const;
  void on_ready() const;

 private:
  struct WatchedNode {
    CallMonitor* monitor;
    std::uint64_t progress = 0;
    Duration stuck_for{};
  };

  void on_timer();
  bool check(WatchedNode& node) const;

  Duration call_limit_;
  bool owns_process_;
  bool feeds_systemd_;
  bool is_stopping_ = false;
  std::vector<WatchedNode> nodes_;
  LoopTimer timer_;
};

}  // namespace parley
