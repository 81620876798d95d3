// SPDX-License-Identifier: Apache-2.0
//
// The kernel's Router (core/kernel/router.h). It finds the broadcasts among the Sends of native
// backends and hands them to the stream of their rule. Programs publish their statements, so for
// them it only tracks which relays have failed.
#pragma once

#include <memory>

#include "core/api/replica_status.h"
#include "core/kernel/router.h"
#include "core/kernel/tables.h"

namespace parley::routing {

/// Returns the reporter of the backend inside an instance's engine, or null if there is none.
using ReporterLookup = const ReplicaReporter* (*)(const Machine& engine);

/// Null if no rule has a stage for this node. `tables` and `outlet` outlive the router.
std::unique_ptr<Router> make_stage_router(const Tables& tables, PrincipalId self,
                                          RouterOutlet& outlet, ReporterLookup reporter_of);

}  // namespace parley::routing
