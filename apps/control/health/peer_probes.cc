// SPDX-License-Identifier: Apache-2.0
#include "apps/control/health/peer_probes.h"

namespace parley {

void PeerProbes::on_pings_sent(Time now, const PrincipalSet& peers) {
  std::erase_if(probes_, [&](const auto& entry) { return !peers.contains(entry.first); });
  peers.for_each([&](PrincipalId peer) { probes_.try_emplace(peer, Probe{now}); });
}

void PeerProbes::on_reply(Time now, PrincipalId peer, Time asked) {
  const auto found = probes_.find(peer);
  const Duration sample = now - asked;
  if (found == probes_.end() || asked < found->second.asked || sample >= health_window) return;
  Probe& probe = found->second;
  probe = {asked, (3 * probe.round_trip.value_or(sample) + sample) / 4};
}

std::map<PrincipalId, std::optional<Duration>> PeerProbes::round_trips(Time now) const {
  std::map<PrincipalId, std::optional<Duration>> times;
  for (const auto& [peer, probe] : probes_) {
    if (now - probe.asked >= health_window) {
      times[peer] = std::nullopt;
    } else if (probe.round_trip) {
      times[peer] = probe.round_trip;
    }
  }
  return times;
}

PrincipalSet PeerProbes::callers(Time now) const {
  PrincipalSet recent;
  for (const auto& [peer, time] : pinged_by_) {
    if (now - time < health_window) recent.insert(peer);
  }
  return recent;
}

}  // namespace parley
