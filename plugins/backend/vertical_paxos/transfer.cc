// SPDX-License-Identifier: Apache-2.0
//
// An image of the state on its way to a node that lacks entries which are no longer in the log:
// from the leader to a peer, or from a voter to the new leader that fetches its log.
#include <algorithm>

#include "plugins/backend/vertical_paxos/notes.h"
#include "plugins/backend/vertical_paxos/vertical_paxos.h"

namespace parley::vertical_paxos {

/// Sends a part to that node.
auto VerticalPaxos::parts_to(PrincipalId to, Effects& effects) const {
  return [&effects, to, this](ImagePart part) {
    effects.push_back(message_to(to, SendPart{epoch(), std::move(part)}));
  };
}

/// Sends what the window allows of an image from after which the log has all entries.
void VerticalPaxos::send_parts(PrincipalId to, std::optional<ImageTransfer>& transfer,
                               Effects& effects) {
  if (!transfer || transfer->place().index < log().base()) {
    transfer.emplace(ImageParts{replica_.place(), replica_.state()});
    effects.push_back(Note{&notes::portion_offered, {to.value, commit()}});
  }
  transfer->send_next(parts_to(to, effects));
}

void VerticalPaxos::tick_transfer(PrincipalId to, std::optional<ImageTransfer>& transfer,
                                  Effects& effects) {
  if (!transfer) return;
  transfer->send_again(parts_to(to, effects));
  if (transfer->abandoned()) transfer.reset();
}

void VerticalPaxos::on_took_part(PrincipalId issuer, TookPart message, Effects& effects) {
  if (!current(issuer, message.epoch, effects)) return;
  std::optional<ImageTransfer>* transfer = nullptr;
  if (Leader* leader = leadership(); leader != nullptr && leader->peers.contains(issuer)) {
    Peer& peer = leader->peers.at(issuer);
    peer.silent = 0;
    transfer = &peer.transfer;
  } else if (follows() && issuer == leader_id()) {
    transfer = &std::get<Follower>(role_).transfer;
  }
  if (transfer == nullptr || !*transfer || (*transfer)->place().index != message.taken.index) {
    return late(issuer, TookPart::type, effects);
  }
  if (!(*transfer)->take(message.taken)) transfer->reset();
  send_parts(issuer, *transfer, effects);
}

void VerticalPaxos::on_send_part(PrincipalId issuer, SendPart message, Effects& effects) {
  if (!current(issuer, message.epoch, effects)) return;
  const ImagePart& part = message.part;
  if (refuses_image(issuer, part, effects)) return;
  if (std::holds_alternative<Gathering>(role_)) return on_fetched_part(issuer, part, effects);
  if (!follows() || issuer != leader_id()) return late(issuer, SendPart::type, effects);
  leader_heard_ = true;
  await_writes(effects);
  if (part.index > commit() && !take_part(issuer, part, effects)) return;
  verified_ = std::max(verified_, part.index);
  effects.push_back(message_to(issuer, Accepted{message.epoch, 0, true, verified_}));
}

/// Keeps the part if it is the next one. Returns true if the image is this node's state now, and
/// otherwise tells the sender which part comes next.
bool VerticalPaxos::take_part(PrincipalId issuer, const ImagePart& part, Effects& effects) {
  const bool is_next = part.number == replica_.parts_of(part.index, part.time);
  if (is_next && !replica_.take_part(part, effects)) malformed(issuer, SendPart::type, effects);
  if (part.index > commit()) {
    const PartsTaken taken{part.index, replica_.parts_of(part.index, part.time), part.attempt};
    effects.push_back(message_to(issuer, TookPart{epoch(), taken}));
    return false;
  }
  effects.push_back(Note{&notes::image_installed, {issuer.value, commit()}});
  note_place(epoch(), effects);
  replica_.note_commit(effects);
  return true;
}

}  // namespace parley::vertical_paxos
