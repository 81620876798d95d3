// SPDX-License-Identifier: Apache-2.0
//
// Sending the log on: several messages on their way at a time, one while it is
// not known where the logs agree, and again when the receiver reports a gap.
#include <algorithm>

#include "plugins/backend/chain/chain.h"

namespace parley::chain {

/// Effect: the node is sent what it lacks, as far as its window allows.
void Chain::serve(PrincipalId to, Feed& feed, Effects& effects) {
  if (feed.transfer || feed.next <= log().base()) return begin_transfer(to, feed, effects);
  if (feed.probing) return send_entries(to, feed, feed.next - 1, effects);
  while (feed.next <= verified_) {
    const Index sent = std::max(feed.match, log().base());
    if (log().bytes_between(sent, feed.next - 1) >= window_bytes) break;
    send_entries(to, feed, end_of_message(feed.next - 1, verified_), effects);
  }
  // Members of a chain know from each other; the rest is told.
  const bool told = feed.commit_told >= commit() || (infers_commit() && successor() == to);
  if (!told) send_entries(to, feed, feed.next - 1, effects);
}

void Chain::serve_all(Effects& effects) {
  for (auto& [id, feed] : feeds_) {
    if (!feed.probing || feed.transfer || feed.answered) serve(id, feed, effects);
  }
}

void Chain::replicate(Effects& effects) {
  serve_all(effects);
  advance(0, effects);
}

/// Effect: entries from the next one up to `last` are on their way; none is a question.
void Chain::send_entries(PrincipalId to, Feed& feed, Index last, Effects& effects) {
  const Index previous = feed.next - 1;
  const Entries message{epoch(), previous, log().time_at(previous), commit(),
                        log().entries_between(previous, last)};
  feed.next = last + 1;
  feed.commit_told = commit();
  if (feed.probing) feed.answered = false;
  effects.push_back(entries_to(to, message));
}

Send Chain::entries_to(PrincipalId to, const Entries& message) const {
  return {to, facts_.epoch.early ? type_early_entries : Entries::type, parley::encode(message)};
}

/// Asks each node that lacks something, and has not answered since the last call, whether it has
/// all that it was sent. Entries that are only slow to arrive are not sent twice.
void Chain::probe_feeds(Effects& effects) {
  for (auto& [id, feed] : feeds_) {
    const bool lacks = feed.probing || feed.stable < verified_ || feed.next > feed.match + 1;
    if (std::exchange(feed.answered, false) || !lacks) continue;
    if (!feed.transfer && feed.next > log().base()) {
      send_entries(id, feed, feed.next - 1, effects);
      continue;
    }
    const Index base = log().base();
    effects.push_back(entries_to(id, Entries{epoch(), base, log().time_at(base), commit(), {}}));
  }
}

/// The node's log agrees with this one up to `hint` at most.
void Chain::on_mismatch(PrincipalId issuer, Feed& feed, Index hint, Effects& effects) {
  if (feed.transfer) return;
  // One such answer may be an old one. A second shows that the node's log went backwards.
  if (hint < feed.match && feed.probing && feed.next == feed.match + 1) {
    effects.push_back(Note{&own_notes_->log_went_back, {issuer.value, feed.match, hint}});
    feed.match = feed.stable = 0;
  }
  const Index next = std::max(hint, feed.match) + 1;
  const bool news = next < feed.next || !feed.probing;
  if (!news && feed.next > log().base()) return;
  if (!feed.probing) effects.push_back(Note{&own_notes_->resent, {issuer.value, next}});
  feed.next = std::min(feed.next, next);
  feed.probing = true;
  serve(issuer, feed, effects);
}

void Chain::on_received(PrincipalId issuer, Received message, Effects& effects) {
  if (!current(issuer, message.epoch, effects)) return;
  const auto found = feeds_.find(issuer);
  if (found == feeds_.end()) return late(issuer, Received::type, effects);
  Feed& feed = found->second;
  if (message.index > verified_) {
    // A log that is longer than this one's may be said not to fit, no more. In an early epoch it
    // may also hold entries that this node has lost in a crash.
    if (message.matched && !facts_.epoch.early) return malformed(issuer, Received::type, effects);
    message.index = verified_;
    message.stable = std::min(message.stable, verified_);
  }
  feed.answered = true;
  if (!message.matched) return on_mismatch(issuer, feed, message.index, effects);
  const Index before = stable();
  feed.match = std::max(feed.match, message.index);
  feed.stable = std::max(feed.stable, message.stable);
  feed.next = std::max(feed.next, feed.match + 1);
  feed.probing = false;
  if (feed.match >= log().base()) feed.transfer.reset();
  serve(issuer, feed, effects);
  advance(before, effects);
}

/// Effect: what all members have is committed, and whoever feeds this node hears
/// of it. Entries of earlier epochs commit with one of this epoch after them.
void Chain::advance(Index stable_before, Effects& effects) {
  const Index index = stable();
  const bool knows = head_ || (infers_commit() && is_member());
  const bool own =
      index > 0 && (log().time_at(std::max(index, log().base())) == epoch() ||
                    mutated(Mutation::AcknowledgesInherited) || mutated(Mutation::NoBarrier));
  if (knows && own && index > commit()) {
    commit_to(index, effects);
    answer_reads(effects);
    serve_all(effects);
  }
  if (!head_ && is_member() && index > stable_before) {
    effects.push_back(message_to(upstream(), Received{epoch(), true, held(), index}));
  }
}

}  // namespace parley::chain
