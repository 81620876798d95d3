// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/host_environment.h"
#include "apps/host/storage/log_mirror.h"

#include <algorithm>

namespace parley {

bool HostEnvironment::rejects(PrincipalId peer, InstanceId instance) const {
  return parts_.driver.rejected_peers().contains(peer, instance, SteadyClock::now());
}

StorageActivity HostEnvironment::storage() const {
  const auto* const reserve = parts_.stores.reserve();
  const std::uint64_t syncs = parts_.driver.statistics().commit_seconds.count();
  return {.syncs = syncs,
          .syncs_needed = syncs + (parts_.driver.syncing() ? 2 : 1),
          .is_syncing = parts_.driver.syncing(),
          .is_idle = parts_.driver.idle(),
          .has_failed = parts_.driver.has_failed(),
          .awaited = reserve == nullptr ? nullptr : reserve->awaited(),
          .is_durable = parts_.stores.durable()};
}

Result<Recovered> HostEnvironment::read_log(InstanceId instance) {
  const std::vector<StoreChange>& waiting = parts_.driver.await_store();
  Result<Recovered> log = parts_.stores.read_log(instance);
  for (const StoreChange& change : waiting) {
    if (log && change.instance == instance) apply_change(change.persist, *log);
  }
  return log;
}

bool HostEnvironment::has_noted(InstanceId instance, std::string_view ending) const {
  return std::ranges::any_of(parts_.driver.statistics().notes, [&](const auto& count) {
    const auto& [source, note] = count.first;
    return source == instance && std::string_view{note->name}.ends_with(ending);
  });
}

bool HostEnvironment::restart() {
  if (parts_.restart) parts_.restart();
  return parts_.restart != nullptr;
}

}  // namespace parley
