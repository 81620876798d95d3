// SPDX-License-Identifier: Apache-2.0
//
// The one decision that lets a node destroy a durable log. Every other step that gives up data,
// such as a repair or a rebuild, only moves files to the folder `damaged`.
//
// The evidence is a revision on the node's own disk. The registry lists an instance as deleted only
// if `--delete` named it, if its successor has committed its opening, or if it never served.
#pragma once

#include "apps/control/revision/revision.h"

namespace parley::revision {

enum class Erasure : std::uint8_t {
  Erase,
  Keep,      ///< A later revision may supply the evidence.
  SetAside,  ///< The revision is another cluster's, so none of its successors is evidence either.
};

/// `own` are the ids that the directory has recorded (cluster_identity.h).
Erasure judge_erasure(InstanceId log, const Revision& stored, const HistoryIds& own);

}  // namespace parley::revision
