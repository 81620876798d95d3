// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/matrix/simulated_health.h"

#include "core/kernel/recovery/guard.h"

namespace parley::matrix {

SimulatedHealth::SimulatedHealth(World& world, SimulatedHosts& hosts)
    : world_(world), hosts_(hosts) {
  ping_all();
}

void SimulatedHealth::follow_tables(PrincipalId node) {
  const Tables& tables = hosts_.service(node).tables();
  std::erase_if(nodes_[node], [&](const auto& each) {
    const InstanceRoute* const route = tables.instance(each.first);
    return route == nullptr || !route->hosts.contains(node);
  });
  for (const InstanceRoute& route : tables.instances) {
    if (route.hosts.contains(node)) nodes_[node].try_emplace(route.id, route.id, node);
  }
}

InstanceHealth::Time SimulatedHealth::time_at(PrincipalId node) const {
  return InstanceHealth::Time{hosts_.service(node).driver().now()};
}

InstanceHealth::View SimulatedHealth::view_at(PrincipalId node, InstanceId object) const {
  const Node& kernel = *world_.kernel(node);
  if (kernel.suspension(object) != nullptr)
    return {.membership = kernel.membership(object), .is_suspended = true};
  InstanceHealth::View view{
      .available = kernel.participation(object) == Participation::Voting,
      .membership = kernel.membership(object),
      .recovering = kernel.participation(object) == Participation::Recovering,
      .is_byzantine = hosts_.service(node).tables().deployment.object(object)->is_byzantine()};
  const auto* reporter = dynamic_cast<const ReplicaReporter*>(backend_in(kernel.machine(object)));
  if (reporter != nullptr) view.replica = reporter->replica_status();
  return view;
}

void SimulatedHealth::ping_all() {
  constexpr Duration ping_interval = 100ms;
  hosts_.schedule(ping_interval, [this] { ping_all(); });
  for (auto& [node, objects] : nodes_) {
    for (auto& [object, health] : objects) health.observe(time_at(node), view_at(node, object));
  }
  for (auto& [node, objects] : nodes_) {
    const InstanceHealth::Time now = time_at(node);
    for (auto& [object, health] : objects) {
      for (const PrincipalId peer : health.peers(now).members()) {
        if (!nodes_.contains(peer) || !nodes_.at(peer).contains(object) ||
            world_.network().blocked(node, peer))
          continue;
        health.on_report(now, peer, now, nodes_.at(peer).at(object).report(time_at(peer)));
      }
    }
  }
}

std::string SimulatedHealth::unready_reason(PrincipalId node) const {
  const RecoveryGuard* guard = world_.kernel(node)->recovery_guard();
  for (const auto& [object, health] : nodes_.at(node)) {
    if (hosts_.service(node).serving(object) != object) continue;
    const std::string label =
        "object " + hosts_.service(node).tables().deployment.object(object)->name;
    const InstanceHealth::Verdict verdict = health.verdict(time_at(node));
    if (!health.view().available) return label + ": this node does not vote";
    if (guard != nullptr && guard->suspects_fork(object)) return label + ": entries may conflict";
    if (!verdict.has_quorum) return label + ": no quorum";
    if (verdict.far_behind) return label + ": far behind the leader";
  }
  return {};
}

bool SimulatedHealth::leads(PrincipalId node, InstanceId object) const {
  const auto health = nodes_.at(node).find(hosts_.service(node).serving(object));
  return health != nodes_.at(node).end() && health->second.verdict(time_at(node)).is_leader;
}

MemberChanger::Progress SimulatedHealth::progress_seen_by(PrincipalId node) const {
  return [this, node](InstanceId object, PrincipalId peer,
                      Duration since) -> std::optional<std::uint64_t> {
    const InstanceHealth& health = nodes_.at(node).at(object);
    const InstanceReport own = health.report(time_at(node));
    const InstanceReport* report =
        peer == node ? &own : health.report_since(peer, InstanceHealth::Time{since});
    if (report == nullptr || !report->available) return std::nullopt;
    return report->committed;
  };
}

}  // namespace parley::matrix
