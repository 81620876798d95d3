// SPDX-License-Identifier: Apache-2.0
//
// Plans a followed file as `parley apply` would, for a node that cannot ask an operator. It does
// not wait for members that are down. Where the file would delete data or durability without
// permission, it keeps that instance as it is and plans the rest, so that a rollback finishes.
#pragma once

#include "apps/host/revision/followed_file.h"
#include "apps/host/revision/revision_source.h"

namespace parley::revision {

/// Whether the revision's latest document was made of this file, whatever the password.
bool is_made_of(const Revision& revision, const FollowedFile& file);

/// The planner sets `kept` to the instances that it keeps against the file. It refuses to repeat a
/// change that was abandoned. `source` outlives it.
ChangePlanner planner_for(std::shared_ptr<const FollowedFile> file, RevisionSource& source,
                          std::shared_ptr<std::vector<std::string>> kept);

}  // namespace parley::revision
