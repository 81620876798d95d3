// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "apps/lab/run/run_context.h"

namespace parley {

/// Another cluster of the same deployment and with the same keys, which has no faults.
struct OtherCluster {
  std::uint64_t seed = 0;
  bool applies_files = false;
  bool shares_backups = false;
};

/// Runs it from the run's present time of day, and returns the disks that it leaves.
std::vector<Disk> run_other_cluster(const RunContext& run, const OtherCluster& other);

}  // namespace parley
