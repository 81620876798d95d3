// SPDX-License-Identifier: Apache-2.0
//
// The rule by which a hung disk silences its node. The host and the simulator both follow it.
#pragma once

#include "core/api/node_delays.h"

namespace parley {

/// A sync that has taken this long holds back output even if all its writes are background writes.
/// The peers of a leader would otherwise keep getting its heartbeats, and elect nobody else.
inline constexpr Duration background_sync_max = 2 * DelayReport::period;

}  // namespace parley
