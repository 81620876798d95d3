// SPDX-License-Identifier: Apache-2.0
//
// Catching up a node whose next entry is no longer in the log, by an image of the
// state.
#include "plugins/backend/chain/chain.h"

namespace parley::chain {

/// Sends a part to that node.
auto Chain::parts_to(PrincipalId to, Effects& effects) const {
  return [&effects, to, this](ImagePart part) {
    effects.push_back(message_to(to, SendPart{epoch(), std::move(part)}));
  };
}

/// Sends the parts of an image, from after which the log has all entries. A node that does not
/// answer is offered none, because the copy of the state would cost memory for nothing.
void Chain::begin_transfer(PrincipalId to, Feed& feed, Effects& effects) {
  if (feed.transfer && feed.transfer->place().index < log().base()) feed.transfer.reset();
  if (!feed.transfer) {
    if (!feed.answered) return;
    feed.probing = feed.had_image = true;
    feed.transfer.emplace(ImageParts{replica_.place(), replica_.state()});
    effects.push_back(Note{&own_notes_->image_offered, {to.value, commit()}});
  }
  feed.transfer->send_next(parts_to(to, effects));
}

void Chain::tick_transfers(Effects& effects) {
  for (auto& [id, feed] : feeds_) {
    if (!feed.transfer) continue;
    feed.transfer->send_again(parts_to(id, effects));
    if (feed.transfer->abandoned()) feed.transfer.reset();
  }
}

void Chain::on_took_part(PrincipalId issuer, TookPart message, Effects& effects) {
  if (!current(issuer, message.epoch, effects)) return;
  const auto found = feeds_.find(issuer);
  if (found == feeds_.end() || !found->second.transfer ||
      found->second.transfer->place().index != message.taken.index) {
    return late(issuer, TookPart::type, effects);
  }
  Feed& feed = found->second;
  feed.answered = true;
  if (!feed.transfer->take(message.taken)) feed.transfer.reset();
  begin_transfer(issuer, feed, effects);
}

void Chain::on_send_part(PrincipalId issuer, SendPart message, Effects& effects) {
  if (!current(issuer, message.epoch, effects)) return;
  if (head_ || issuer != upstream()) return late(issuer, SendPart::type, effects);
  if (issuer == leader_id()) leader_heard_ = true;
  if (refuses_image(issuer, message.part, effects)) return;
  await_writes(effects);
  const ImagePart& part = message.part;
  if (part.index > commit()) take_part(issuer, message, effects);
  if (part.index > commit()) {
    const PartsTaken taken{part.index, replica_.parts_of(part.index, part.time), part.attempt};
    effects.push_back(message_to(issuer, TookPart{message.epoch, taken}));
    return;
  }
  verified_ = std::max(verified_, part.index);
  effects.push_back(
      message_to(issuer, Received{message.epoch, true, verified_, std::min(stable(), verified_)}));
}

/// Effect: the part is kept if it is the next one; the last one makes the image this
/// node's state.
void Chain::take_part(PrincipalId issuer, const SendPart& message, Effects& effects) {
  const ImagePart& part = message.part;
  if (part.number != replica_.parts_of(part.index, part.time)) return;
  if (!replica_.take_part(part, effects)) return malformed(issuer, SendPart::type, effects);
  if (!part.last) return;
  effects.push_back(Note{&own_notes_->image_installed, {issuer.value, part.index}});
  const Position tip = log().tip();
  effects.push_back(Note{&ado_notes::install, {epoch(), tip.time, tip.version, 0}});
  replica_.note_commit(effects);
}

}  // namespace parley::chain
