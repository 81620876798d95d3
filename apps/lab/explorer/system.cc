// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/explorer/system.h"

#include <algorithm>
#include <set>

#include "apps/lab/explorer/ideal_master.h"
#include "core/api/configuration.h"
#include "core/api/presence.h"
#include "core/base/assert.h"
#include "core/kernel/dapp_factory.h"

namespace parley {
namespace {

/// Those that reach each other, but for who decides on members or knows who is there.
std::set<InstanceId> wired_to(const Tables& tables, InstanceId instance) {
  std::set<InstanceId> reached{instance};
  for (std::size_t before = 0; before != reached.size();) {
    before = reached.size();
    for (const InstanceRoute& route : tables.instances) {
      if (dapp_of(tables.deployment, route.id) != nullptr) continue;
      for (const Wire& wire : route.wires) {
        if (wire.from == port_configuration || wire.from == port_presence) continue;
        if (!reached.contains(route.id) && !reached.contains(wire.to)) continue;
        reached.insert(route.id);
        if (tables.instance(wire.to) != nullptr) reached.insert(wire.to);
      }
    }
  }
  return reached;
}

/// Effect: the master is there, once, on a principal of its own.
void add_master(System& system, const Tables& tables, const MasteredInstance& mastered) {
  system.mastered.push_back(mastered);
  if (system.instance(mastered.master) != nullptr) return;
  InstanceRoute route = *tables.instance(mastered.master);
  const PrincipalId master{static_cast<std::uint32_t>(system.principals.size())};
  system.principals.push_back(route.name);
  system.steady.insert(master);
  Membership membership{.epoch = Epoch{1}, .members = PrincipalSet{master}, .order = {master}};
  membership.learners = route.hosts;
  route.membership = std::make_shared<const Membership>(std::move(membership));
  route.hosts.insert(master);
  route.wires.clear();
  route.create = [master, initial = mastered.initial](PrincipalId self,
                                                      Component*) -> std::unique_ptr<Machine> {
    if (self == master) return std::make_unique<IdealMaster>(*initial);
    return std::make_unique<MasterProxy>(master);
  };
  const auto after =
      std::upper_bound(system.instances.begin(), system.instances.end(), route.id,
                       [](InstanceId id, const InstanceRoute& other) { return id < other.id; });
  system.instances.insert(after, std::move(route));
}

}  // namespace

const InstanceRoute* System::instance(InstanceId id) const {
  const auto found = std::find_if(instances.begin(), instances.end(),
                                  [&](const InstanceRoute& route) { return route.id == id; });
  return found == instances.end() ? nullptr : &*found;
}

std::string System::name_of(PrincipalId principal) const {
  return principal.value < principals.size() ? principals[principal.value]
                                             : "node " + std::to_string(principal.value);
}

std::string System::name_of(InstanceId id) const {
  const InstanceRoute* route = instance(id);
  return route == nullptr ? "instance " + std::to_string(id.value) : route->name;
}

System system_of(const Tables& tables, InstanceId instance) {
  PARLEY_ASSERT(tables.instance(instance) != nullptr);
  System system;
  for (const PrincipalEntry& principal : tables.deployment.principals) {
    system.principals.push_back(principal.name);
  }
  const std::set<InstanceId> reached = wired_to(tables, instance);
  for (const InstanceRoute& route : tables.instances) {
    if (reached.contains(route.id)) system.instances.push_back(route);
  }
  for (const MasteredInstance& mastered : mastered_instances(tables)) {
    if (reached.contains(mastered.instance)) add_master(system, tables, mastered);
  }
  if (tables.deployment.object(instance) != nullptr) {
    system.initial = tables.initial_state(instance);
  }
  system.program = ExploredProgram::of(tables, instance);
  return system;
}

}  // namespace parley
