// SPDX-License-Identifier: Apache-2.0
//
// What the log says: who the members are, and what is committed.
#include <algorithm>

#include "plugins/backend/multi_paxos/multi_paxos.h"

namespace parley::multi_paxos {

/// Effect: tells the node who its members are, if that changed.
void MultiPaxos::announce_members(Effects& effects) {
  const SharedMembership& now = replica_.members().back().members;
  // A later epoch is news by itself: the next change must come after it.
  const bool same =
      now == told_ || (now->members == told_->members && now->learners == told_->learners &&
                       now->order == told_->order && now->epoch <= told_epoch_);
  told_ = now;
  if (same) return;
  // A suffix that is dropped brings earlier members back, but epochs only grow.
  told_epoch_ = std::max(Epoch{told_epoch_.value + 1}, now->epoch);
  Membership membership = *now;
  membership.epoch = told_epoch_;
  effects.push_back(ChangeMembership{std::make_shared<const Membership>(std::move(membership))});
  effects.push_back(
      Note{&notes::members_changed, {replica_.members().back().index, now->members.size()}});
  if (!std::holds_alternative<Leader>(role_)) set_election_timer(effects);
}

ReplicaStatus MultiPaxos::replica_status() const {
  ReplicaStatus status{
      .committed = commit(), .last = log().last(), .heartbeat = options_.heartbeat};
  if (const Leader* role = std::get_if<Leader>(&role_)) {
    status.leads = true;
    status.term = role->ballot;
    status.round = role->round;
    status.round_confirmed = role->round_confirmed;
  } else if (leader_) {
    status.follows = owner_of(*leader_);
  }
  return status;
}

PrincipalSet MultiPaxos::peers() const {
  PrincipalSet others = membership().members | membership().learners;
  others.erase(self_);
  return others;
}

/// Effect: if this member leads, that node is a peer. One that the members do without
/// asks for votes only because it has not heard so.
void MultiPaxos::inform(PrincipalId node) {
  Leader* role = std::get_if<Leader>(&role_);
  if (role != nullptr) role->peers.try_emplace(node, Peer{.next = log().last() + 1});
}

/// Effect: whoever the members do without, and knows it, is a peer no more.
/// Precondition: this member leads.
void MultiPaxos::dismiss_informed() {
  const Index change = replica_.members().back().index;
  PrincipalSet staying = peers();
  for (const Change& waiting : std::get<Leader>(role_).changes) staying |= waiting.next.members;
  std::erase_if(std::get<Leader>(role_).peers, [&](const auto& entry) {
    const auto& [id, peer] = entry;
    return !staying.contains(id) && std::min(peer.match, peer.commit_told) >= change;
  });
}

/// Effect: everything up to `index` is applied, and who pushed it has an answer.
/// Precondition: the log has it.
void MultiPaxos::commit_to(Index index, Effects& effects) {
  Leader* role = std::get_if<Leader>(&role_);
  replica_.commit_to(index, effects, [&](Index applied, Bytes result) {
    if (role == nullptr || role->pushes.empty() || role->pushes.front().index != applied) return;
    effects.push_back(
        answer_to(role->pushes.front().request,
                  {.position = log().position_at(applied), .value = std::move(result)}));
    role->pushes.pop_front();
  });
}

}  // namespace parley::multi_paxos
