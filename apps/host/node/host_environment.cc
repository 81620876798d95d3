// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/host_environment.h"

#include <algorithm>

#include "apps/host/os/log.h"

namespace parley {

bool HostEnvironment::rejects(PrincipalId peer, InstanceId instance) const {
  return parts_.driver.rejected_peers().contains(peer, instance, SteadyClock::now());
}

const std::string* HostEnvironment::code_objection(PrincipalId peer, InstanceId instance) const {
  const PeerFilter* const filter = parts_.driver.filter();
  return filter == nullptr ? nullptr : filter->objection(peer, instance);
}

StorageActivity HostEnvironment::storage() const {
  const auto* const reserve = parts_.stores.reserve();
  return {.syncs = parts_.driver.statistics().commit_seconds.count(),
          .is_syncing = parts_.driver.syncing(),
          .is_idle = parts_.driver.idle(),
          .has_failed = parts_.driver.has_failed(),
          .awaited = reserve == nullptr ? nullptr : reserve->awaited()};
}

std::string HostEnvironment::directory() const {
  return std::filesystem::path{tables().deployment.data_dir} / name(self());
}

bool HostEnvironment::has_noted(InstanceId instance, std::string_view ending) const {
  return std::ranges::any_of(parts_.driver.statistics().notes, [&](const auto& count) {
    const auto& [source, note] = count.first;
    return source == instance && std::string_view{note->name}.ends_with(ending);
  });
}

void HostEnvironment::log(LogLevel level, const std::string& message) {
  switch (level) {
    case LogLevel::Info:
      return log_info(name(self()), message);
    case LogLevel::Warning:
      return log_warning(name(self()), message);
    case LogLevel::Error:
      return log_error(name(self()), message);
  }
}

}  // namespace parley
