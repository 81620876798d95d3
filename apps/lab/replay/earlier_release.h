// SPDX-License-Identifier: Apache-2.0
//
// Sets a replayed node up as release 0.2.0 did. A machine selects its own earlier rules by
// Start::replays_old_trace. This file covers what is decided before the machine starts.
#pragma once

#include <memory>

#include "apps/checkers/trace/trace.h"
#include "core/kernel/node.h"

namespace parley {

/// Whether release 0.2.0 or an earlier one recorded the trace. False if it has no valid Boot.
bool is_of_earlier_release(TraceReader reader);

/// A copy of `tables` without the guarantees that backends have gained since, so that the recovery
/// guard treats a data loss as it did then. `tables` must outlive it, unless `owner` holds them.
std::shared_ptr<const Tables> tables_of_earlier_release(const Tables& tables,
                                                        std::shared_ptr<const Tables> owner);

/// Likewise, a copy whose recovery guard and programs have the rules of release 0.3.0.
std::shared_ptr<const Tables> tables_with_earlier_guard(const Tables& tables,
                                                        std::shared_ptr<const Tables> owner);

/// Turns heartbeats and slot tags off in each program backend that `boot` started without them.
void match_recorded_runners(Node& node, const TraceEvent& boot);

}  // namespace parley
