// SPDX-License-Identifier: Apache-2.0
//
// `parley recover` begins a new generation of the cluster. A node of an earlier generation enters
// it at its next start: it moves its files to the folder `before-recovery.N` in its directory, and
// starts empty with the new revision. Until then, it keeps that revision in `revision.recovered`.
#pragma once

#include "apps/control/control_log.h"
#include "apps/control/file_path.h"
#include "apps/control/revision/revision.h"

namespace parley::recover {

/// Whether the revision is of a later generation of the cluster that the directory belongs to.
bool supersedes(const revision::Revision& later, const FilePath& directory);

/// Makes the node enter that generation at its next start.
Status order_generation(const FilePath& directory, const revision::Revision& later);

/// Moves each directory to the latest generation that any of them knows. It continues after a
/// crash.
Status enter_latest_generation(const std::vector<FilePath>& directories, ControlLog& log);

}  // namespace parley::recover
