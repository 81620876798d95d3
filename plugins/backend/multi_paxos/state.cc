// SPDX-License-Identifier: Apache-2.0
//
// The whole state as bytes, for comparison.
#include <array>

#include "core/base/overloaded.h"
#include "plugins/backend/multi_paxos/multi_paxos.h"

namespace parley::multi_paxos {
namespace {

template <class Number>
void write(StateWriter& out, const std::optional<Number>& number) {
  out.varint(number ? *number + 1 : 0);
}

template <class Numbers>
void write_all(StateWriter& out, const Numbers& numbers) {
  out.varint(numbers.size());
  for (const auto number : numbers) out.varint(number);
}

}  // namespace

void MultiPaxos::encode(StateWriter& out) const {
  out.varint(promised_);
  replica_.encode(out);
  out.varint(seen_);
  write(out, leader_);
  write(out, held_);
  out.varint(held_ ? held_round_ : 0);
  out.varint(verified_ballot_);
  out.varint(verified_);
  out.principals(strangers_);
  out.varint(told_epoch_.value);
  out.varint(pulls_.size());
  for (const Pull& pull : pulls_) {
    out.varint(pull.request.value);
    out.u8(static_cast<std::uint8_t>((pull.aged ? 1 : 0) | (pull.with_state ? 2 : 0) |
                                     (pull.moves_owner ? 4 : 0)));
  }
  delays_.encode(out);
  out.flag(aligns_sends_);
  election_extension_.encode(out);
  branches_.encode(out);
  out.u8(static_cast<std::uint8_t>((calls_timer_runs_ ? 1 : 0) | (successor_ ? 2 : 0)));
  if (successor_) out.principal(*successor_);
  encode_recovery(out);
  encode_read_index(out);
  out.u8(static_cast<std::uint8_t>(role_.index()));
  std::visit(
      overloaded{[](const Follower&) {}, [&](const Candidate& role) { encode_role(out, role); },
                 [&](const Leader& role) { encode_role(out, role); }},
      role_);
}

void MultiPaxos::encode_recovery(StateWriter& out) const {
  const bool repairs = damaged_ || !offers_.empty();
  out.u8(static_cast<std::uint8_t>((fork_ ? 1 : 0) | (repairs ? 2 : 0)));
  if (repairs) encode_repair(out);
  if (fork_) write_all(out, std::array{fork_->request.value, fork_->last});
  out.flag(recovery_.has_value());
  if (!recovery_) return;
  write_all(out, std::array{recovery_->request.value, recovery_->round});
  write_message(out, recovery_->loss);
  out.flag(recovery_->restored);
  out.flag(recovery_->lease_over);
  out.principals(recovery_->peers);
  out.principals(recovery_->hosts);
  out.varint(recovery_->answers.size());
  for (const auto& [issuer, answer] : recovery_->answers) {
    out.principal(issuer);
    write_message(out, answer);
  }
  out.varint(recovery_->lost_before.size());
  for (const auto& [member, episode] : recovery_->lost_before) {
    out.principal(member);
    out.varint(episode);
  }
}

void MultiPaxos::encode_role(StateWriter& out, const Candidate& role) {
  out.varint(role.ballot);
  out.u8(role.trial ? 1 : 0);
  out.principals(role.voters);
  out.principals(role.refusers);
  write_all(out, role.asked);
  write_all(out, role.resigned);
}

void MultiPaxos::encode_role(StateWriter& out, const Leader& role) {
  out.varint(role.ballot);
  out.varint(role.first);
  out.varint(role.accepted);
  out.varint(role.branches);
  out.varint(role.peers.size());
  for (const auto& [id, peer] : role.peers) {
    out.principal(id);
    out.varint(peer.match);
    out.varint(peer.next);
    write_all(out, peer.in_flight);
    out.flag(peer.had_image);
    out.varint(peer.tried);
    out.varint(peer.tried_round);
    out.u8(static_cast<std::uint8_t>((peer.probing ? 1 : 0) | (peer.heard ? 2 : 0)));
    out.varint(peer.round);
    out.varint(peer.commit_told);
    out.varint(peer.recovery_episode);
    out.varint(peer.recovery_barrier);
    out.flag(peer.transfer.has_value());
    if (peer.transfer) peer.transfer->encode(out);
  }
  out.varint(role.round);
  out.varint(role.round_confirmed);
  write(out, role.lease);
  write(out, role.offered);
  out.varint(role.silent_heartbeats);
  out.varint(role.leaving);
  if (role.leaving > 0) out.principals(role.candidates);
  encode_pending(out, role.pushes);
  encode_pending(out, role.reads);
  out.varint(role.changes.size());
  for (const Change& change : role.changes) {
    write_all(out, std::array{change.request.value, change.round, change.next.epoch.value});
    out.flag(change.aged);
    out.principals(change.next.learners);
    out.varint(change.next.order.size());
    for (const PrincipalId member : change.next.order) out.principal(member);
  }
}

}  // namespace parley::multi_paxos
