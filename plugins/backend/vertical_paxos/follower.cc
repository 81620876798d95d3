// SPDX-License-Identifier: Apache-2.0
//
// Following the leader's log, which is the truth of its epoch.
#include <algorithm>

#include "plugins/backend/vertical_paxos/notes.h"
#include "plugins/backend/vertical_paxos/vertical_paxos.h"

namespace parley::vertical_paxos {

void VerticalPaxos::on_accept(PrincipalId issuer, Accept message, Effects& effects) {
  if (!current(issuer, message.epoch, effects)) return;
  const bool from_leader = issuer == leader_id() || message.epoch < epoch();
  if (!follows() || !from_leader) return late(issuer, Accept::type, effects);
  leader_heard_ = true;
  std::get<Follower>(role_).transfer.reset();  // The leader has finished fetching.
  const Index end = message.previous + message.entries.size();
  const bool below = end <= log().base();  // All of it is committed, and in the base.
  const bool fits =
      message.previous < log().base() ||
      (log().reaches(message.previous) && log().time_at(message.previous) == message.previous_time);
  Accepted answer{message.epoch, message.round, below || fits, 0};
  if (answer.matched) {
    if (!below && !take_entries(issuer, message.previous, message.entries, effects)) return;
    verified_ = std::max(verified_, std::min(end, log().last()));
  } else {
    effects.push_back(Note{&notes::log_mismatch, {message.previous, log().last()}});
  }
  answer.index = held();
  // on_durable acknowledges entries that are being synced.
  if (!answer.matched || message.entries.empty() || held() == verified_) {
    effects.push_back(message_to(issuer, answer));
  }
  commit_to(std::min(message.commit, verified_), effects);
}

/// Effect: the log goes on with the entries that it does not have, which is durable
/// before this node reports them. False: they contradict what is committed.
/// Precondition: the logs agree at `previous`.
bool VerticalPaxos::take_entries(PrincipalId issuer, Index previous, std::vector<LogEntry>& entries,
                                 Effects& effects) {
  const std::optional<Index> first = replica_.merge(previous + 1, entries, effects);
  if (!first) effects.push_back(Note{&notes::conflict, {issuer.value, previous}});
  if (first.value_or(0) > 0) write_log(effects);
  return first.has_value();
}

/// A member's log that ends in an entry of the epoch votes for it; one that ends
/// in an older entry only carries it.
void VerticalPaxos::note_place(Time voted, Effects& effects) const {
  const Position tip = log().tip();
  if (tip.time == voted && is_member()) {
    effects.push_back(Note{&ado_notes::accept, {tip.time, tip.version, 0}});
  } else {
    effects.push_back(Note{&ado_notes::install, {epoch(), tip.time, tip.version, 0}});
  }
}

}  // namespace parley::vertical_paxos
