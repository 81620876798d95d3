// SPDX-License-Identifier: Apache-2.0
#include "plugins/topology/gossip/gossip.h"

#include "core/base/assert.h"

namespace parley::gossip {

void Gossip::configure(const SeatPlace& place) {
  // A configuration seen before must not begin its rounds again.
  if (place.epoch <= place_.epoch) return;
  place_ = place;
  round_ = 0;
  open_ = false;
  wished_ = false;
  waited_ = 0;
  distance_ = 1;
  announcement_.clear();
  fold_.clear();
}

void Gossip::tick(Seat& seat, TokenSink& tokens) {
  if (place_.epoch == Epoch{}) return;
  if (place_.leads() && !open_) return begin(seat, tokens);
  if (place_.leads() && ++waited_ > options_.patience) return finish(seat, tokens);
  if (round_ > 0) push(tokens);
}

void Gossip::on_change(Seat& seat, TokenSink& tokens) {
  if (options_.eager) hurry(seat, tokens);
}

void Gossip::hurry(Seat& seat, TokenSink& tokens) {
  if (place_.epoch == Epoch{}) return;
  if (place_.leads() && !open_) return begin(seat, tokens);
  if (!place_.leads() && !wished_ && round_ > 0) {
    send({.round = version()}, 0, scratch_, tokens);
  }
  wished_ = place_.leads() || round_ > 0;
}

void Gossip::begin(Seat& seat, TokenSink& tokens) {
  PARLEY_ASSERT(seat.folds_repeatedly() && "the deployment was not checked");
  ++round_;
  open_ = true;
  wished_ = false;
  waited_ = 0;
  fold_.clear();
  announcement_.clear();
  seat.announce(version(), announcement_);
  if (place_.members == 1) return finish(seat, tokens);
  push(tokens);
}

void Gossip::finish(Seat& seat, TokenSink& tokens) {
  own_.clear();
  seat.contribute(version(), own_);
  fold_.add(seat, seat_bit(0), own_, scratch_);
  open_ = false;
  seat.finish(version(), fold_.contributors, fold_.bytes);
  fold_.clear();
  // With one member nothing would ever end this.
  if (wished_ && place_.members > 1) begin(seat, tokens);
}

/// Effect: tells the next member what is known of the round.
void Gossip::push(TokenSink& tokens) {
  const std::uint32_t to = (place_.self + distance_) % place_.members;
  distance_ = distance_ * 2 < place_.members ? distance_ * 2 : 1;
  send({.round = version(),
        .contributors = fold_.contributors,
        .announcement = announcement_,
        .fold = fold_.bytes},
       to, scratch_, tokens);
}

void Gossip::on_token(std::uint32_t from, ByteView bytes, Seat& seat, TokenSink& tokens) {
  const auto token = read_token(bytes, place_, tokens);
  if (!token || from >= place_.members || (token->contributors & seat_bit(0)) != 0) return;
  if (place_.leads() && token->contributors == 0) return on_wish(*token, seat, tokens);
  if (!place_.leads() && token->round.round > round_) {
    round_ = token->round.round;
    wished_ = false;
    announcement_.assign(token->announcement.begin(), token->announcement.end());
    seat.learn(token->round, announcement_);
    own_.clear();
    seat.contribute(token->round, own_);
    fold_.clear();
    fold_.add(seat, seat_bit(place_.self), own_, scratch_);
  } else if (token->round.round != round_ || (place_.leads() && !open_) ||
             (token->contributors & ~fold_.contributors) == 0) {
    return tokens.ignored(token->round);
  }
  if (token->contributors != 0) fold_.add(seat, token->contributors, token->fold, scratch_);
  if (place_.leads() && fold_.contributors == others()) return finish(seat, tokens);
  if (options_.eager) push(tokens);
}

void Gossip::on_wish(const RoundToken& token, Seat& seat, TokenSink& tokens) {
  // Who has not heard of the latest round will contribute to it.
  if (token.round.round != round_) return;
  wished_ = true;
  if (!open_) begin(seat, tokens);
}

void Gossip::encode(StateWriter& out) const {
  for (const std::uint64_t number :
       {place_.epoch.value, std::uint64_t{place_.members}, std::uint64_t{place_.self}, round_,
        std::uint64_t{waited_}, std::uint64_t{distance_}, fold_.contributors}) {
    out.varint(number);
  }
  out.flag(open_);
  out.flag(wished_);
  out.bytes(announcement_);
  out.bytes(fold_.bytes);
}

}  // namespace parley::gossip
