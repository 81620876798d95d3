// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "apps/control/health/condition.h"
#include "apps/control/status/status.h"

namespace parley::dashboard {

/// What follows from the nodes' reports and the summarized instances. Each detail is a sentence.
Conditions cluster_conditions(const ClusterStatus& status);

/// For ClusterStatus::notes.
std::vector<std::string> founding_notes(const ClusterStatus& status);
ConditionView view_of_condition(const Condition& condition, const std::string& node);

}  // namespace parley::dashboard
