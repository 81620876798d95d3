// SPDX-License-Identifier: Apache-2.0
//
// Logs and measures what a node's recovery guard finds, and stops a node that cannot recover.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "apps/host/node/driver.h"
#include "apps/host/node/history_monitor.h"
#include "apps/host/os/event_loop.h"
#include "apps/host/os/metrics.h"
#include "apps/host/storage/stores.h"
#include "core/kernel/recovery/guard.h"

namespace parley {

class RecoveryMonitor {
 public:
  /// All references outlive the monitor. `refuse` is called at most once.
  RecoveryMonitor(EventLoop& loop, const Tables& tables, Driver& driver, const Stores& stores,
                  std::function<void(const Error&)> refuse);

  /// After the node's boot, and after each reload.
  void start() { poll(); }
  /// Makes the guard report the length of the logs to the peers now, before the node stops.
  void flush();
  void add_metrics(MetricsText& out) const;
  /// Why the node is not ready although it may reach a quorum; empty if nothing speaks against it.
  std::string unready_because(std::optional<InstanceId> only) const;

 private:
  struct Episode {
    SteadyClock::time_point began;
    Duration remind_after;
  };

  /// Whether the instance holds committed entries that contradict those of a peer.
  bool has_conflict(InstanceId instance) const;
  void poll();
  void watch_instance(const InstanceRoute& route);
  void watch_peers(const RecoveryGuard& guard);
  std::string describe_loss(const RecoveryGuard::Loss& loss) const;
  const std::string& name(PrincipalId node) const {
    return tables_.deployment.principals[node.value].name;
  }

  const Tables& tables_;
  Driver& driver_;
  const Stores& stores_;
  PrincipalId self_;
  std::function<void(const Error&)> refuse_;
  std::map<InstanceId, Episode> recovering_;
  std::map<PrincipalId, RecoveryGuard::StalePeer> logged_peers_;
  std::map<InstanceId, SteadyClock::time_point> suspected_since_;
  std::set<InstanceId> conflicts_;
  bool rolled_back_ = false;
  HistoryMonitor histories_{driver_.node()};
  LoopTimer timer_;
};

}  // namespace parley
