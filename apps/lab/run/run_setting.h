// SPDX-License-Identifier: Apache-2.0
//
// What a seed draws about its cluster: the speed of its network and disks, and limits that are
// small enough for a short run to compact logs, transfer snapshots and compare states.
#pragma once

#include "apps/lab/cluster/simulated_cluster.h"
#include "apps/lab/simulate.h"

namespace parley {

/// Whether all clients of objects pull, invoke and push. Nothing but their methods is decided then.
bool only_submits(const Simulator& simulator, const Plan& plan);
/// Those of the last reload that has any. Null: the nodes write no backups.
const BackupSettings* backup_settings_of(const Simulator& simulator);
/// Whether an operator or a fault acts on the cluster as a whole, or its nodes write backups.
bool is_operated(const Simulator& simulator, const Plan& plan);

/// `plan` is that of the run.
SimulatedCluster::Setting draw_cluster(const Simulator& simulator, const Plan& plan,
                                       std::uint64_t seed);

}  // namespace parley
