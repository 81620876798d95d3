// SPDX-License-Identifier: Apache-2.0
//
// When entries are written, and when they count. With `early_send` the members write in the
// background and report only what they have synced, and the leader sends entries while it syncs.
//
// A leader that restarts in an epoch in which it sent early appends nothing more in it. It may have
// lost entries that others hold, and new entries at their positions could not be told from them.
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
  return options_.early_send && !early_ && write_quorum_ != WriteQuorum::One &&
         std::holds_alternative<Leader>(role_);
}

void VerticalPaxos::on_durable(Effects& effects) {
  const std::optional<Position> place = replica_.on_durable();
  if (!place) return;
  effects.push_back(Note{&ado_notes::accept, {place->time, place->version, 0}});
  if (leadership() != nullptr) return advance_commit(effects);
  effects.push_back(message_to(leader_id(), Accepted{epoch(), 0, true, held()}));
}

}  // namespace parley::vertical_paxos
