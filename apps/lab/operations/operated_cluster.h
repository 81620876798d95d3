// SPDX-License-Identifier: Apache-2.0
//
// What the simulated operator, its actions and its checks share: the parts of a run, and the few
// questions that they ask about its nodes.
#pragma once

#include "apps/lab/simulate.h"
#include "apps/lab/world/simulated_hosts.h"
#include "apps/lab/world/storage_faults.h"
#include "apps/service/object_status.h"
#include "core/api/replica_status.h"
#include "core/kernel/recovery/history_exchange.h"

namespace parley::operations {

struct OperatedCluster {
  World& world;
  const Tables& tables;
  SimulatedHosts& hosts;
  StorageFaults& storage;
  OperatorMutation mutation;
  std::function<void(Violation)> violate;

  std::span<const InstanceRoute> objects() const {
    return std::span{tables.instances}.first(tables.deployment.objects.size());
  }
  const std::string& name(PrincipalId node) const {
    return tables.deployment.principals[node.value].name;
  }
  bool votes(PrincipalId node, InstanceId object) const {
    return world.alive(node) && world.kernel(node)->participation(object) == Participation::Voting;
  }
  /// All zero if the node is down, or if its backend reports nothing.
  ReplicaStatus status(PrincipalId node, InstanceId object) const {
    const auto* reporter =
        dynamic_cast<const ReplicaReporter*>(backend_in(world.machine(node, object)));
    return reporter == nullptr ? ReplicaStatus{} : reporter->replica_status();
  }
  std::uint64_t applied(PrincipalId node, InstanceId object) const {
    return status(node, object).committed;
  }
  /// Null unless the node runs and has an id for the object.
  const histories::HistoryState* history(PrincipalId node, InstanceId object) const {
    const auto* exchange =
        world.alive(node) ? histories::HistoryExchange::of(*world.kernel(node)) : nullptr;
    const histories::ObjectHistory* found = exchange == nullptr ? nullptr : exchange->find(object);
    const bool has_id = found != nullptr && found->state().stage == histories::Stage::Identified;
    return has_id ? &found->state() : nullptr;
  }
};

}  // namespace parley::operations
