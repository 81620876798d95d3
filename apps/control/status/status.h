// SPDX-License-Identifier: Apache-2.0
//
// The status of a running deployment, as `GET /status` returns it and as the dashboard and
// `parley status` show it. Each node writes a NodeReport about itself. The node that is asked
// collects the reports and draws its conclusions from the fresh ones only (summary.h).
// The field names are those of the JSON; status.d.ts declares them for the page.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "apps/text/recent_event.h"

namespace parley::dashboard {

/// A node shows at most this many nodes, and asks no others.
inline constexpr std::size_t shown_nodes_max = 32;

/// One column per quantity and one row per second, oldest first. A latency of 0 means no sample.
struct LoadSeries {
  std::vector<std::uint64_t> age_ms{};  ///< When the report was written.
  std::vector<std::uint64_t> commands_per_second{};
  std::vector<std::uint64_t> messages_per_second{};
  std::vector<std::uint64_t> command_p50_us{};
  std::vector<std::uint64_t> command_p99_us{};
  std::vector<std::uint64_t> step_p99_us{};
  std::vector<std::uint64_t> sync_p99_us{};
};

struct LoadedPlugin {
  std::string kind{};
  std::string name{};
  std::string version{};
};

struct Firings {
  std::string transition{};
  std::uint64_t count = 0;
};

struct GroupMember {
  std::string host{};          ///< The component, or the leader of the member group.
  std::uint32_t position = 0;  ///< Of the member group, on the level below.
  bool full = false;
};

/// An entity of a hierarchy. The first member leads it.
struct Group {
  std::uint32_t level = 0;  ///< The members of level 0 are components.
  std::uint32_t position = 0;
  std::uint64_t epoch = 0;
  std::vector<GroupMember> members{};
};

/// The latest comparison of an object's replicas.
struct Comparison {
  std::string outcome{};  ///< A word of ComparisonOutcome; empty if the node takes no part.
  std::string summary{};
  std::uint64_t position = 0;
  std::uint64_t age_seconds = 0;
};

/// How many more nodes may fail before an object stops taking writes.
struct Tolerance {
  std::int64_t failures = -1;       ///< -1: unknown.
  bool assumes_majorities = false;  ///< The backend does not state its quorums.
  std::string limited_by{};         ///< What tolerates fewer failures than the members do.
};

struct PeerLink {
  std::string peer{};
  bool answers = false;
  std::uint64_t round_trip_us = 0;
};

struct BackupAge {
  std::string object{};
  bool exists = false;  ///< If not, the age counts from the node's first attempt.
  bool is_late = false;
  std::uint64_t age_seconds = 0;
  std::string failure{};  ///< Why its disk or bucket does not take the backup at present.
};

/// See apps/control/health/condition.h.
struct ConditionView {
  std::string name{};
  std::string effect{};
  std::string node{};      ///< Set if that node has reported the condition about itself.
  std::string instance{};  ///< May be empty.
  std::string detail{};
  std::string remedy{};
};

/// A fault that no other one explains, with what to do about it. See diagnosis.h.
struct Diagnosis {
  std::string condition{};
  std::string effect{};
  std::string cause{};
  std::string next_step{};
};

struct Addresses {
  std::string link{};
  std::string redis{};
  std::string http{};
  std::map<std::string, std::string> frontends{};  ///< The ports of plugins, by name.
};

/// The cache databases of a store. The counts begin when a replica is loaded.
struct Caches {
  bool exist = false;
  std::uint64_t evictable_bytes = 0;  ///< A part of `quota_used_bytes`.
  std::uint64_t evictions = 0;
  std::uint64_t hits = 0;  ///< Of the reads that one replica executes. A summary adds them up.
  std::uint64_t misses = 0;
  std::uint64_t logged_hits = 0;  ///< Of the reads that every replica executes.
  std::uint64_t logged_misses = 0;
};

/// The part of the quota that eviction cannot free, of an InstanceView or an InstanceStatus.
std::uint64_t unevictable_bytes(const auto& instance) {
  return instance.quota_used_bytes -
         std::min(instance.quota_used_bytes, instance.caches.evictable_bytes);
}

/// An object or a program, as one node sees it.
struct InstanceView {
  std::string name{};
  std::string role{};  ///< leader, follower, member, learner, standby, client, or a program's role.
  /// The node has a quorum or, in a hierarchy, is a full member.
  bool available = false;
  bool leads = false;
  std::uint64_t term = 0;
  std::map<std::string, std::uint64_t> follower_lag{};  ///< On the leader, in entries.
  std::uint64_t quota_used_bytes = 0;
  std::uint64_t quota_bytes = 0;  ///< 0: there is no quota.
  std::vector<Firings> firings{};
  std::vector<Group> groups{};  ///< Those in which this node acts for a member.
  std::string leader{};         ///< The leader that this node knows; empty: none.
  Comparison comparison{};
  /// Empty, "freezing", or "frozen" once the node may be restarted with other code.
  std::string upgrade{};
  Tolerance tolerance{};
  std::vector<std::string> relies_on{};  ///< The nodes that `tolerance` counts as working.
  std::uint64_t vacancies = 0;           ///< How many members the object has fewer than it should.
  std::int64_t keys = -1;                ///< -1: unknown.
  bool has_conflict = false;             ///< The node's entries contradict those of a peer.
  Caches caches{};
  /// Those of `relies_on` that work in the object or in its configuration master, but not in both.
  std::vector<std::string> partly_counted{};
};

struct NodeReport {
  std::string version{};
  std::string config_hash{};
  std::uint64_t uptime_seconds = 0;
  std::string unready_because{};  ///< Empty: the node is ready.
  bool serves_clients = false;    ///< It has a port for clients.
  std::uint64_t clients = 0;
  std::uint64_t memory_resident_bytes = 0;  ///< Of the whole process.
  std::uint64_t memory_limit_bytes = 0;
  std::uint64_t data_bytes = 0;  ///< The files in the node's data directory.
  std::uint64_t disk_free_bytes = 0;
  std::uint64_t disk_total_bytes = 0;
  std::vector<InstanceView> instances{};
  std::vector<LoadedPlugin> plugins{};
  LoadSeries load{};
  std::vector<RecentEvent> events{};
  bool store_damaged = false;  ///< The scrub has found damage that is not repaired yet.
  /// Empty unless the node refuses writes for lack of disk space, on itself or on a replica.
  std::string writes_refused_because{};
  bool disk_full = false;      ///< Its own disk has no room for more data.
  std::uint64_t revision = 0;  ///< 0: `parley apply` has never run.
  std::string change{};  ///< Such as "is at step 2 of 3: ...". Empty: the revision is applied.
  bool revision_refused = false;  ///< The node cannot run that revision.
  std::vector<PeerLink> links{};  ///< To the peers that the node pings.
  std::vector<BackupAge> backups{};
  std::map<std::string, std::int64_t> certificate_seconds_left{};  ///< By certificate.
  std::map<std::string, std::uint64_t> commands{};  ///< By name, since the node started.
  std::map<std::string, std::uint64_t> errors{};    ///< By the code of the reply.
  bool refused_for_memory = false;  ///< A client's write got -OOM within the last minute.
  std::string quota_warning{};   ///< Empty unless the configured quota is too large for the node.
  bool refuses_clients = false;  ///< The Redis port is full, or has just turned a client away.
  std::vector<std::string> unapplied_plugins{};  ///< Their files differ from what the node runs.
  std::vector<std::string> mixed_builds{};       ///< Objects for which a peer has another build.
  /// Why the node is not ready. Releases up to 0.3.0 report only `unready_because`.
  std::vector<ConditionView> conditions{};
  std::vector<std::string> other_histories{};  ///< The running peers that hold one.
  std::vector<std::string> absent_founders{};  ///< The store is provisional until they have joined.
  bool founds_by_majority =
      false;  ///< Its file lets empty nodes found a store without a silent one.
  /// The certificates, such as "link" or "Redis", whose files have changed and cannot be used.
  std::vector<std::string> refused_certificates{};
  std::uint64_t pause_ms_left = 0;  ///< Of a CLIENT PAUSE; 0: none is in force.
  bool pause_holds_reads = false;
};

/// From the least to the most that is known about a node.
enum class NodeState : std::uint8_t {
  Unreachable,  ///< It does not answer, and there is no earlier report.
  Stale,        ///< It did not answer this time. Its last report is kept, without `instances`.
  Unready,
  Ready,
};

struct NodeStatus {
  std::string name{};
  NodeState state = NodeState::Unreachable;
  std::string reason{};      ///< Why it is not ready.
  std::uint64_t age_ms = 0;  ///< Since the report was asked for.
  std::optional<NodeReport> report{};
  Addresses addresses{};

  bool answers() const { return state >= NodeState::Unready; }
};

/// An object or a program, according to the nodes that answer.
struct InstanceStatus {
  std::string name{};
  std::string kind{};  ///< object, program, hierarchy or dapp.
  std::vector<std::string> plugins{};
  bool available = false;
  std::string leader{};  ///< Empty: no node that answers is the leader.
  std::uint64_t term = 0;
  std::map<std::string, std::uint64_t> follower_lag{};
  std::uint64_t quota_used_bytes = 0;
  std::uint64_t quota_bytes = 0;
  std::vector<Firings> firings{};  ///< Summed over the nodes.
  std::vector<Group> groups{};     ///< From the root down, each in its latest epoch.
  /// Under a Byzantine backend, a claim counts only if one of these trusted nodes makes it, or
  /// more than `faulty_max` replicas.
  std::vector<std::string> clients{};
  std::uint64_t faulty_max = 0;
  Comparison comparison{};
  Tolerance tolerance{};
  std::uint64_t vacancies = 0;
  std::int64_t keys = -1;
  Caches caches{};

  /// NAME#NUMBER is the other instance of a handover, which clients do not depend on.
  bool is_spare() const { return name.contains('#'); }
};

struct RouteStage {
  std::string disseminator{};
  std::string escalate_after{};
};

/// How the statements of an instance travel from any node in `from` to any other node in `to`.
struct Route {
  std::string instance{};
  std::vector<std::string> from{};
  std::vector<std::string> to{};
  std::string link{};
  std::vector<std::string> mechanisms{};  ///< The first is used to send; all are accepted.
  std::vector<std::string> non_repudiation{};
  std::vector<RouteStage> dissemination{};  ///< Empty: to all recipients at once.
};

enum class ClusterHealth : std::uint8_t {
  Unavailable,  ///< No node answers, or an instance is available on none of those that do.
  Degraded,     ///< Some part has a fault or is missing, or writes are refused.
  Partial,      ///< The shown nodes are ready, but the deployment has more.
  Healthy,
};

struct ClusterStatus {
  std::string deployment{};
  std::string observer{};  ///< The node that collected the reports.
  ClusterHealth health = ClusterHealth::Unavailable;
  std::string summary{};
  std::vector<std::string> warnings{};
  std::uint64_t nodes_total = 0;
  std::vector<NodeStatus> nodes{};
  std::vector<InstanceStatus> instances{};
  std::vector<Route> routes{};  ///< Between the shown nodes, in the observer's configuration.
  /// Nodes that the operator has removed from all objects. They are in `nodes` only if they answer.
  std::vector<std::string> removed{};
  /// `health`, `summary` and `warnings` follow from these.
  std::vector<ConditionView> conditions{};
  std::vector<std::string> notes{};  ///< Advice on settings, and a pause. No note affects `health`.
  std::string impact{};  ///< The `summary` without the causes: what is ready, served and tolerated.
  std::vector<Diagnosis> diagnoses{};  ///< The faults first, and then the warnings.
};

}  // namespace parley::dashboard
