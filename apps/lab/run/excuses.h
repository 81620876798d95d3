// SPDX-License-Identifier: Apache-2.0
//
// Decides what a cluster is not to blame for. It reads the disks, the network and who has begun to
// vote, and never a node's opinion of its health.
#pragma once

#include "apps/lab/run/run_context.h"

namespace parley {

struct Excuse {
  const char* reason;
  bool covers_safety;  ///< Otherwise the store may stop, but must still be right.
};

/// Whether the first file lets only all founders found a store, and a node with data can stop
/// them: one of the founders, or a later node that reaches them all.
bool forbids_second_store(const RunContext& run);

/// Nullopt: everything is expected.
std::optional<Excuse> find_excuse(const RunContext& run);

/// Updates DiskLoss::in_reach. Call it whenever a fault may have begun. `calm` is the network's
/// setting without faults.
void review_witnesses(const RunContext& run, const NetworkSetting& calm);

}  // namespace parley
