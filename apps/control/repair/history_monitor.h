// SPDX-License-Identifier: Apache-2.0
//
// Logs what a node knows about the histories of its objects (core/kernel/recovery), and explains
// why it does not serve one: it may not found a cluster, or its peers hold another history.
#pragma once

#include <map>
#include <string>

#include "apps/control/health/condition.h"
#include "apps/control/node_environment.h"
#include "apps/control/repair/provisional_store.h"

namespace parley {

namespace histories {
class ObjectHistory;
}  // namespace histories

/// Null if the node compares no history for the instance.
const histories::ObjectHistory* history_on(const Node& node, InstanceId instance);

/// Whether the object is new, and most running nodes do not have it yet. The node is ready without
/// it, because a rollout that waits for each node would never finish.
bool awaits_rollout(const Node& node, InstanceId object);
/// 0 if the object has no id on this node.
std::uint64_t history_id_on(const Node& node, InstanceId instance);

class HistoryMonitor {
 public:
  /// `environment` outlives the monitor. `other_cluster_peers` are the peers of other clusters that
  /// the kernel never hears.
  HistoryMonitor(NodeEnvironment& environment, std::function<PrincipalSet()> other_cluster_peers)
      : environment_(environment), other_cluster_peers_(std::move(other_cluster_peers)) {}

  /// Forbids a founding if the node has a sign that the cluster is not new.
  void prepare(Boot& boot);
  /// Whether the node is empty and could found a cluster, although a node that was added to it
  /// later has called. It then records that and restarts, and must hear no founder meanwhile.
  bool must_not_found() const;
  /// Whether such a node keeps calling, although this one has data and knows of no revision. If
  /// this one also has a quorum, that node has another history.
  bool is_called_by_later_node() const;
  /// The running peers that hold another history.
  PrincipalSet foreign_peers() const;
  PrincipalSet absent_founders() const { return provisional_.absent_founders(); }

  /// Logs what has changed.
  void poll();
  /// Whether peers with another history keep this node from serving the object.
  bool is_excluded(InstanceId instance) const;
  /// Adds the objects that their histories keep out of service.
  void report(std::optional<InstanceId> only, Conditions& out) const;

 private:
  struct Logged {
    std::uint64_t id = 0;
    std::string obstacle{};
    Duration since{};
    bool has_obstacle = false;
  };

  bool has_history() const;
  void watch_later_nodes();
  std::string obstacle_of(const InstanceRoute& route) const;
  std::string waiting_reason(const InstanceRoute& route) const;

  NodeEnvironment& environment_;
  const Node& node_ = environment_.kernel();
  std::function<PrincipalSet()> other_cluster_peers_;
  ProvisionalStore provisional_{environment_};
  FilePath data_beside_;    ///< Empty unless it forbids a founding.
  bool may_found_ = false;  ///< By the rule of its file.
  bool knows_of_growth_ = false;
  bool is_recovered_ = false;  ///< `parley recover` has begun the node's generation.
  std::uint64_t later_node_hellos_ = 0;
  Duration first_called_at_{};
  Duration last_called_at_{};
  std::map<InstanceId, Logged> logged_;
  PrincipalSet logged_foreign_;
  bool is_cluster_recorded_ = false;
};

}  // namespace parley
