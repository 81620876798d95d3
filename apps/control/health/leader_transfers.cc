// SPDX-License-Identifier: Apache-2.0
#include "apps/control/health/leader_transfers.h"

#include <algorithm>

#include "apps/service/member_changer.h"
#include "apps/service/object_service.h"
#include "apps/service/resp_settings.h"
#include "core/kernel/wires.h"

namespace parley {
namespace {

constexpr Duration spread_interval = 1s;
constexpr Duration transfer_request_interval = 10ms;
/// Until its peers know of the change, the node still redirects the calls that they forward.
constexpr Duration redirection_time = 100ms;

/// A configuration master is nearly idle, so its leader is no load.
bool masters_another_object(const Tables& tables, InstanceId object) {
  return std::ranges::any_of(tables.instances, [&](const InstanceRoute& route) {
    const Wire* wire = wire_from(port_configuration, route.wires);
    return wire != nullptr && wire->to == object;
  });
}

}  // namespace

LeaderTransfers::LeaderTransfers(NodeEnvironment& environment, const NodeHealth& health)
    : environment_(environment),
      health_(health),
      tick_(environment.driver().make_timer([this] { spread(); })) {}

void LeaderTransfers::start() {
  tick_->start_after(spread_interval);
}

PrincipalSet LeaderTransfers::working_peers(InstanceId object) const {
  PrincipalSet peers;
  health_.find(object)->verdict(environment_.now()).available.for_each([&](PrincipalId peer) {
    if (peer != objects_.self() && environment_.is_linked(peer)) peers.insert(peer);
  });
  return peers;
}

LeaderSpreader::Placement LeaderTransfers::placement_of(InstanceId object) const {
  const InstanceHealth& health = *health_.find(object);
  const InstanceHealth::Verdict verdict = health.verdict(environment_.now());
  LeaderSpreader::Placement placement{object, health.view().membership->members};
  if (!verdict.is_leader) {
    placement.leader = health.view().replica->follows;
    return placement;
  }
  placement.leader = objects_.self();
  (working_peers(object) - health_.full_replicas(object)).for_each([&](PrincipalId peer) {
    if (awaits_transfer(objects_.driver(), object, {PrincipalSet{peer}}))
      placement.candidates.insert(peer);
  });
  return placement;
}

/// The others go on writing, so this node may soon be unable to append. That would cost an
/// election.
void LeaderTransfers::leave_full_disk() {
  for (const auto& supervisor : objects_.supervisors()) {
    const InstanceRoute& route = supervisor->route();
    const PrincipalSet full = health_.full_replicas(route.id);
    const InstanceHealth* const health = health_.find(route.id);
    if (!full.contains(objects_.self()) || health == nullptr ||
        !health->verdict(environment_.now()).is_leader)
      continue;
    if (pursue_transfer(objects_.driver(), route.id, {working_peers(route.id) - full})) {
      environment_.log(LogLevel::Info,
                       "object " + route.name +
                           ": transferring the leadership, because this node's disk is full");
    }
  }
}

void LeaderTransfers::spread() {
  tick_->start_after(spread_interval);
  leave_full_disk();
  const Tables& tables = objects_.tables();
  if (!tables.deployment.spread_leaders) return;
  std::vector<LeaderSpreader::Placement> placements;
  for (const InstanceRoute& route : tables.instances) {
    if (base_name(route.name) != route.name) return;  // A handover would count its object twice.
    const InstanceHealth* health = health_.find(route.id);
    const bool keeps_leader =
        health != nullptr && health->view().replica && health->view().replica->heartbeat > 0s;
    if (!keeps_leader || masters_another_object(tables, route.id)) continue;
    // Clients follow the leader of their store, so it moves last.
    const bool is_store = is_served_store(tables.deployment, route.name);
    placements.insert(is_store ? placements.begin() : placements.end(), placement_of(route.id));
  }
  const auto move = spreader_.next_move(objects_.driver().now(), placements);
  if (!move) return;
  environment_.log(LogLevel::Info, "object " + tables.instance(move->object)->name +
                                       ": transferring the leadership to " +
                                       member_name(tables, move->to) +
                                       ", which leads fewer objects");
  pursue_transfer(objects_.driver(), move->object, {PrincipalSet{move->to}});
}

bool LeaderTransfers::leave() {
  const Duration now = objects_.driver().now();
  if (now >= next_request_) {
    next_request_ = now + transfer_request_interval;
    for (const InstanceRoute& route : objects_.tables().instances) {
      if (health_.find(route.id) != nullptr &&
          pursue_transfer(objects_.driver(), route.id, {working_peers(route.id), true}))
        leaves_at_ = now + redirection_time;
    }
  }
  return now >= leaves_at_;
}

}  // namespace parley
