// SPDX-License-Identifier: Apache-2.0
//
// Connects each ResultCheck of a node to its peers: it tells the check when builds differ, and
// carries its messages in sealed frames. Belongs to the node's thread.
//
//   frame = instance:u16 message
#pragma once

#include "apps/control/code/peer_codes.h"
#include "apps/control/code/peer_filter.h"
#include "apps/service/comparison/result_check.h"

namespace parley {

class ResultExchange final : private ResultCheck::Peers {
 public:
  /// All of them outlive it.
  ResultExchange(NodeEnvironment& environment, const PeerCodes& codes, const PeerFilter& filter)
      : environment_(environment), codes_(codes), filter_(filter) {}

  /// Call it whenever the service has started or reloaded.
  void follow_service();
  /// False: the frame is of another kind.
  bool on_frame(PrincipalId from, ByteView frame);

 private:
  bool have_other_builds(InstanceId object) const override {
    return codes_.must_check_results(object);
  }
  bool trusts_version(InstanceId object) const override { return codes_.is_inherited(object); }
  void send(PrincipalId to, InstanceId object, ByteView message) override;

  NodeEnvironment& environment_;
  const PeerCodes& codes_;
  const PeerFilter& filter_;
};

}  // namespace parley
