// SPDX-License-Identifier: Apache-2.0
#include "apps/control/recover/unreached_nodes.h"

#include "apps/control/health/condition.h"
#include "apps/control/status/cluster_conditions.h"

namespace parley::recover {
namespace {

enum class Sighting : std::uint8_t {
  Harmless,  ///< Nothing shows that it runs, or it has no copy.
  Running,
  Serving,
};

bool is_reached_by_a_peer(const std::string& name, const dashboard::ClusterStatus& status) {
  return std::ranges::any_of(status.nodes, [&](const dashboard::NodeStatus& peer) {
    return peer.answers() && peer.report &&
           std::ranges::any_of(peer.report->links, [&](const dashboard::PeerLink& link) {
             return link.peer == name && link.answers;
           });
  });
}

Sighting sighting_of(const dashboard::NodeStatus& node, const dashboard::ClusterStatus& status) {
  if (!node.answers() || !node.report)
    return is_reached_by_a_peer(node.name, status) ? Sighting::Running : Sighting::Harmless;
  const dashboard::NodeReport& report = *node.report;
  // A node that is still starting lists no instances, and may have any.
  Sighting found = report.instances.empty() && node.state != dashboard::NodeState::Ready
                       ? Sighting::Running
                       : Sighting::Harmless;
  for (const dashboard::InstanceView& view : report.instances) {
    const auto instance =
        std::ranges::find(status.instances, view.name, &dashboard::InstanceStatus::name);
    if (instance != status.instances.end() && instance->kind != "object") continue;
    if (view.available) return Sighting::Serving;
    const bool is_empty =
        std::ranges::any_of(report.conditions, [&](const dashboard::ConditionView& each) {
          return each.name == rule_of(ConditionKind::NoData).name &&
                 (each.instance.empty() || each.instance == view.name);
        });
    if (!is_empty) found = Sighting::Running;
  }
  return found;
}

}  // namespace

Status check_unreached_nodes(const RecoveryView& plan, const dashboard::ClusterStatus& status) {
  std::vector<std::string> running;
  std::vector<std::string> serving;
  for (const dashboard::NodeStatus& node : status.nodes) {
    // The plan names the nodes with another history, and leaves their data alone.
    if (std::ranges::contains(plan.survivors, node.name) ||
        (plan.details && std::ranges::contains(plan.details->foreign, node.name)))
      continue;
    const Sighting sighting = sighting_of(node, status);
    if (sighting != Sighting::Harmless)
      (sighting == Sighting::Serving ? serving : running).push_back(node.name);
  }
  if (!serving.empty()) {
    return Error{ErrorCode::Configuration,
                 "nothing was changed, because the store is still served by " +
                     dashboard::listed_names(serving) +
                     ", which this node cannot reach over its links. A recovery would discard the "
                     "writes that it has missed. Repair the network; see `parley status`"};
  }
  if (running.empty()) return {};
  return Error{ErrorCode::Unavailable,
               "nothing was changed, because " + dashboard::listed_names(running) +
                   (running.size() == 1 ? " runs" : " run") +
                   " and may have later writes, but this node gets no answer over its links. Wait "
                   "for a node that is starting, or repair the network. Stop a node only if it is "
                   "empty or has left the cluster; see `parley status`"};
}

}  // namespace parley::recover
