// SPDX-License-Identifier: Apache-2.0
#include "plugins/topology/token_ring/token_ring.h"

#include <algorithm>

namespace parley::token_ring {
namespace {

constexpr std::size_t token_size_max = 1 << 20;  ///< That a few bytes may make.

/// Among the contributors of a token: it is a question, an answer or a wish of a direct round. The
/// leader is never one, since it adds its own last.
constexpr Seats direct_mark = seat_bit(0);

}  // namespace

void TokenRing::configure(const SeatPlace& place) {
  // A configuration seen before must not begin its rounds again.
  if (place.epoch <= place_.epoch) return;
  place_ = place;
  round_ = 0;
  finished_ = 0;
  asked_ = 0;
  answers_.clear();
  wished_ = Route::None;
  returned_ = 0;
  sent_.clear();
  received_.clear();
}

void TokenRing::tick(Seat& seat, TokenSink& tokens) {
  if (place_.epoch == Epoch{} || !place_.leads()) return;
  begin(round_ == 0 ? shortest() : Route::Around, seat, tokens);
}

void TokenRing::on_change(Seat& seat, TokenSink& tokens) {
  if (options_.eager) wish(Route::Around, seat, tokens);
}

void TokenRing::hurry(Seat& seat, TokenSink& tokens) {
  wish(shortest(), seat, tokens);
}

void TokenRing::wish(Route route, Seat& seat, TokenSink& tokens) {
  if (place_.epoch == Epoch{}) return;
  if (place_.leads()) {
    wished_ = std::max(wished_, route);
    grant(seat, tokens);
  } else if (wished_ < route && round_ > 0) {
    wished_ = route;
    const Seats mark = route == Route::Direct ? direct_mark : 0;
    send({.round = version(round_), .contributors = mark}, 0, scratch_, tokens);
  }
}

/// Effect: the round that is wished for begins, unless one is under way that it could not overtake.
void TokenRing::grant(Seat& seat, TokenSink& tokens) {
  const std::uint64_t awaited = wished_ == Route::Direct ? asked_ : round_;
  if (wished_ != Route::None && awaited <= finished_) begin(wished_, seat, tokens);
}

void TokenRing::begin(Route route, Seat& seat, TokenSink& tokens) {
  if (wished_ <= route) wished_ = Route::None;
  ++round_;
  own_.clear();
  seat.announce(version(round_), own_);
  RoundToken token{.round = version(round_), .announcement = own_};
  if (place_.members == 1) return finish(token, seat, tokens);
  if (route == Route::Around) return send_on(token, tokens);
  asked_ = round_;
  answers_.clear();
  token.contributors = direct_mark;
  for (std::uint32_t to = 1; to < place_.members; ++to) send(token, to, scratch_, tokens);
}

// With deltas, the announcement and the fold of a token are told as one:
//   fold = (round - returned):varint delta of (announcement:bytes fold:rest)
/// Effect: the next one in the ring gets the token.
void TokenRing::send_on(const RoundToken& token, TokenSink& tokens) {
  const std::uint32_t next = place_.self + 1 == place_.members ? 0 : place_.self + 1;
  if (!options_.deltas) return send(token, next, scratch_, tokens);
  const std::uint64_t round = token.round.round;
  packed_.clear();
  Writer whole{packed_};
  whole.bytes(token.announcement);
  whole.raw(token.fold);
  const ByteView now = sent_.keep(round, packed_);
  packed_.clear();
  Writer out{packed_};
  out.varint(round - returned_);
  write_delta(sent_.of(returned_, round), now, out);
  send({.round = token.round, .contributors = token.contributors, .fold = packed_}, next, scratch_,
       tokens);
}

/// Effect: the token is as it was before it became a delta, and borrows from what is kept. False,
/// and nothing is kept, where it is malformed.
bool TokenRing::unpack(RoundToken& token) {
  if (!options_.deltas) return true;
  const std::uint64_t round = token.round.round;
  Reader in{token.fold};
  const std::uint64_t since = in.varint();
  if (since == 0 || since > round) return false;
  packed_.clear();
  read_delta(received_.of(round - since, round), in, token_size_max, packed_);
  Reader whole{packed_};
  token.announcement = whole.bytes();
  token.fold = whole.rest();
  if (!in.ok() || !whole.finished()) return false;
  returned_ = round - since;
  received_.keep(round, packed_);
  return true;
}

void TokenRing::on_token(std::uint32_t from, ByteView bytes, Seat& seat, TokenSink& tokens) {
  auto token = read_token(bytes, place_, tokens);
  if (!token) return;
  const bool is_taken =
      place_.leads() ? lead(from, *token, seat, tokens) : follow(from, *token, seat, tokens);
  if (!is_taken) tokens.ignored(token->round);
}

/// False, here and below: the token is late or a repetition.
bool TokenRing::lead(std::uint32_t from, RoundToken& token, Seat& seat, TokenSink& tokens) {
  const std::uint64_t round = token.round.round;
  if (round > round_) return false;
  if ((token.contributors & direct_mark) != 0) return lead_direct(from, token, seat, tokens);
  if (token.contributors == 0) {
    if (round == round_) wish(Route::Around, seat, tokens);
    return true;
  }
  const bool is_back = from + 1 == place_.members && token.contributors == followers();
  if (!is_back || round <= finished_ || !unpack(token)) return false;
  returned_ = round;
  finish(token, seat, tokens);
  return true;
}

bool TokenRing::lead_direct(std::uint32_t from, const RoundToken& token, Seat& seat,
                            TokenSink& tokens) {
  const std::uint64_t round = token.round.round;
  const Seats who = token.contributors & ~direct_mark;
  if (who == 0) {
    if (round >= asked_) hurry(seat, tokens);  // Else it has been asked since.
    return true;
  }
  const bool is_awaited = round == asked_ && round > finished_;
  if (!is_awaited || who != seat_bit(from) || (answers_.contributors & who) != 0) return false;
  answers_.add(seat, who, token.fold, scratch_);
  if (answers_.contributors != followers()) return true;
  finish({.round = token.round, .contributors = followers(), .fold = answers_.bytes}, seat, tokens);
  return true;
}

bool TokenRing::follow(std::uint32_t from, RoundToken& token, Seat& seat, TokenSink& tokens) {
  // One that a later one overtook has nothing to add to it.
  if (token.round.round <= round_) return false;
  const bool is_direct = (token.contributors & direct_mark) != 0;
  if (is_direct ? from != 0 : from + 1 != place_.self || !unpack(token)) return false;
  round_ = token.round.round;
  wished_ = Route::None;
  seat.learn(token.round, token.announcement);
  own_.clear();
  seat.contribute(token.round, own_);
  if (is_direct) {
    const Seats who = direct_mark | seat_bit(place_.self);
    send({.round = token.round, .contributors = who, .fold = own_}, 0, scratch_, tokens);
  } else {
    pass_on(token, seat, tokens);
  }
  return true;
}

/// Precondition: own_ is the member's contribution.
void TokenRing::pass_on(const RoundToken& token, Seat& seat, TokenSink& tokens) {
  fold_.contributors = token.contributors;
  fold_.bytes.assign(token.fold.begin(), token.fold.end());
  fold_.add(seat, seat_bit(place_.self), own_, scratch_);
  // The last one needs to tell the leader nothing that it has said itself.
  const bool is_last = place_.self + 1 == place_.members;
  send_on({.round = token.round,
           .contributors = fold_.contributors,
           .announcement = is_last ? ByteView{} : token.announcement,
           .fold = fold_.bytes},
          tokens);
}

void TokenRing::finish(const RoundToken& token, Seat& seat, TokenSink& tokens) {
  finished_ = token.round.round;
  // It has learnt more than this round by now, if others are under way.
  own_.clear();
  seat.contribute(version(round_), own_);
  fold_.contributors = token.contributors;
  fold_.bytes.assign(token.fold.begin(), token.fold.end());
  fold_.add(seat, seat_bit(0), own_, scratch_);
  seat.finish(version(finished_), fold_.contributors, fold_.bytes);
  // With one member nothing would ever end this.
  if (place_.members > 1) grant(seat, tokens);
}

void TokenRing::encode(StateWriter& out) const {
  for (const std::uint64_t number : {place_.epoch.value, std::uint64_t{place_.members},
                                     std::uint64_t{place_.self}, round_, finished_, asked_}) {
    out.varint(number);
  }
  out.u8(static_cast<std::uint8_t>(wished_));
  if (asked_ > finished_) {
    out.varint(answers_.contributors);
    out.bytes(answers_.bytes);
  }
  if (!options_.deltas) return;
  out.varint(returned_);
  sent_.encode(out);
  received_.encode(out);
}

}  // namespace parley::token_ring
