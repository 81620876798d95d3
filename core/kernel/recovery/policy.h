// SPDX-License-Identifier: Apache-2.0
//
// Which instances of a node the recovery guard covers, and what the node does when data is lost.
#pragma once

#include <vector>

#include "core/kernel/tables.h"

namespace parley::recovery {

bool is_durable(const Tables& tables, const InstanceRoute& route);

/// What this node does about the instance when its stores lose data.
OnDataLoss on_data_loss(const Tables& tables, const InstanceRoute& route, PrincipalId self);

/// The first instance for which the node has to stop when it loses data; null if there is none.
/// `with_programs` also counts those that stop alone.
const InstanceRoute* first_unrecoverable(const Tables& tables, PrincipalId self,
                                         bool with_programs = false);

/// The objects whose logs peers keep track of: those in durable stores. A node without any
/// durable store loses everything at each restart, so its objects are covered only if all of its
/// instances can continue after that. The guard's own log is in the store of the first.
/// Objects with a Byzantine backend are never covered, because the guard believes a single peer.
std::vector<const InstanceRoute*> guarded_objects(const Tables& tables, PrincipalId self);

}  // namespace parley::recovery
