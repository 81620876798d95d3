// SPDX-License-Identifier: Apache-2.0
//
// Combines the numbers of failures that the nodes report for an object (health/failure_margin.h).
// Each node counts from its latest pings, so for a moment after a member's start or failure the
// reports disagree. Only fields that release 0.4.0 reports are used, because the verdict matters
// most during a rolling upgrade.
#pragma once

#include "apps/control/status/status.h"

namespace parley::dashboard {

/// The least figure among the nodes that serve the instance, except those that are outdated.
Tolerance least_tolerance(const InstanceStatus& instance, const std::vector<NodeStatus>& nodes);

/// Why that figure is lower than the members that answer should give. Empty if it is not.
std::string tolerance_shortfall(const InstanceStatus& instance,
                                const std::vector<NodeStatus>& nodes);

}  // namespace parley::dashboard
