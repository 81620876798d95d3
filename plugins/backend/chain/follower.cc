// SPDX-License-Identifier: Apache-2.0
//
// Following the head's log, which is the truth of its epoch.
#include <algorithm>

#include "plugins/backend/chain/chain.h"

namespace parley::chain {

void Chain::on_early_entries(PrincipalId issuer, Entries message, Effects& effects) {
  if (message.epoch == epoch() && !head_ && issuer == upstream()) begin_early();
  on_entries(issuer, std::move(message), effects);
}

void Chain::on_entries(PrincipalId issuer, Entries message, Effects& effects) {
  if (!current(issuer, message.epoch, effects)) return;
  const bool obeys = !head_ && (issuer == upstream() || mutated(Mutation::UncheckedEpoch));
  if (!obeys) return late(issuer, Entries::type, effects);
  if (issuer == leader_id()) leader_heard_ = true;
  const Index end = message.previous + message.entries.size();
  const bool below = end <= log().base();  // All of it is committed, and in the base.
  if (!below && !fits(message.previous, message.previous_time)) {
    effects.push_back(Note{&own_notes_->log_mismatch, {message.previous, log().last()}});
    // The verified prefix includes what is committed here, which every head has.
    const Index hint = message.previous > log().last() ? log().last() : verified_;
    effects.push_back(message_to(issuer, Received{message.epoch, false, hint, 0}));
    return;
  }
  if (!below && !take_entries(issuer, message.previous, message.entries, message.epoch, effects))
    return;
  verified_ = std::max(verified_, std::min(end, log().last()));
  const Index index = stable();
  // Entries that are being synced are answered by `advance`, once they are stable.
  if (message.entries.empty() || held() == verified_) {
    effects.push_back(message_to(issuer, Received{message.epoch, true, held(), index}));
  }
  serve_all(effects);
  advance(index, effects);
  commit_to(std::min(message.commit, verified_), effects);
  if (facts_.epoch.early) serve_all(effects);
}

void Chain::on_heartbeat(PrincipalId issuer, Heartbeat message, Effects& effects) {
  if (!current(issuer, message.epoch, effects)) return;
  if (head_ || issuer != leader_id()) return late(issuer, Heartbeat::type, effects);
  leader_heard_ = true;
  effects.push_back(message_to(issuer, HeartbeatAnswer{message.epoch, message.round}));
  commit_to(std::min(message.commit, verified_), effects);
  probe_feeds(effects);
}

}  // namespace parley::chain
