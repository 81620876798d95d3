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
  Accepted answer{message.epoch, message.round,
                  below || fits(message.previous, message.previous_time), 0};
  if (answer.matched) {
    if (!below && !take_entries(issuer, message.previous, message.entries, epoch(), effects))
      return;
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

}  // namespace parley::vertical_paxos
