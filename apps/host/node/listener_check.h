// SPDX-License-Identifier: Apache-2.0
//
// Checks that a running node could listen at new addresses, while it keeps its present ones. A
// reload with a wrong address is thus refused before it has changed anything.
#pragma once

#include <set>

#include "core/base/result.h"
#include "core/kernel/deployment.h"

namespace parley {

/// The addresses at which a node listens.
struct BoundAddresses {
  BoundAddresses(const Deployment& deployment, PrincipalId self);
  /// If the move has failed, each client port may be at its earlier or at its new address.
  void follow_ports(const Deployment& deployment, PrincipalId self, bool has_moved);

  PrincipalEntry node;
  std::set<std::string> ports;  ///< Of clients. One port may take over the address of another.
};

/// The error names the key and the address. The call may block on a name lookup.
Status check_listeners(const BoundAddresses& bound, const Deployment& next, PrincipalId self);

}  // namespace parley
