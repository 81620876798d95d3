// SPDX-License-Identifier: Apache-2.0
//
// When entries are written, and when they count. With `early_send` the members write in the
// background and report only what they have synced, and the leader sends entries while it syncs.
//
// A leader that restarts in an epoch in which it sent early appends nothing more in it. It may have
// lost entries that others hold, and new entries at their positions could not be told from them.
#include <algorithm>

#include "plugins/backend/vertical_paxos/vertical_paxos.h"

namespace parley::vertical_paxos {

/// Call it when the master has answered, which shows that a restarted leader could get a new epoch.
/// The record with the flag blocks, so that a restart finds it.
void VerticalPaxos::begin_early() {
  if (!wants_early()) return;
  early_ = true;
  remember();
}

/// With a write quorum of one, a commit waits for the leader's disk alone.
bool VerticalPaxos::wants_early() const {
  return options_.early_send && !early_ && options_.write_quorum != WriteQuorum::One &&
         std::holds_alternative<Leader>(role_);
}

/// Writes the entries that were just appended, and notes the vote for them unless on_durable will.
void VerticalPaxos::write_log(Effects& effects) {
  const bool votes = (early_ || follows()) && log().tip().time == epoch() && is_member();
  if (votes && replica_.persist_in_background(effects)) return;
  replica_.await_background_writes();
  note_place(epoch(), effects);
}

/// The end of what agrees with the leader's log and is durable.
Index VerticalPaxos::held() const {
  return mutated(Mutation::CountsUnsynced) ? verified_ : std::min(verified_, replica_.synced());
}

void VerticalPaxos::on_durable(Effects& effects) {
  const std::optional<Position> place = replica_.on_durable();
  if (!place) return;
  effects.push_back(Note{&ado_notes::accept, {place->time, place->version, 0}});
  if (leading() != nullptr) return advance_commit(effects);
  effects.push_back(message_to(leader_id(), Accepted{epoch(), 0, true, held()}));
}

/// Holds back the output of this step until all that the node has written is durable.
void VerticalPaxos::await_writes(Effects& effects) {
  note_recovered_vote(effects);
  if (replica_.await_background_writes()) note_place(epoch(), effects);
}

/// A crash may have come between a sync and its timer, so that the log holds a vote without a note.
void VerticalPaxos::note_recovered_vote(Effects& effects) {
  const bool votes = log().tip().time == epoch() && is_member();
  if (replica_.take_unreported() && votes) note_place(epoch(), effects);
}

}  // namespace parley::vertical_paxos
