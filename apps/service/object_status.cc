// SPDX-License-Identifier: Apache-2.0
#include "apps/service/object_status.h"

#include "apps/service/feeding_backend.h"
#include "core/api/replica_status.h"
#include "core/kernel/deployment.h"
#include "core/objects/engine.h"

namespace parley {

ObjectStatus object_status_of(const Deployment& deployment, PrincipalId self,
                              const Machine* machine, const Membership& membership) {
  const auto name_of = [&all = deployment.principals](PrincipalId node) {
    return node.value < all.size() ? all[node.value].name : std::to_string(node.value);
  };
  ObjectStatus status{.epoch = membership.epoch.value};
  membership.members.for_each([&](PrincipalId node) { status.members.push_back(name_of(node)); });
  membership.learners.for_each([&](PrincipalId node) { status.learners.push_back(name_of(node)); });
  const auto* const engine = dynamic_cast<const ObjectEngine*>(machine);
  if (engine == nullptr) return status;
  const Standing& standing = engine->standing();
  std::optional<PrincipalId> leader = standing.owner;
  // Notes do not show that a leader stepped down, or who leads after a restart.
  const auto* const reporter = dynamic_cast<const ReplicaReporter*>(backend_in(engine));
  if (reporter != nullptr && (engine->is_byzantine() || membership.members.contains(self))) {
    const ReplicaStatus replica = reporter->replica_status();
    leader = replica.leads ? self : replica.follows;
  }
  if (leader) status.owner = name_of(*leader);
  status.cluster_version = engine->cluster_version();
  status.memory_used = engine->memory_used();
  if (engine->memory_quota() != no_memory_quota) status.memory_quota = engine->memory_quota();
  status.time = standing.time;
  status.log = standing.log;
  status.committed = standing.committed;
  return status;
}

const Machine* backend_in(const Machine* machine) {
  const auto* const engine = dynamic_cast<const ObjectEngine*>(machine);
  if (engine == nullptr) return nullptr;
  const auto* const wrapper = dynamic_cast<const FeedingBackend*>(&engine->backend());
  return wrapper == nullptr ? &engine->backend() : &wrapper->wrapped();
}

}  // namespace parley
