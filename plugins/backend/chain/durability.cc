// SPDX-License-Identifier: Apache-2.0
//
// When entries are written, and when they count. In an early epoch the members pass entries on
// while they sync, so a write takes one sync instead of one for each hop. Two rules keep that safe:
//
// - A member reports only what it has synced, and only the head concludes that an entry is
//   committed, because the tail may hold an entry that its predecessors can still lose.
// - A head that restarts appends nothing more in that epoch. It may have lost entries that others
//   hold, and new entries at their positions could not be told from them.
#include <algorithm>

#include "plugins/backend/chain/chain.h"

namespace parley::chain {

/// The first record of an early epoch blocks, so that a restart finds the flag.
void Chain::begin_early() {
  if (!std::exchange(facts_.epoch.early, true)) replica_.remember(encode_facts(facts_));
}

/// Writes the entries that were just appended in the epoch `voted`, and notes the vote for them
/// unless on_durable will.
void Chain::write_log(Time voted, Effects& effects) {
  const bool votes = facts_.epoch.early && log().tip().time == voted && is_member();
  if (votes && replica_.persist_in_background(effects)) return;
  replica_.await_background_writes();
  note_place(voted, effects);
}

/// The end of what agrees with the head's log and is durable.
Index Chain::held() const {
  return mutated(Mutation::CountsUnsynced) ? verified_ : std::min(verified_, replica_.synced());
}

void Chain::on_durable(Effects& effects) {
  const Index before = stable();
  const std::optional<Position> place = replica_.on_durable();
  if (!place) return;
  effects.push_back(Note{&ado_notes::accept, {place->time, place->version, 0}});
  advance(before, effects);
}

/// Holds back the output of this step until all that the node has written is durable.
void Chain::await_writes(Effects& effects) {
  note_recovered_vote(effects);
  if (replica_.await_background_writes()) note_place(epoch(), effects);
}

/// A crash may have come between a sync and its timer, so that the log holds a vote without a note.
void Chain::note_recovered_vote(Effects& effects) {
  const bool votes = log().tip().time == epoch() && is_member();
  if (replica_.take_unreported() && votes) note_place(epoch(), effects);
}

}  // namespace parley::chain
