// SPDX-License-Identifier: Apache-2.0
//
// When entries are written, and when they count. In an early epoch the members pass entries on
// while they sync, so a write takes one sync instead of one for each hop. Two rules keep that safe:
//
// - A member reports only what it has synced, and only the head concludes that an entry is
//   committed, because the tail may hold an entry that its predecessors can still lose.
// - A head that restarts appends nothing more in that epoch. It may have lost entries that others
//   hold, and new entries at their positions could not be told from them.
#include <utility>

#include "plugins/backend/chain/chain.h"

namespace parley::chain {

/// The first record of an early epoch blocks, so that a restart finds the flag.
void Chain::begin_early() {
  if (!std::exchange(facts_.epoch.early, true)) remember();
}

void Chain::on_durable(Effects& effects) {
  const Index before = stable();
  const std::optional<Position> place = replica_.on_durable();
  if (!place) return;
  effects.push_back(Note{&ado_notes::accept, {place->time, place->version, 0}});
  advance(before, effects);
}

}  // namespace parley::chain
