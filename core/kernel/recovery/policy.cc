// SPDX-License-Identifier: Apache-2.0
#include "core/kernel/recovery/policy.h"

#include <algorithm>

#include "core/api/configuration.h"
#include "core/kernel/recovery/history_exchange.h"
#include "core/kernel/wires.h"

namespace parley::recovery {
namespace {

/// Whether the node is a learner or standby of an object whose members are fixed.
bool never_votes(const Tables& tables, const InstanceRoute& route, PrincipalId self) {
  const ObjectEntry& object = *tables.deployment.object(route.id);
  const bool reconfigures =
      (tables.backend_guarantees(object) & PARLEY_GUARANTEE_RECONFIGURES) != 0 ||
      wire_from(port_configuration, route.wires) != nullptr;
  return !reconfigures && !route.membership->members.contains(self);
}

}  // namespace

bool is_durable(const Tables& tables, const InstanceRoute& route) {
  const StoreFactory* store = tables.catalogue->store(route.store.name);
  return store != nullptr && store->durable();
}

OnDataLoss on_data_loss(const Tables& tables, const InstanceRoute& route, PrincipalId self) {
  if (tables.deployment.object(route.id) == nullptr) {
    if (route.store.name.empty()) return OnDataLoss::Rejoin;  // This includes every DApp.
    const bool in_hierarchy = !tables.deployment.program(route.id)->topology.empty();
    return in_hierarchy ? OnDataLoss::Rejoin : OnDataLoss::Refuse;
  }
  if (route.on_data_loss == OnDataLoss::Refuse && never_votes(tables, route, self)) {
    return OnDataLoss::Rejoin;
  }
  return route.on_data_loss;
}

const InstanceRoute* first_unrecoverable(const Tables& tables, PrincipalId self,
                                         bool with_programs) {
  const auto hosted = [&](const InstanceRoute& route) { return route.hosts.contains(self); };
  const bool has_durable =
      std::any_of(tables.instances.begin(), tables.instances.end(),
                  [&](const auto& route) { return hosted(route) && is_durable(tables, route); });
  for (const InstanceRoute& route : tables.instances) {
    if (!hosted(route) || is_durable(tables, route) != has_durable) continue;
    // The node's control suspends a program. Traces of 0.3.0 were recorded without that.
    const bool is_isolated =
        tables.deployment.object(route.id) != nullptr
            ? tables.deployment.isolates_loss
            : !with_programs && tables.make_history_check == histories::make_history_exchange;
    if (has_durable && is_isolated) continue;
    if (on_data_loss(tables, route, self) == OnDataLoss::Refuse) return &route;
  }
  return nullptr;
}

std::vector<const InstanceRoute*> guarded_objects(const Tables& tables, PrincipalId self) {
  std::vector<const InstanceRoute*> durable;
  std::vector<const InstanceRoute*> all;
  bool has_durable = false;
  for (const InstanceRoute& route : tables.instances) {
    if (!route.hosts.contains(self)) continue;
    has_durable = has_durable || is_durable(tables, route);
    if (tables.deployment.object(route.id) == nullptr) continue;
    if (tables.deployment.object(route.id)->is_byzantine()) continue;
    all.push_back(&route);
    if (is_durable(tables, route)) durable.push_back(&route);
  }
  return has_durable || first_unrecoverable(tables, self) != nullptr ? durable : all;
}

}  // namespace parley::recovery
