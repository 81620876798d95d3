// SPDX-License-Identifier: Apache-2.0
#include "apps/checkers/refinement/decided_state.h"

namespace parley {

void DecidedState::encode(Writer& out) const {
  Bytes state;
  state_->snapshot(state);
  out.bytes(state);
  out.varint(decided_.size());
  for (const auto& [partition, count] : decided_) {
    out.text(partition);
    out.varint(count);
  }
  out.varint(early_.size());
  for (const auto& [place, method] : early_) {
    out.text(place.first);
    out.varint(place.second);
    out.bytes(method);
  }
}

}  // namespace parley
