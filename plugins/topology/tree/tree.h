// SPDX-License-Identifier: Apache-2.0
//
// Aggregation over a tree inside an entity: member i has the members from i * arity + 1 on
// below it. A round goes down to the leaves, and each member answers with the fold of what is
// below it. With an arity that covers everybody it is a star.
//
// A silent member holds a round up for some periods; then the round goes without it and who is
// below it. Getting rid of it is the Oracle's business.
#pragma once

#include "core/api/hierarchy.h"
#include "core/api/plugin.h"
#include "plugins/kit/topology/round_token.h"

namespace parley::tree {

struct TreeOptions {
  std::uint32_t arity = 2;
  std::uint32_t patience = 4;  ///< Periods that a member waits for each level below it.
  bool eager = false;          ///< Rounds begin as soon as somebody has news.
};

// Fields of both plugins that are made of this.
inline constexpr parley_field patience{
    "patience",
    PARLEY_FIELD_INT,
    0,
    "4",
    1,
    1000,
    "Number of periods that a round waits for an unresponsive member, per level below."};
inline constexpr parley_field eager{
    "eager",
    PARLEY_FIELD_BOOL,
    0,
    "false",
    0,
    0,
    "Start a round as soon as a member has an update instead of only once per period."};

inline TreeOptions options_of(const Config& config, std::uint32_t arity) {
  return {.arity = arity,
          .patience = static_cast<std::uint32_t>(config.integer("patience")),
          .eager = config.boolean("eager")};
}

class Tree final : public Aggregation {
 public:
  explicit Tree(const TreeOptions& options) : options_(options) {}

  void configure(const SeatPlace& place) override;
  void tick(Seat& seat, TokenSink& tokens) override;
  void on_change(Seat& seat, TokenSink& tokens) override;
  void hurry(Seat& seat, TokenSink& tokens) override;
  void on_token(std::uint32_t from, ByteView token, Seat& seat, TokenSink& tokens) override;
  void encode(StateWriter& out) const override;
  std::unique_ptr<Aggregation> clone() const override { return std::make_unique<Tree>(*this); }

 private:
  std::uint32_t parent() const { return (place_.self - 1) / options_.arity; }
  std::uint32_t first_child() const { return place_.self * options_.arity + 1; }
  std::uint32_t children_end() const {
    return std::min(first_child() + options_.arity, place_.members);
  }
  bool is_child(std::uint32_t member) const {
    return member >= first_child() && member < children_end();
  }
  bool everybody_answered() const;
  std::uint32_t levels_below() const;
  Version version() const { return {place_.epoch, round_}; }

  void begin(Seat& seat, TokenSink& tokens);
  void ask(Seat& seat, TokenSink& tokens);
  void close(Seat& seat, TokenSink& tokens);
  void answer(TokenSink& tokens);
  void on_announcement(const RoundToken& token, Seat& seat, TokenSink& tokens);
  void on_wish(const RoundToken& token, Seat& seat, TokenSink& tokens);

  TreeOptions options_;
  SeatPlace place_{};
  std::uint64_t round_ = 0;   ///< The latest begun (leader) or learnt.
  bool open_ = false;         ///< This member has not contributed to it yet.
  bool wished_ = false;       ///< Another round is to follow at once.
  std::uint32_t waited_ = 0;  ///< Periods since the round began here.
  Seats answered_ = 0;        ///< Of the members right below.
  Bytes announcement_{};
  PartialFold fold_{};

  Bytes scratch_{};  ///< Empty between calls, as far as anybody can tell.
};

}  // namespace parley::tree
