// SPDX-License-Identifier: Apache-2.0
//
// Logs what a node knows about the histories of its objects (core/kernel/recovery), and explains
// why it does not serve one: it may not found a cluster, or its peers hold another history.
#pragma once

#include <map>
#include <string>

#include "apps/host/os/metrics.h"
#include "apps/host/os/steady_clock.h"
#include "core/kernel/node.h"

namespace parley {

/// Whether the object is new, and most running nodes do not have it yet. The node is ready without
/// it, because a rollout that waits for each node would never finish.
bool awaits_rollout(const Node& node, InstanceId object);

class HistoryMonitor {
 public:
  /// `node` outlives the monitor.
  explicit HistoryMonitor(const Node& node) : node_(node) {}

  /// Logs what has changed.
  void poll();
  /// Whether peers with another history keep this node from serving the object.
  bool is_excluded(InstanceId instance) const;
  /// Empty if the histories are no obstacle.
  std::string unready_because(std::optional<InstanceId> only) const;
  void add_metrics(MetricsText& out) const;

 private:
  struct Logged {
    std::uint64_t id = 0;
    std::string obstacle{};
    SteadyClock::time_point since{};
    bool has_obstacle = false;
  };

  std::string obstacle_of(const InstanceRoute& route) const;
  std::string waiting_reason(const InstanceRoute& route) const;
  std::string names(const PrincipalSet& nodes) const;

  const Node& node_;
  std::map<InstanceId, Logged> logged_;
  PrincipalSet logged_foreign_;
};

}  // namespace parley
