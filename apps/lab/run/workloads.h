// SPDX-License-Identifier: Apache-2.0
//
// The workloads that a run needs only as such. The context outlives each.
#pragma once

#include "apps/lab/run/run_context.h"

namespace parley {

/// Checks what the nodes decide: agreement, one history for each object, and the ADO model.
std::unique_ptr<Workload> make_log_checks(RunContext& run);
/// The plan's callers of objects and DApps, and its Redis clients.
std::unique_ptr<Workload> make_clients(RunContext& run);
/// The clients of one `etcd` workload.
std::unique_ptr<Workload> make_etcd_clients(RunContext& run, const WorkloadPlan& plan);
/// Rolls the settings of each reload through the nodes, one at a time in random order. A node that
/// is down starts with them. `listener` may be null.
std::unique_ptr<Workload> make_rollout(RunContext& run, StepListener* listener);
/// Applies the files of the script, aims faults at their steps, and checks the handovers.
std::unique_ptr<Workload> make_changes(RunContext& run);
/// Does what the nodes' messages advise, and restarts a node that has exited.
std::unique_ptr<Workload> make_advice_follower(RunContext& run);
/// With `bit_rot` or `lost_file`, damages the small records beside the stores, and checks their
/// repair. It needs the advice follower, and a run that lasts for several seconds.
std::unique_ptr<Workload> make_record_faults(RunContext& run);
/// Checks that "healthy" is true, and that every condition clears in the end.
std::unique_ptr<Workload> make_health_checks(RunContext& run);

/// Lets a minority fail once the others are done, and checks that the store serves without it.
std::unique_ptr<Workload> make_failed_minority(RunContext& run,
                                               std::function<bool()> are_others_done);
/// Fills too many disks once the others are done, and checks what the store serves and refuses.
std::unique_ptr<Workload> make_full_disks(RunContext& run, std::function<bool()> are_others_done);

}  // namespace parley
