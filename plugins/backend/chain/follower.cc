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
  if (issuer == head_id()) head_heard_ = true;
  const Index end = message.previous + message.entries.size();
  const bool below = end <= log().base();  // All of it is committed, and in the base.
  const bool fits =
      message.previous < log().base() ||
      (log().reaches(message.previous) && log().time_at(message.previous) == message.previous_time);
  if (!below && !fits) {
    effects.push_back(Note{&options_.notes->log_mismatch, {message.previous, log().last()}});
    // The verified prefix includes what is committed here, which every head has.
    const Index hint = message.previous > log().last() ? log().last() : verified_;
    effects.push_back(message_to(issuer, Received{message.epoch, false, hint, 0}));
    return;
  }
  if (!below && !take_entries(issuer, message, effects)) return;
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

/// Effect: the log goes on with the entries that it does not have, which is
/// durable before this node reports them. False: they contradict what is committed.
/// Precondition: the logs agree at `previous`.
bool Chain::take_entries(PrincipalId issuer, Entries& message, Effects& effects) {
  const std::optional<Index> first = replica_.merge(message.previous + 1, message.entries, effects);
  if (!first) {
    effects.push_back(Note{&options_.notes->conflict, {issuer.value, message.previous}});
    return false;
  }
  if (*first > 0) write_log(message.epoch, effects);
  return true;
}

/// A member's log that ends in an entry of the epoch votes for it; one that ends
/// in an older entry only carries it.
void Chain::note_place(Time voted, Effects& effects) const {
  const Position tip = log().tip();
  if (tip.time == voted && is_member()) {
    effects.push_back(Note{&ado_notes::accept, {tip.time, tip.version, 0}});
  } else {
    effects.push_back(Note{&ado_notes::install, {epoch(), tip.time, tip.version, 0}});
  }
}

void Chain::on_heartbeat(PrincipalId issuer, Heartbeat message, Effects& effects) {
  if (!current(issuer, message.epoch, effects)) return;
  if (head_ || issuer != head_id()) return late(issuer, Heartbeat::type, effects);
  head_heard_ = true;
  effects.push_back(message_to(issuer, HeartbeatAnswer{message.epoch, message.round}));
  commit_to(std::min(message.commit, verified_), effects);
  probe_feeds(effects);
}

}  // namespace parley::chain
