// SPDX-License-Identifier: Apache-2.0
//
// What the nodes of a process need from its deployment file and plugins to follow revisions. The
// functions block, and run on the host's thread.
#pragma once

#include "apps/control/revision/revision_control.h"
#include "apps/host/node/reloader.h"

namespace parley::revision {

class RevisionSource {
 public:
  using Planning = RevisionLoader::Planning;

  virtual ~RevisionSource() = default;
  /// `current` is null before the first apply. If the plan `will_apply` and all nodes are on this
  /// machine, this also generates the keys that it needs.
  virtual Result<ChangePlan> plan(const SharedRevision& current, const Planning& planning,
                                  bool will_apply) = 0;
  /// Unless it is `check_only`, the process never returns to an earlier version.
  virtual Result<RereadDeployment> deployment_for(SharedRevision revision, bool check_only) = 0;
};

}  // namespace parley::revision
