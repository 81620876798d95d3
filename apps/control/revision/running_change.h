// SPDX-License-Identifier: Apache-2.0
//
// What becomes of a request while a change is in progress. The same request follows the change.
// Another one supersedes it if it is stuck, and is refused otherwise.
#pragma once

#include "apps/control/revision/planner.h"

namespace parley::revision {

/// The refusal of a node that has not considered the request at all.
inline constexpr const char* is_proposing_message =
    "this node is proposing another change; repeat the command";

/// Adds the nodes of `--without`.
Status excuse(Revision& revision, const std::vector<std::string>& names);

// Precondition of the following: `current` has a step.

/// `document` is that of the request, and has the same builds of the plugins.
bool repeats_change(const Revision& current, const ChangeRequest& request,
                    const Document& document);
/// A repeated command may excuse more nodes.
Result<ChangePlan> resume_change(const Revision& current, const ChangeRequest& request);
/// One version both abandons the change and begins the next, so a refusal changes nothing.
Result<ChangePlan> supersede_change(
    const Revision& current, bool is_stuck,
    const std::function<Result<ChangePlan>(const Revision& abandoned)>& plan_from);

}  // namespace parley::revision
