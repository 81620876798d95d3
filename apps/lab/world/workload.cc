// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/world/workload.h"

#include <algorithm>

#include "apps/lab/history/dialect.h"
#include "core/api/oracle.h"

namespace parley {

std::vector<std::size_t> objects_of(const WorkloadPlan& workload, const Deployment& deployment) {
  if (workload.uses_port()) return {};
  const auto& objects = deployment.objects;
  const auto serves_others = [&](std::size_t position) {
    const InstanceId given = objects[position].instance;
    const InstanceId id = given == InstanceId{} ? object_instance(position) : given;
    const auto asks = [&](const auto& entry) {
      return std::any_of(entry.wires.begin(), entry.wires.end(), [&](const Wire& wire) {
        const bool is_master =
            wire.from == port_configuration || wire.from == port_configuration_above;
        return is_master && wire.to == id;
      });
    };
    const auto has_as_part = [&](const DAppEntry& dapp) {
      return std::ranges::count(dapp.wires, id, &Wire::to) > 0;
    };
    const auto& programs = deployment.programs;
    return std::any_of(objects.begin(), objects.end(), asks) ||
           std::any_of(programs.begin(), programs.end(), asks) ||
           std::ranges::any_of(deployment.dapps, has_as_part);
  };
  std::vector<std::size_t> found;
  for (std::size_t i = 0; i < objects.size(); ++i) {
    const bool meant =
        workload.object.empty() ? !serves_others(i) : workload.object == objects[i].name;
    if (meant) found.push_back(i);
  }
  return found;
}

bool is_called(const WorkloadPlan& workload, const ObjectEntry& object) {
  return workload.asking == Asking::Call && history::dialect_of(object.object.name) != nullptr;
}

std::vector<PrincipalId> serving_nodes(const ObjectEntry& object, const PrincipalSet& members,
                                       const PrincipalSet& faulty) {
  return ((object.is_byzantine() ? object.clients : members) - faulty).members();
}

std::uint32_t last_arrival(const WorkloadPlan& workload, const Plan& plan, Prng& prng) {
  if (workload.ticks.to != 0) return workload.ticks.to;
  return std::max(1u, plan.hurt_ticks >> prng.below(tempos_count));
}

}  // namespace parley
