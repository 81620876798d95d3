// SPDX-License-Identifier: Apache-2.0
#include "apps/control/repair/emptied_replicas.h"

namespace parley {
namespace {

std::size_t intact_replicas_needed(const InstanceRoute& route) {
  const std::size_t members = route.membership->members.size();
  return members - faulty_max(members);
}

}  // namespace

Status EmptiedReplicas::prepare(const Boot& boot) {
  const Tables& tables = environment_.tables();
  for (const ObjectEntry& object : tables.deployment.objects) {
    if (!object.is_byzantine() || !object.membership.members.contains(environment_.self()))
      continue;
    const FilePath marker = environment_.directory() / ("emptied." + object.storage_name());
    if (boot.loss == DataLoss::Unbounded) {
      if (Status written = marker.replace({}); !written) return written;
    }
    if (!marker.is_file()) continue;
    markers_.emplace(object.instance, marker);
    environment_.log(LogLevel::Warning,
                     "object " + object.name + ": " + obstacle(*tables.instance(object.instance)));
  }
  return {};
}

void EmptiedReplicas::review(const InstanceRoute& route, const PrincipalSet& available) {
  PARLEY_ASSERT(holds(route.id) && !available.contains(environment_.self()));
  if (available.size() < intact_replicas_needed(route)) return;
  markers_.extract(route.id).mapped().discard();
  environment_.log(LogLevel::Info, "object " + route.name +
                                       ": enough replicas are intact, so this one votes again");
}

std::string EmptiedReplicas::obstacle(const InstanceRoute& route) {
  return "this replica has lost its data, and does not vote until " +
         std::to_string(intact_replicas_needed(route)) +
         " intact ones answer. If there are fewer, see `parley objects salvage`";
}

}  // namespace parley
