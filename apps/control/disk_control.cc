// SPDX-License-Identifier: Apache-2.0
#include "apps/control/disk_control.h"

#include <fmt/format.h>

#include <algorithm>

#include "apps/control/health/failure_margin.h"
#include "apps/service/coverage_mark.h"

namespace parley {

DiskControl::DiskControl(NodeEnvironment& environment, const NodeHealth& health)
    : environment_(environment),
      supervisor_(
          environment.service(), environment.disk(),
          [&environment, &health](InstanceId id) {
            const ObjectEntry* const object = environment.tables().deployment.object(id);
            PARLEY_ASSERT(object != nullptr);
            return spare_members_of(environment.tables(), environment.self(), health, *object);
          },
          [this] { after_round(); }) {}

std::string DiskControl::writes_refused_because(std::optional<InstanceId> only) const {
  PrincipalSet full;
  // No other node can take the input of this node's role in a program.
  const auto refuses_input = [&](const InstanceRoute& route) {
    return !route.roles.empty() && lacks_room_for(route.id);
  };
  if (!only && is_full() && std::ranges::any_of(environment_.tables().instances, refuses_input))
    full.insert(environment_.self());
  for (const auto& each : environment_.service().supervisors()) {
    if ((!only || each->route().id == *only) && each->space()->refuses_growth())
      full |= each->space()->full_replicas();
  }
  return full.empty() ? "" : "the disk is full on " + environment_.names(full);
}

void DiskControl::after_round() {
  const StorageActivity storage = environment_.storage();
  // If only the store's background work is waiting, the node still answers calls.
  const bool is_stuck = std::exchange(syncs_, storage.syncs) == storage.syncs && storage.is_syncing;
  environment_.service().set_awaiting_space(is_stuck && storage.awaited != nullptr &&
                                            storage.awaited == awaited_disk_space);
  log_changes();
}

void DiskControl::log_changes() {
  std::string state = environment_.storage().waiting_reason();
  if (const std::string why = writes_refused_because(); state.empty() && !why.empty())
    state = why + "; writes that add data are refused";
  const bool refuses = !state.empty();
  if (!refuses && is_full()) state = "the disk is full, so the cluster cannot rely on this node";
  if (std::exchange(logged_, state) == state) return;
  if (state.empty()) {
    return environment_.log(LogLevel::Info, std::exchange(has_refused_, false)
                                                ? "writes are accepted again"
                                                : "the disk has room again");
  }
  has_refused_ = refuses;
  if (refuses) environment_.mark(CoverageMark::WritesRefusedForSpace);
  environment_.log(
      LogLevel::Warning,
      fmt::format("{} (this node has {} bytes free or reserved, and keeps {} for compaction)",
                  state, environment_.disk().space().value_or(ManagedDisk::Space{}).available,
                  supervisor_.needed_bytes()));
}

}  // namespace parley
