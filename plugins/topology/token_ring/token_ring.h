// SPDX-License-Identifier: Apache-2.0
//
// Aggregation over a ring (Properties Framework §3.5): the leader sends a token around, each
// member learns what it announces and adds its own contribution, and the leader adds its own
// when the token is back. Rounds overlap where the period is shorter than a circulation.
//
// A lost token is not mended: the next one takes its place. A silent member stops them all,
// until the Oracle takes it out of the ring.
//
// Not in the paper: rounds that make up for a reconfiguration are direct. The leader asks all
// members at once, which takes two delays instead of one for each. An entity whose host is new
// needs such a round on each level below it, and the next crash must not come sooner.
#pragma once

#include "plugins/kit/topology/round_token.h"
#include "plugins/topology/token_ring/token_history.h"

namespace parley::token_ring {

struct RingOptions {
  bool eager = false;   ///< Rounds begin as soon as somebody has news.
  bool deltas = false;  ///< Tokens say what changed since an earlier one.
  bool direct = true;   ///< The first round of an epoch, and those that are hurried.
};

class TokenRing final : public Aggregation {
 public:
  explicit TokenRing(const RingOptions& options) : options_(options) {}

  void configure(const SeatPlace& place) override;
  void tick(Seat& seat, TokenSink& tokens) override;
  void on_change(Seat& seat, TokenSink& tokens) override;
  void hurry(Seat& seat, TokenSink& tokens) override;
  void on_token(std::uint32_t from, ByteView token, Seat& seat, TokenSink& tokens) override;
  void encode(StateWriter& out) const override;
  std::unique_ptr<Aggregation> clone() const override { return std::make_unique<TokenRing>(*this); }

 private:
  /// How the round goes that is wished for, if any; by urgency.
  enum class Route : std::uint8_t { None, Around, Direct };

  Version version(std::uint64_t round) const { return {place_.epoch, round}; }
  Seats followers() const { return place_.everybody() & ~seat_bit(0); }
  Route shortest() const {
    return options_.direct && place_.members > 2 ? Route::Direct : Route::Around;
  }
  void wish(Route route, Seat& seat, TokenSink& tokens);
  void grant(Seat& seat, TokenSink& tokens);
  void begin(Route route, Seat& seat, TokenSink& tokens);
  bool lead(std::uint32_t from, RoundToken& token, Seat& seat, TokenSink& tokens);
  bool lead_direct(std::uint32_t from, const RoundToken& token, Seat& seat, TokenSink& tokens);
  bool follow(std::uint32_t from, RoundToken& token, Seat& seat, TokenSink& tokens);
  void finish(const RoundToken& token, Seat& seat, TokenSink& tokens);
  void pass_on(const RoundToken& token, Seat& seat, TokenSink& tokens);
  void send_on(const RoundToken& token, TokenSink& tokens);
  bool unpack(RoundToken& token);

  RingOptions options_;
  SeatPlace place_{};
  std::uint64_t round_ = 0;     ///< The latest begun (leader) or contributed to.
  std::uint64_t finished_ = 0;  ///< Leader only.
  std::uint64_t asked_ = 0;     ///< Leader only: the latest direct round,
  PartialFold answers_{};       ///< and what has come of it, until it is finished.
  Route wished_ = Route::None;  ///< Another round is to follow at once.

  // For deltas only.
  std::uint64_t returned_ = 0;  ///< The latest round that is known to have gone all around.
  TokenHistory sent_{};
  TokenHistory received_{};

  // Memory to work in.
  PartialFold fold_{};
  Bytes own_{};
  Bytes scratch_{};
  Bytes packed_{};
};

}  // namespace parley::token_ring
