// SPDX-License-Identifier: Apache-2.0
//
// Failure detection. The leader counts the heartbeats that a node has not answered, and every
// other node watches the leader. Delay reports extend both limits.
#include <algorithm>

#include "plugins/backend/vertical_paxos/notes.h"
#include "plugins/backend/vertical_paxos/vertical_paxos.h"

namespace parley::vertical_paxos {
namespace {

/// A node that has not answered in this epoch must first learn of it, and a joiner may be behind a
/// slow link. Both get this many times the usual limit.
constexpr std::uint32_t newcomer_patience = 3;

}  // namespace

void VerticalPaxos::watch(Effects& effects) {
  watch_extension_.reset();
  effects.push_back(SetTimer{timer_watch, options_.suspect_after,
                             options_.suspect_after + options_.suspect_after / 2});
}

void VerticalPaxos::on_watch_timer(Effects& effects) {
  if (!follows()) return;
  const Duration allowance = leader_heard_ ? Duration{} : delays_.allowance_for(leader_id(), self_);
  if (watch_extension_.grant(timer_watch, allowance, options_.suspect_after, effects)) return;
  watch(effects);
  // Who is no member asks to be caught up; a member, to be believed alive.
  effects.push_back(message_to(leader_id(), Hello{epoch()}));
  // A node that is kept out for its slow disk must notice when the disk has recovered.
  if (!is_member() && delays_.lags(self_, leader_id())) replica_.probe_disk();
  if (std::exchange(leader_heard_, false)) return;
  std::get<Follower>(role_).transfer.reset();
  is_member() ? suspect(effects) : look_for_epoch(effects);
}

void VerticalPaxos::on_delay(PrincipalId node, ByteView record, Effects& effects) {
  if (!delays_.take(node, record, effects)) return malformed(node, type_delay, effects);
  if (!follows() || !is_member() || node != leader_id() || !delays_.lags(node, self_)) return;
  // This node's disk may be just as slow, and not have been used since.
  replica_.probe_disk();
  if (!delays_.is_outlier(node, self_)) return;
  if (!suspecting_) effects.push_back(Note{&notes::slow_disk, {epoch(), node.value}});
  suspect(effects);
}

/// A node that can send but not receive suspects healthy nodes, and its proposal could reach the
/// master. So it first asks the master a question: the answer shows that it can receive.
void VerticalPaxos::suspect(Effects& effects) {
  suspecting_ = true;
  look_for_epoch(effects);
}

/// Proposes the removal that waited for the master's answer, if it is still called for.
void VerticalPaxos::act_on_suspicion(Effects& effects) {
  if (!std::exchange(suspecting_, false)) return;
  if (leading() != nullptr) {
    if (is_isolated()) improve_epoch(silent_members(), effects);
    return;
  }
  if (!follows() || (leader_heard_ && !delays_.is_outlier(leader_id(), self_))) return;
  std::vector<PrincipalId> order{self_};
  for (const PrincipalId member : membership().order) {
    if (member != self_ && member != leader_id()) order.push_back(member);
  }
  propose(PrincipalSet{leader_id()}, std::move(order), effects);
}

bool VerticalPaxos::is_silent(PrincipalId node, const Peer& peer) const {
  const bool is_newcomer = peer.round == 0 || !membership().members.contains(node);
  const std::uint32_t usual =
      options_.silent_heartbeats_max * (is_newcomer ? newcomer_patience : 1);
  return peer.silent > usual &&
         peer.silent > usual + delays_.allowance_for(node, self_) / options_.heartbeat;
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
  if (heard >= write_size(options_.write_quorum, members)) return false;
  return heard == 1 ||
         !reads_all(members_since(history_.completed()) - silent, history_.epochs.size());
}

/// Counts one heartbeat for every peer, and drops the joiners that are unresponsive.
void VerticalPaxos::count_silence(Effects& effects) {
  auto& peers = leading()->peers;
  for (auto peer = peers.begin(); peer != peers.end();) {
    const auto here = peer++;
    const PrincipalId id = here->first;
    ++here->second.silent;
    const bool joins = !membership().members.contains(id) && !membership().learners.contains(id);
    if (!joins || !is_silent(id, here->second)) continue;
    effects.push_back(Note{&notes::joiner_dropped, {id.value}});
    peers.erase(here);
  }
}

}  // namespace parley::vertical_paxos
