// SPDX-License-Identifier: Apache-2.0
//
// Remembers whose statements currently fail authentication. Health pings carry no MAC, so they
// still succeed when a peer has other keys or mechanisms. Such a peer must not count as available.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "apps/host/os/steady_clock.h"
#include "core/base/duration.h"
#include "core/base/ids.h"

namespace parley {

class RejectedPeers {
 public:
  /// Without a limit, one forged datagram could exclude a peer that has nothing more to send.
  static constexpr Duration remembered_for = 10s;

  /// Returns how many of the peer's statements have been rejected so far.
  std::uint64_t on_rejected(PrincipalId peer, InstanceId instance, SteadyClock::time_point now) {
    latest_[{peer, instance}] = now;
    return ++counts_[peer];
  }
  void on_accepted(PrincipalId peer, InstanceId instance) {
    if (!latest_.empty()) latest_.erase({peer, instance});
  }

  /// Whether the peer's latest statement for the instance was rejected, and recently.
  bool contains(PrincipalId peer, InstanceId instance, SteadyClock::time_point now) const {
    const auto found = latest_.find({peer, instance});
    return found != latest_.end() && now - found->second < remembered_for;
  }

 private:
  std::map<std::pair<PrincipalId, InstanceId>, SteadyClock::time_point> latest_;
  std::map<PrincipalId, std::uint64_t> counts_;
};

}  // namespace parley
