// SPDX-License-Identifier: Apache-2.0
//
// An optional interface of a Machine that relies on what a peer keeps only in memory.
#pragma once

#include "core/api/machine.h"

namespace parley {

class RestartObserver {
 public:
  virtual ~RestartObserver() = default;
  /// The kernel calls it between steps, when a link reports a new incarnation of the peer.
  virtual void on_peer_restarted(PrincipalId peer) = 0;
};

}  // namespace parley
