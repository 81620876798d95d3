// SPDX-License-Identifier: Apache-2.0
//
// Slow members and slow links. Delay reports extend the timeouts, so that a long step or equally
// slow disks cause no election. A leader whose disk alone is slow steps down.
#include "plugins/backend/multi_paxos/multi_paxos.h"

namespace parley::multi_paxos {

void MultiPaxos::on_delay(PrincipalId node, ByteView record, Effects& effects) {
  if (!delays_.take(node, record, effects)) return malformed(node, type_delay, effects);
  if (const Leader* role = std::get_if<Leader>(&role_)) {
    if (node != self_ || !has_faster_quorum()) return;
    effects.push_back(Note{&notes::slow_disk, {role->ballot}});
    return step_down(effects);
  }
  // This member's disk may be just as slow, and not have been used since.
  if (leader_ && owner_of(*leader_) == node && delays_.lags(node, self_)) replica_.probe_disk();
}

/// Whether members with much faster disks can elect a leader without this one. A leader counts
/// only those that answer it.
bool MultiPaxos::has_faster_quorum() const {
  const Leader* role = std::get_if<Leader>(&role_);
  std::size_t faster = 0;
  membership().members.for_each([&](PrincipalId member) {
    if (!delays_.is_outlier(self_, member)) return;
    if (role != nullptr) {
      const std::uint64_t round = role->peers.at(member).round;
      if (round == 0 || round + 2 < role->round_confirmed) return;
    }
    ++faster;
  });
  return faster >= election_quorum(membership().members.size());
}

/// Postpones the election timeout while the members that this one waits for report delays.
bool MultiPaxos::extend_election_timer(Effects& effects) {
  const bool campaigns = std::holds_alternative<Candidate>(role_);
  const Duration allowance =
      campaigns ? delays_.allowance()
                : delays_.allowance_for(owner_of(leader_.value_or(promised_)), self_);
  if (!election_extension_.grant(timer_election, allowance, options_.election_timeout, effects)) {
    return false;
  }
  if (campaigns) ask_votes(effects);
  return true;
}

/// Counts a heartbeat. Returns whether the leader has gone without a quorum for too long.
bool MultiPaxos::is_quorum_silent() {
  Leader& role = std::get<Leader>(role_);
  std::size_t heard = 1;
  bool in_bulk = false;
  for (const auto& [id, peer] : role.peers) {
    if (!peer.heard || !membership().members.contains(id)) continue;
    ++heard;
    in_bulk = in_bulk || peer.transfer || peer.in_flight.size() >= window_messages;
  }
  // Such a follower answers steadily, but to rounds that waited behind what it is sent.
  if (in_bulk && heard >= commit_quorum(membership().members.size())) role.silent_heartbeats = 0;
  return ++role.silent_heartbeats >
         options_.silent_heartbeats_max + delays_.allowance() / options_.heartbeat;
}

}  // namespace parley::multi_paxos
