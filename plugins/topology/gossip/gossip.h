// SPDX-License-Identifier: Apache-2.0
//
// Aggregation by gossip: each member tells one other what it has heard of the latest round,
// 1, 2, 4, ... places further on, so that with n members it takes log2(n) steps to reach all of
// them, and no member is needed for it. Contributions are folded more than once.
#pragma once

#include "plugins/kit/topology/round_token.h"

namespace parley::gossip {

struct GossipOptions {
  std::uint32_t patience = 16;  ///< Periods that a round waits for silent members.
  bool eager = false;           ///< What is new is passed on at once.
};

class Gossip final : public Aggregation {
 public:
  explicit Gossip(const GossipOptions& options) : options_(options) {}

  void configure(const SeatPlace& place) override;
  void tick(Seat& seat, TokenSink& tokens) override;
  void on_change(Seat& seat, TokenSink& tokens) override;
  void hurry(Seat& seat, TokenSink& tokens) override;
  void on_token(std::uint32_t from, ByteView token, Seat& seat, TokenSink& tokens) override;
  void encode(StateWriter& out) const override;
  std::unique_ptr<Aggregation> clone() const override { return std::make_unique<Gossip>(*this); }

 private:
  Version version() const { return {place_.epoch, round_}; }
  Seats others() const { return place_.everybody() & ~seat_bit(0); }
  void begin(Seat& seat, TokenSink& tokens);
  void finish(Seat& seat, TokenSink& tokens);
  void push(TokenSink& tokens);
  void on_wish(const RoundToken& token, Seat& seat, TokenSink& tokens);

  GossipOptions options_;
  SeatPlace place_{};
  std::uint64_t round_ = 0;     ///< The latest begun (leader) or learnt.
  bool open_ = false;           ///< Leader only: it is not finished.
  bool wished_ = false;         ///< Another round is to follow at once.
  std::uint32_t waited_ = 0;    ///< Leader only: periods since the round began.
  std::uint32_t distance_ = 1;  ///< To whom it tells next; a power of two.
  Bytes announcement_{};
  PartialFold fold_{};  ///< Without the leader, which contributes last.

  // Memory to work in.
  Bytes own_{};
  Bytes scratch_{};
};

}  // namespace parley::gossip
