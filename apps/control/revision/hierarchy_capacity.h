// SPDX-License-Identifier: Apache-2.0
//
// A running hierarchy keeps its levels, so it admits only so many nodes (oracle/hierarchy/map.h).
// The levels depend on its size when it started, which no file records, so its root reports them.
#pragma once

#include "apps/control/revision/planner.h"

namespace parley::revision {

/// The plan, or an error if it adds components that their hierarchy would not admit. The plan gains
/// a warning if that may be so and no member of the root has answered.
Result<ChangePlan> check_hierarchy_capacity(ChangePlan plan, const Deployment& running,
                                            const Deployment& next, const Survey& survey);

}  // namespace parley::revision
