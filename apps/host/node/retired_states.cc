// SPDX-License-Identifier: Apache-2.0
#include "apps/host/node/retired_states.h"

namespace parley {
namespace {

constexpr std::size_t retired_slice_bytes = std::size_t{128} << 10;
constexpr Duration retired_slice_pause = 2ms;

}  // namespace

void RetiredStates::review() {
  for (const auto& each : service_.supervisors()) {
    const InstanceId id = each->route().id;
    // A successor has a higher number than its source.
    const ManagedObject* const replica = service_.serving(id) > id ? each->replica() : nullptr;
    if (replica != nullptr && replica->shares_memory()) states_[id] = {replica->clone()};
  }
  free_slice();
}

/// An object frees only what it has written to a snapshot, so the slice is written and dropped.
void RetiredStates::free_slice() {
  const auto deleted = std::ranges::find_if(
      states_, [&](const auto& each) { return service_.tables().instance(each.first) == nullptr; });
  if (deleted == states_.end()) return;
  Retired& retired = deleted->second;
  Bytes slice;
  if (retired.state->snapshot_part(retired.cursor, retired_slice_bytes, slice)) {
    retired.state->discard_before(retired.cursor);
  } else {
    states_.erase(deleted);
  }
  timer_->start_after(retired_slice_pause);
}

}  // namespace parley
