// SPDX-License-Identifier: Apache-2.0
//
// The whole state as bytes, for comparison.
#include "core/base/overloaded.h"
#include "plugins/backend/vertical_paxos/vertical_paxos.h"

namespace parley::vertical_paxos {
namespace {

void write_transfer(StateWriter& out, const std::optional<ImageTransfer>& transfer) {
  out.flag(transfer.has_value());
  if (transfer) transfer->encode(out);
}

}  // namespace

void VerticalPaxos::encode(StateWriter& out) const {
  encode_shared(out);
  out.flag(early_);
  out.bytes(encode_history(history_));
  out.u8(static_cast<std::uint8_t>(role_.index()));
  std::visit(overloaded{[&](const Follower& role) { write_transfer(out, role.transfer); },
                        [&](const Gathering& role) { encode_role(out, role); },
                        [&](const Leader& role) { encode_role(out, role); }},
             role_);
}

void VerticalPaxos::encode_role(StateWriter& out, const Gathering& role) {
  out.varint(role.votes.size());
  for (const auto& [voter, last] : role.votes) {
    out.principal(voter);
    write_position(out, last);
  }
  out.varint(role.source ? std::uint64_t{role.source->value} + 1 : 0);
  out.principals(role.damaged);
  out.principals(role.lost);
  out.varint(role.stalled);
  out.flag(role.suffix.has_value());
  if (!role.suffix) return;
  for (const Index index : {role.suffix->after, role.suffix->last, role.suffix->asked}) {
    out.varint(index);
  }
  write_entries(out, role.suffix->entries);
}

void VerticalPaxos::encode_role(StateWriter& out, const Leader& role) {
  role.encode(out);
  out.varint(role.peers.size());
  for (const auto& [id, peer] : role.peers) {
    out.principal(id);
    out.varint(peer.match);
    out.varint(peer.next);
    out.flag(peer.probing);
    out.flag(peer.had_image);
    write_transfer(out, peer.transfer);
    out.varint(peer.commit_told);
    out.varint(peer.round);
    out.varint(peer.silent);
  }
}

}  // namespace parley::vertical_paxos
