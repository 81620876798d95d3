// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "core/kernel/node.h"

namespace parley {

/// Decides with which peers an instance may replicate.
class PeerFilter {
 public:
  virtual ~PeerFilter() = default;
  /// Takes the extensions of the peer's authentic hello.
  virtual void on_peer_greeted(PrincipalId peer, ByteView extensions) = 0;
  /// Whether the node may step with this authentic statement.
  virtual bool admit(const Arrived& arrived) = 0;
  /// Why the peer's statements for the instance are dropped; null if they are not.
  virtual const std::string* objection(PrincipalId peer, InstanceId instance) const = 0;
};

}  // namespace parley
