// SPDX-License-Identifier: Apache-2.0
//
// The health of one running node: pings its peers, answers their pings, and turns what
// InstanceHealth concludes into conditions and log lines. It only reads the node's machines, so it
// causes no write and no election.
#pragma once

#include <string>
#include <vector>

#include "apps/control/code/peer_filter.h"
#include "apps/control/health/condition.h"
#include "apps/control/health/instance_health.h"
#include "apps/control/health/peer_probes.h"
#include "apps/control/node_environment.h"
#include "apps/service/member_changer.h"

namespace parley {

class LostLogs;

class NodeHealth {
 public:
  /// An instance with a quorum: an object, or a program that is not a hierarchy.
  struct Watched {
    const InstanceRoute* route;
    const ReplicaReporter* replica;  ///< Null: the backend reports no leader.
    bool has_master;                 ///< A configuration master removes its failed members.
    InstanceHealth health;
    // What the log last said.
    bool had_quorum = false;  ///< At any time since the start.
    std::optional<ConditionKind> outage{};
    std::optional<InstanceHealth::Leader> leader{};
    SharedMembership membership{};
    std::uint64_t leader_changes = 0;
    bool is_suspended = false;
  };

  /// The references outlive it.
  NodeHealth(NodeEnvironment& environment, const PeerFilter& codes, LostLogs& losses);

  /// Precondition: the node has booted.
  void start();
  /// Takes in the instances that a reload has started or stopped.
  void follow_tables();
  /// From now on the node reports itself as unavailable.
  void stop();
  /// Takes a frame for which is_heartbeat holds.
  void on_heartbeat(PrincipalId from, ByteView frame);

  /// Adds why the node cannot serve. With `only`, the other instances do not count.
  void report(std::optional<InstanceId> only, Conditions& out);
  /// Null if this node does not host the instance, or if the instance has no quorum to watch.
  const InstanceHealth* find(InstanceId instance) const;
  /// Whether every member that answers this node's pings is available for the instance.
  bool counts_answering_members(InstanceId instance) const;
  /// Under a configuration master: how many members the object should have. Otherwise 0.
  std::size_t wanted_members(InstanceId instance) const;
  /// The object's replicas whose disks have no room for more data.
  PrincipalSet full_replicas(InstanceId object) const;
  /// As LostLogs::participation.
  Participation participation(InstanceId instance) const;
  const PeerProbes& probes() const { return probes_; }
  /// Takes the progress of peers from their replies to this node's pings.
  MemberChanger::Progress progress() const;
  /// Observes all instances again.
  const std::vector<Watched>& instances();
  Duration now() const { return environment_.now(); }

 private:
  using Time = InstanceHealth::Time;

  void on_tick();
  void observe(Time now);
  void on_suspended(Watched& watched, Time now);
  void ping(Time now);
  bool disk_stalled(Time now) const;
  void log_members(Watched& watched);
  void log_leader_and_quorum(Watched& watched, Time now);
  bool is_spare(InstanceId instance) const;
  std::optional<Condition> participation_fault(const InstanceRoute& route) const;
  std::string missing_members(const Watched& watched, const InstanceHealth::Verdict& verdict) const;
  std::string missing_evidence(const InstanceHealth::View& view) const;
  Condition quorum_fault(const Watched& watched, const InstanceHealth::Verdict& verdict,
                         const std::string& headline) const;

  NodeEnvironment& environment_;
  const PeerFilter& codes_;
  LostLogs& losses_;
  const Tables& tables_ = environment_.tables();
  const Node& kernel_ = environment_.kernel();
  PrincipalId self_ = environment_.self();
  std::unique_ptr<ServiceDriver::Timer> tick_;
  std::vector<Watched> watched_;
  PeerProbes probes_;
  bool running_ = false;
  std::uint32_t ticks_since_ping_ = 0;
  std::uint64_t syncs_ = 0;  ///< Completed when the disk was last seen to work,
  Time disk_worked_at_{};    ///< which was then.
};

}  // namespace parley
