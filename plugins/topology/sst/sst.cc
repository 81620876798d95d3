// SPDX-License-Identifier: Apache-2.0
#include "plugins/topology/sst/sst.h"

#include <algorithm>

namespace parley::sst {

void Sst::configure(const SeatPlace& place) {
  // A configuration seen before must not begin its rounds again.
  if (place.epoch <= place_.epoch) return;
  *this = Sst{options_};
  place_ = place;
  if (place.leads()) rows_.resize(place.members);
}

void Sst::tick(Seat& seat, TokenSink& tokens) {
  if (place_.epoch == Epoch{}) return;
  // While announcements follow each other, the clock adds none.
  const bool is_busy = place_.leads() && pushed_ > 0 && !everybody_learnt();
  pushed_ = 0;
  if (place_.leads()) {
    waited_ = std::min(waited_ + 1, options_.patience);
    if (unfolded_) fold(seat);  // Whoever is silent holds the others up for a period at most.
    if (!is_busy) announce(seat, tokens);
  } else if (changed_) {
    push(seat, tokens);
  } else if (heard_ < number_) {
    send(0, {.round = round_, .number = number_, .bytes = own_}, tokens);
  }
}

void Sst::on_change(Seat& seat, TokenSink& tokens) {
  changed_ = true;
  if (round_ == 0 || pushed_ >= options_.pushes) return;
  if (!place_.leads()) return push(seat, tokens);
  if (everybody_learnt()) announce(seat, tokens);
}

/// Leader only: whether no announcement is under way.
bool Sst::everybody_learnt() const {
  return std::all_of(rows_.begin() + 1, rows_.end(),
                     [&](const Row& row) { return row.learnt == round_; });
}

// token = epoch:varint round:varint number:varint contribution-or-announcement:rest
void Sst::send(std::uint32_t to, const Token& token, TokenSink& tokens) {
  token_.clear();
  Writer out{token_};
  out.varint(place_.epoch.value);
  out.varint(token.round);
  out.varint(token.number);
  out.raw(token.bytes);
  tokens.send(to, token_);
}

void Sst::announce(Seat& seat, TokenSink& tokens) {
  ++pushed_;
  ++round_;
  changed_ = false;
  own_.clear();
  seat.announce(version(round_), own_);
  for (std::uint32_t member = 1; member < place_.members; ++member) {
    send(member, {.round = round_, .number = rows_[member].number, .bytes = own_}, tokens);
  }
  if (place_.members == 1) fold(seat);
}

/// Effect: the leader gets a new row.
void Sst::push(Seat& seat, TokenSink& tokens) {
  ++pushed_;
  ++number_;
  changed_ = false;
  own_.clear();
  seat.contribute(version(round_), own_);
  send(0, {.round = round_, .number = number_, .bytes = own_}, tokens);
}

void Sst::on_token(std::uint32_t from, ByteView bytes, Seat& seat, TokenSink& tokens) {
  Reader in{bytes};
  const Epoch epoch{in.varint()};
  Token token;
  token.round = in.varint();
  token.number = in.varint();
  token.bytes = in.rest();
  if (!in.finished() || epoch == Epoch{} || token.round == 0) return;
  if (epoch != place_.epoch) return tokens.ignored({epoch, token.round});
  if (place_.leads()) return on_row(from, token, seat, tokens);
  if (from == 0) on_announcement(token, seat, tokens);
}

void Sst::on_announcement(const Token& token, Seat& seat, TokenSink& tokens) {
  heard_ = std::max(heard_, std::min(token.number, number_));
  if (token.round <= round_) return tokens.ignored(version(token.round));
  round_ = token.round;
  seat.learn(version(round_), token.bytes);
  // The leader waits for a row of everybody who has learnt the round.
  push(seat, tokens);
}

void Sst::on_row(std::uint32_t from, const Token& token, Seat& seat, TokenSink& tokens) {
  if (from == 0 || from >= place_.members || token.number == 0 || token.round > round_) return;
  Row& row = rows_[from];
  if (token.number <= row.number) {
    tokens.ignored(version(token.round));
    // Its member does not know that it came.
    return send(from, {.round = round_, .number = row.number, .bytes = own_}, tokens);
  }
  const bool is_news = token.round > row.learnt || !equal(token.bytes, row.contribution);
  row.learnt = std::max(row.learnt, token.round);
  row.number = token.number;
  row.contribution.assign(token.bytes.begin(), token.bytes.end());
  unfolded_ = unfolded_ || is_news;
  // One fold for the answers to an announcement, and one announcement for what was new meanwhile:
  // each would bring forth as many of the other as there are members.
  if (!everybody_learnt()) return;
  if (unfolded_) fold(seat);
  if (changed_ && pushed_ < options_.pushes) announce(seat, tokens);
}

/// Effect: the leader has a fold of all rows, if it can be one of a round.
void Sst::fold(Seat& seat) {
  Seats contributors = 1;
  std::uint64_t learnt = round_;
  for (std::uint32_t member = 1; member < place_.members; ++member) {
    if (rows_[member].number == 0) continue;
    contributors |= Seats{1} << member;
    learnt = std::min(learnt, rows_[member].learnt);
  }
  const bool is_whole = contributors == place_.everybody();
  if ((!is_whole && waited_ < options_.patience) || learnt < folded_) return;
  folded_ = learnt;
  unfolded_ = false;
  fold_.clear();
  seat.contribute(version(round_), fold_);
  for (std::uint32_t member = 1; member < place_.members; ++member) {
    if (rows_[member].number == 0) continue;
    scratch_.clear();
    seat.fold(fold_, rows_[member].contribution, scratch_);
    fold_.swap(scratch_);
  }
  seat.finish(version(learnt), contributors, fold_);
}

void Sst::encode(StateWriter& out) const {
  for (const std::uint64_t number :
       {place_.epoch.value, std::uint64_t{place_.members}, std::uint64_t{place_.self}, round_,
        std::uint64_t{pushed_}, std::uint64_t{waited_}, number_, heard_, folded_}) {
    out.varint(number);
  }
  out.flag(changed_);
  out.flag(unfolded_);
  out.bytes(own_);
  for (const Row& row : rows_) {
    out.varint(row.learnt);
    out.varint(row.number);
    out.bytes(row.contribution);
  }
}

}  // namespace parley::sst
