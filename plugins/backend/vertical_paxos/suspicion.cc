// SPDX-License-Identifier: Apache-2.0
//
// Failure detection. The leader counts the heartbeats that a node has not answered, and every
// other node watches the leader. Delay reports extend both limits.
#include <algorithm>

#include "plugins/backend/vertical_paxos/notes.h"
#include "plugins/backend/vertical_paxos/vertical_paxos.h"

namespace parley::vertical_paxos {

void VerticalPaxos::on_watch_timer(Effects& effects) {
  if (!follows() || !watch_expires(effects)) return;
  if (!leader_heard_) std::get<Follower>(role_).transfer.reset();
  check_leader(effects);
}

/// Proposes the removal that waited for the master's answer, if it is still called for.
void VerticalPaxos::act_on_suspicion(Effects& effects) {
  if (!std::exchange(suspecting_, false)) return;
  if (leadership() != nullptr) {
    if (is_isolated()) improve_epoch(silent_members(), effects);
    return;
  }
  if (!suspects_leader()) return;
  std::vector<PrincipalId> order = members_without(PrincipalSet{self_, leader_id()});
  order.insert(order.begin(), self_);
  // The old leader fills the floor until the new one has a node to replace it with.
  if (order.size() < floor() && !replays_old_trace_) order.push_back(leader_id());
  propose_if_viable(PrincipalSet{leader_id()}, std::move(order), effects);
}

bool VerticalPaxos::is_silent(PrincipalId node, const Peer& peer) const {
  const bool is_newcomer = peer.round == 0 || !membership().members.contains(node);
  return is_overdue(node, peer.silent, is_newcomer);
}

PrincipalSet VerticalPaxos::silent_members() const {
  PrincipalSet silent;
  for (const auto& [id, peer] : std::get<Leader>(role_).peers) {
    if (membership().members.contains(id) && is_silent(id, peer)) silent.insert(id);
  }
  return silent;
}

/// Whether this leader hears too few members to commit, and either none at all or too few to
/// begin an epoch without the others.
bool VerticalPaxos::is_isolated() const {
  const PrincipalSet silent = silent_members();
  const std::size_t members = membership().members.size();
  const std::size_t heard = members - silent.size();
  if (heard >= write_size(write_quorum_, members)) return false;
  return heard == 1 || !can_begin_without(silent);
}

/// Counts one heartbeat for every peer, and drops the joiners that are unresponsive, or not needed
/// because a suspected member has returned.
void VerticalPaxos::count_silence(Effects& effects) {
  auto& peers = leadership()->peers;
  for (auto& [id, peer] : peers) ++peer.silent;
  joiners().for_each([&](PrincipalId id) {
    if (!is_silent(id, peers.at(id)) && has_vacancy_for(id, responding_members())) return;
    effects.push_back(Note{&notes::joiner_dropped, {id.value}});
    peers.erase(id);
  });
}

}  // namespace parley::vertical_paxos
