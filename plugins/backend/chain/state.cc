// SPDX-License-Identifier: Apache-2.0
//
// The whole state as bytes, for comparison.
#include "plugins/backend/chain/chain.h"

namespace parley::chain {

void Chain::encode(StateWriter& out) const {
  encode_shared(out);
  out.bytes(encode_facts(facts_));
  encode_feeds(out);
  encode_head(out);
  out.varint(absent_in_);
  out.varint(log_ends_.size());
  for (const auto& [member, end] : log_ends_) {
    out.principal(member);
    write_message(out, end);
  }
  out.principals(paths_.detoured);
  out.flag(paths_.awaits_answer);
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
  head_->encode(out);
  for (const auto* listeners : {&head_->members, &head_->joiners}) {
    out.varint(listeners->size());
    for (const auto& [id, listener] : *listeners) {
      out.principal(id);
      out.varint(listener.round);
      out.varint(listener.silent);
    }
  }
}

}  // namespace parley::chain
