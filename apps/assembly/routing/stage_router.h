// SPDX-License-Identifier: Apache-2.0
//
// The kernel's Router (core/kernel/router.h). It finds the broadcasts among the Sends of native
// backends and hands them to the stream of their rule. Programs publish their statements, so for
// them it only tracks which relays have failed.
#pragma once

#include <memory>

#include "core/kernel/router.h"
#include "core/kernel/tables.h"

namespace parley::routing {

/// Null if no rule has a stage for this node. `tables` and `outlet` outlive the router.
std::unique_ptr<Router> make_stage_router(const Tables& tables, PrincipalId self,
                                          RouterOutlet& outlet);

}  // namespace parley::routing
