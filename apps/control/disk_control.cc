// SPDX-License-Identifier: Apache-2.0
#include "apps/control/disk_control.h"

#include <fmt/core.h>

#include "apps/service/coverage_mark.h"

namespace parley {

std::string DiskControl::writes_refused_because(std::optional<InstanceId> only) const {
  PrincipalSet full;
  if (!only && is_full()) full.insert(environment_.self());
  for (const auto& each : environment_.service().supervisors()) {
    if (!only || each->route().id == *only) full |= each->space()->full_replicas();
  }
  return full.empty() ? "" : "the disk is full on " + environment_.names(full);
}

void DiskControl::log_changes() {
  std::string state = environment_.storage().waiting_reason();
  if (const std::string why = writes_refused_because(); state.empty() && !why.empty())
    state = why + "; writes that add data are refused";
  if (std::exchange(logged_, state) == state) return;
  if (state.empty()) return environment_.log(LogLevel::Info, "writes are accepted again");
  environment_.mark(CoverageMark::WritesRefusedForSpace);
  environment_.log(
      LogLevel::Warning,
      fmt::format("{} (this node has {} bytes free or reserved, and keeps {} for compaction)",
                  state, environment_.disk().space().value_or(ManagedDisk::Space{}).available,
                  supervisor_.needed_bytes()));
}

}  // namespace parley
