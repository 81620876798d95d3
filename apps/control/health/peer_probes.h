// SPDX-License-Identifier: Apache-2.0
//
// Which peers answer this node's pings, and how fast. A connection can stay open while it delivers
// nothing, so only a reply shows that a link works. Time is an argument.
#pragma once

#include <map>
#include <optional>

#include "apps/control/health/instance_health.h"

namespace parley {

class PeerProbes {
 public:
  using Time = InstanceHealth::Time;

  /// Forgets the peers that are no longer pinged.
  void on_pings_sent(Time now, const PrincipalSet& peers);
  void on_reply(Time now, PrincipalId peer, Time asked);
  void on_ping_received(Time now, PrincipalId peer) { pinged_by_[peer] = now; }

  /// The smoothed round-trip time, or nullopt if the peer has not answered within the health
  /// window. A new peer is absent until it answers or the window has passed.
  std::map<PrincipalId, std::optional<Duration>> round_trips(Time now) const;
  /// The peers that have pinged this node within the health window.
  PrincipalSet callers(Time now) const;

 private:
  struct Probe {
    Time asked;  ///< When the latest answered ping was sent, or else the first ping.
    std::optional<Duration> round_trip{};
  };

  std::map<PrincipalId, Probe> probes_;
  std::map<PrincipalId, Time> pinged_by_;
};

}  // namespace parley
