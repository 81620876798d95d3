// SPDX-License-Identifier: Apache-2.0
//
// Compares the code of this node's objects with what its peers announce in their handshakes. Nodes
// with incompatible code for one object stay linked for all others. A node of release 0.2.0
// announces nothing, and is accepted.
//
//   extensions = objects:varint { is_built_in:flag [code] }      later releases may append to it
#pragma once

#include <vector>

#include "apps/host/code/object_code.h"

namespace parley {

class PeerCodes {
 public:
  /// `tables` outlives it.
  PeerCodes(const Tables& tables, PrincipalId self);

  Bytes announcement() const;
  /// Replaces what is known of the peer, and logs each difference. Accepts any bytes.
  void on_announcement(PrincipalId peer, ByteView extensions);

  /// How the peer's code differs; null if it does not, or is unknown.
  const std::string* difference(PrincipalId peer, InstanceId object) const;
  /// Peers that have announced their code, and peers that have greeted without doing so.
  const PrincipalSet& announced() const { return announced_; }
  const PrincipalSet& outdated() const { return outdated_; }

 private:
  const Tables& tables_;
  PrincipalId self_;
  std::vector<ObjectCode> own_;
  PrincipalSet announced_;
  PrincipalSet outdated_;
  std::map<std::pair<PrincipalId, InstanceId>, std::string> differences_;
};

}  // namespace parley
