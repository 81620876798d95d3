// SPDX-License-Identifier: Apache-2.0
//
// The whole state as bytes, for comparison.
#include "plugins/backend/chain/chain.h"

namespace parley::chain {

void Chain::encode(StateWriter& out) const {
  out.principal(self_);
  out.bytes(encode_facts(facts_));
  replica_.encode(out);
  out.varint(verified_);
  encode_feeds(out);
  encode_head(out);
  out.u8(static_cast<std::uint8_t>((head_heard_ ? 1 : 0) | (calls_timer_runs_ ? 2 : 0)));
  out.flag(suspecting_);
  delays_.encode(out);
  watch_extension_.encode(out);
  master_.encode(out);
  out.varint(branches_opened_);
  branches_.encode(out);
}

void Chain::encode_feeds(StateWriter& out) const {
  out.varint(feeds_.size());
  for (const auto& [id, feed] : feeds_) {
    out.principal(id);
    out.varint(feed.match);
    out.varint(feed.stable);
    out.varint(feed.next);
    out.varint(feed.commit_told);
    out.u8(static_cast<std::uint8_t>((feed.probing ? 1 : 0) | (feed.answered ? 2 : 0) |
                                     (feed.transfer ? 4 : 0) | (feed.had_image ? 8 : 0)));
    if (feed.transfer) feed.transfer->encode(out);
  }
}

void Chain::encode_head(StateWriter& out) const {
  out.u8(head_ ? 1 : 0);
  if (!head_) return;
  out.varint(head_->first);
  out.varint(head_->round);
  out.varint(head_->confirmed);
  out.varint(head_->beats);
  out.flag(head_->closed);
  for (const auto* listeners : {&head_->members, &head_->joiners}) {
    out.varint(listeners->size());
    for (const auto& [id, listener] : *listeners) {
      out.principal(id);
      out.varint(listener.round);
      out.varint(listener.silent);
    }
  }
  encode_pending(out, head_->pushes);
  encode_pending(out, head_->reads);
}

}  // namespace parley::chain
