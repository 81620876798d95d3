// SPDX-License-Identifier: Apache-2.0
#include "apps/service/known_version.h"

#include "core/objects/engine.h"

namespace parley {

bool is_version_known_below(ObjectService& service, InstanceId object, std::uint32_t version) {
  if (service.cluster_version(object) >= version) return false;
  const ReplicaSupervisor* const supervisor = service.supervisor_of(object);
  return supervisor == nullptr || supervisor->engine().has_announced();
}

}  // namespace parley
