// SPDX-License-Identifier: Apache-2.0
//
// `parley plan --ssh` and `parley apply --ssh`. README.md gives the order of the steps, and why
// each of them may be interrupted.
#pragma once

#include "apps/parley/ssh/remote_command.h"

namespace parley::ssh {

struct RemoteChange {
  RemoteCommand command{};
  bool applies = false;
  bool founds = false;
  Words without{};  ///< A host that has only these nodes is not contacted.
};

/// Returns the exit code.
int change_cluster(const RemoteChange& change);

}  // namespace parley::ssh
