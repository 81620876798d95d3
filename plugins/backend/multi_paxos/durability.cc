// SPDX-License-Identifier: Apache-2.0
//
// When entries are written, and when they count. Entries of the promised ballot go to disk in the
// background: the leader sends them while it syncs (Ongaro's thesis, §10.2.1), and no member holds
// back a reply for them. A member's vote for an entry begins when timer_durable reports it.
//
// All other writes block. Before a member promises a ballot or describes its log to a recovering
// member, it waits for its background writes, so these are only ever appends within one ballot.
#include <algorithm>

#include "plugins/backend/multi_paxos/multi_paxos.h"

namespace parley::multi_paxos {

/// Writes the leader's new entries, which it may then send.
void MultiPaxos::write_own(Effects& effects) {
  if (replica_.durable() == log().last()) return;
  if (!replica_.persist_in_background(effects)) return accept_own(effects);
  if (mutated(Mutation::CountsUnsyncedVote)) std::get<Leader>(role_).accepted = log().last();
}

/// The leader votes for its whole log, which is durable before anything of this step leaves.
void MultiPaxos::accept_own(Effects& effects) {
  Leader& role = std::get<Leader>(role_);
  if (role.accepted == log().last()) return;
  role.accepted = log().last();
  replica_.await_background_writes();
  replica_.persist(effects);
  note_place(role.ballot, effects);
}

/// Writes the entries that a follower has just taken from the leader of `ballot`.
void MultiPaxos::write_taken(Ballot ballot, Effects& effects) {
  if (log().tip().time == ballot && replica_.persist_in_background(effects)) return;
  replica_.await_background_writes();
  note_place(ballot, effects);
}

void MultiPaxos::on_durable(Effects& effects) {
  const std::optional<Position> place = replica_.on_durable();
  if (place) effects.push_back(Note{&ado_notes::accept, {place->time, place->version, 0}});
  if (Leader* role = std::get_if<Leader>(&role_)) {
    if (place) role->accepted = std::min(replica_.synced(), replica_.durable());
    return advance_commit(effects);
  }
  if (place) acknowledge_synced(effects);
}

/// Precondition: the log ends in entries that the leader of the promised ballot sent.
void MultiPaxos::acknowledge_synced(Effects& effects) const {
  const PrincipalId leader = owner_of(promised_);
  if (leader == self_) return;
  const std::uint64_t round = held_ == promised_ ? held_round_ : 0;
  effects.push_back(message_to(leader, Accepted{promised_, round, true, replica_.synced()}));
}

/// Holds back the output of this step until all that the member has written is durable.
void MultiPaxos::await_writes(Effects& effects) {
  if (const Leader* role = std::get_if<Leader>(&role_)) {
    if (role->accepted < replica_.durable()) accept_own(effects);
    return;
  }
  if (replica_.synced() == log().last()) return;
  replica_.await_background_writes();
  note_place(promised_, effects);
  acknowledge_synced(effects);
}

/// A crash may have come between a sync and its timer, so that the log holds a vote without a note.
/// The start cannot note it, because the node may yet report that the log is incomplete.
void MultiPaxos::note_recovered_vote(Effects& effects) {
  if (replica_.take_unreported() && log().tip().time == promised_) note_place(promised_, effects);
}

}  // namespace parley::multi_paxos
