// SPDX-License-Identifier: Apache-2.0
//
// Leadership transfer (Ongaro's dissertation, §3.10). The leader takes no new calls, waits until a
// member has its whole log, gives up its lease and tells that member to campaign. If no member gets
// that far within an election timeout, the leader takes calls again.
#include <algorithm>

#include "plugins/backend/multi_paxos/multi_paxos.h"

namespace parley::multi_paxos {

/// Calls pause during a transfer, so only members that keep up are worth waiting for.
PrincipalSet MultiPaxos::eligible_successors(const LeadershipTransfer& transfer) const {
  const Leader* role = std::get_if<Leader>(&role_);
  if (role == nullptr) return {};
  const PrincipalSet members = transfer.candidates & membership().members;
  if (transfer.is_stopping && members.size() < commit_quorum(membership().members.size()))
    return {};
  PrincipalSet eligible;
  for (const auto& [id, peer] : role->peers) {
    const bool keeps_up = !peer.transfer && peer.round + 2 >= role->round_confirmed;
    if (members.contains(id) && keeps_up && !delays_.lags(id, self_)) eligible.insert(id);
  }
  return eligible;
}

bool MultiPaxos::awaits_transfer(const LeadershipTransfer& transfer) const {
  // The successor needs this member's confirmation that the lease is over.
  return successor_ ? transfer.candidates.contains(*successor_)
                    : !eligible_successors(transfer).empty();
}

void MultiPaxos::on_transfer_request(const Submit& submit, Effects& effects) {
  const std::optional<LeadershipTransfer> transfer = decode<LeadershipTransfer>(submit.value);
  if (!transfer) return branches_.refuse(submit, 0, effects);
  reply(submit.request, {}, effects);
  const PrincipalSet eligible = eligible_successors(*transfer);
  if (eligible.empty()) return;
  Leader& role = std::get<Leader>(role_);
  if (role.leaving > 0) return;
  role.leaving = options_.silent_heartbeats_max;
  role.candidates = eligible;
  // Only a new answer shows that a member has not stopped too.
  eligible.for_each([&](PrincipalId id) {
    Peer& peer = role.peers.at(id);
    peer.heard = false;
    send_heartbeat(id, peer, effects);
  });
}

/// Counts a heartbeat of a leader that is leaving. Returns whether it has resigned.
bool MultiPaxos::make_way(Effects& effects) {
  Leader& role = std::get<Leader>(role_);
  if (role.leaving == 0) return false;
  if (appoint_successor(effects)) return true;
  if (--role.leaving == 0) role.candidates.clear();
  return false;
}

/// Resigns in favour of a member that responds and has the whole log, if there is one.
bool MultiPaxos::appoint_successor(Effects& effects) {
  const Leader& role = std::get<Leader>(role_);
  const auto found = std::ranges::find_if(role.peers, [&](const auto& entry) {
    return (role.candidates.empty() || role.candidates.contains(entry.first)) &&
           entry.second.heard && may_follow(entry.first);
  });
  if (found == role.peers.end()) return false;
  const PrincipalId to = found->first;
  const Ballot ballot = role.ballot;
  if (!role.candidates.empty()) successor_ = to;
  resign(to, effects);
  effects.push_back(message_to(to, ResignAnswer{ballot, true}));
  leader_ = next_ballot(ballot, to);  // Calls go there from now on.
  return true;
}

}  // namespace parley::multi_paxos
