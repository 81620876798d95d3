// SPDX-License-Identifier: Apache-2.0
//
// Fetches the cluster's revision for a node that has not booted. It opens only the node's links.
#pragma once

#include "apps/control/revision/revision.h"
#include "core/base/result.h"
#include "core/kernel/tables.h"

namespace parley::revision {

/// `tables` numbers the principals as the cluster does. Blocks until a revision arrives whose
/// number is at least that of `tables`. Null: none did within `patience`.
Result<SharedRevision> fetch_revision(const Tables& tables, PrincipalId self, Duration patience);

}  // namespace parley::revision
