// SPDX-License-Identifier: Apache-2.0
//
// The health of one running node: pings its peers, answers their pings, and turns what
// InstanceHealth concludes into the reason for /readyz, log lines and metrics. It only reads the
// node's machines, so it causes no write and no election. Belongs to the node's thread.
#pragma once

#include <string>
#include <vector>

#include "apps/host/health/instance_health.h"
#include "apps/host/health/peer_probes.h"
#include "apps/host/node/driver.h"
#include "apps/host/os/metrics.h"

namespace parley {

class NodeHealth {
 public:
  /// All arguments outlive it.
  NodeHealth(const Tables& tables, PrincipalId self, EventLoop& loop, const Driver& driver,
             Links& links);

  /// Precondition: the node has booted.
  void start();
  /// Takes in the instances that a reload has started or stopped.
  void follow_tables();
  /// The node is ready without the instances for which this holds, as they serve no client.
  void ignore_spares(std::function<bool(InstanceId)> is_spare) { is_spare_ = std::move(is_spare); }
  /// From now on the node reports itself as unavailable.
  void stop();
  /// Takes a frame for which is_heartbeat holds.
  void on_heartbeat(PrincipalId from, ByteView frame);

  /// Why the node cannot serve; empty when it can.
  /// With `only`, the other instances do not count.
  std::string unready_because(std::optional<InstanceId> only = std::nullopt);
  /// Null if this node does not host the instance, or if the instance has no quorum to watch.
  const InstanceHealth* find(InstanceId instance) const;
  /// Under a configuration master: how many members the object should have. Otherwise 0.
  std::size_t wanted_members(InstanceId instance) const;
  const PeerProbes& probes() const { return probes_; }
  void add_metrics(MetricsText& out);

 private:
  using Time = SteadyClock::time_point;

  /// An instance with a quorum: an object, or a program that is not a hierarchy.
  struct Watched {
    const InstanceRoute* route;
    const ReplicaReporter* replica;  ///< Null: the backend reports no leader.
    bool has_master;                 ///< A configuration master removes its failed members.
    InstanceHealth health;
    // What the log last said.
    std::optional<bool> had_quorum{};
    std::optional<InstanceHealth::Leader> leader{};
    SharedMembership membership{};
    std::uint64_t leader_changes = 0;
    bool is_suspended = false;
  };

  void on_tick();
  void observe(Time now);
  void on_suspended(Watched& watched, Time now);
  void ping(Time now);
  bool disk_stalled(Time now) const;
  void log_members(Watched& watched);
  void log_leader_and_quorum(Watched& watched, Time now);
  std::string participation_fault(const InstanceRoute& route) const;
  std::string quorum_fault(const Watched& watched, const InstanceHealth::Verdict& verdict) const;
  std::string name(PrincipalId node) const;
  std::string names(const PrincipalSet& nodes) const;

  const Tables& tables_;
  PrincipalId self_;
  const Driver& driver_;
  Links& links_;
  LoopTimer tick_;
  std::vector<Watched> watched_;
  PeerProbes probes_;
  std::function<bool(InstanceId)> is_spare_ = [](InstanceId) { return false; };
  bool running_ = false;
  std::uint32_t ticks_since_ping_ = 0;
  std::uint64_t syncs_ = 0;  ///< Completed when the disk was last seen to work,
  Time disk_worked_at_{};    ///< which was then.
};

}  // namespace parley
