// SPDX-License-Identifier: Apache-2.0
//
// What a reconfiguration cost is made up for at once, also where rounds wait for the clock.
#include <gtest/gtest.h>

#include <deque>
#include <utility>

#include "plugins/topology/token_ring/token_ring.h"
#include "plugins/topology/tree/tree.h"

namespace parley::hurry_test {
namespace {

/// Members without a clock.
class Members final : public TokenSink {
 public:
  Members(const Aggregation& made, std::uint32_t count) : members_(count) {
    for (std::uint32_t self = 0; self < count; ++self) {
      members_[self].aggregation = made.clone();
      members_[self].aggregation->configure({.epoch = Epoch{1}, .members = count, .self = self});
    }
  }
  void tick_leader() {
    members_[0].aggregation->tick(members_[0].seat, from(0));
    deliver();
  }
  void hurry(std::uint32_t self) {
    members_[self].aggregation->hurry(members_[self].seat, from(self));
    deliver();
  }
  void change(std::uint32_t self) {
    members_[self].aggregation->on_change(members_[self].seat, from(self));
    deliver();
  }
  std::uint64_t rounds() const { return members_[0].seat.finished; }
  /// Tokens that followed one another, of the latest call.
  std::uint32_t delays() const { return longest_; }

  void send(std::uint32_t member, ByteView token) override {
    tokens_.push_back({sender_, member, to_bytes(token), delays_ + 1});
  }

 private:
  struct Counter final : Seat {
    std::uint64_t finished = 0;
    void contribute(Version /*learnt*/, Bytes& out) override { out.push_back(1); }
    void fold(ByteView left, ByteView /*right*/, Bytes& out) const override {
      out.insert(out.end(), left.begin(), left.end());
    }
    bool folds_repeatedly() const override { return true; }
    void announce(Version /*round*/, Bytes& out) override { out.push_back(1); }
    void learn(Version /*round*/, ByteView /*announcement*/) override {}
    void finish(Version round, Seats /*contributors*/, ByteView /*aggregate*/) override {
      finished = round.round;
    }
  };
  struct Member {
    std::unique_ptr<Aggregation> aggregation{};
    Counter seat{};
  };
  struct Token {
    std::uint32_t from;
    std::uint32_t to;
    Bytes bytes;
    std::uint32_t delays;
  };

  TokenSink& from(std::uint32_t self) {
    sender_ = self;
    return *this;
  }
  void deliver() {
    for (; !tokens_.empty(); tokens_.pop_front()) {
      const Token token = tokens_.front();
      delays_ = token.delays;
      Member& to = members_[token.to];
      to.aggregation->on_token(token.from, token.bytes, to.seat, from(token.to));
    }
    longest_ = std::exchange(delays_, 0);
  }

  std::vector<Member> members_;
  std::uint32_t delays_ = 0;
  std::uint32_t longest_ = 0;
  std::uint32_t sender_ = 0;
  std::deque<Token> tokens_{};
};

TEST(HurryTest, WhoeverHurriesIsHeardBeforeThePeriodIsOver) {
  const token_ring::TokenRing ring{token_ring::RingOptions{}};
  const tree::Tree tree{tree::TreeOptions{}};
  for (const Aggregation* patient : std::initializer_list<const Aggregation*>{&ring, &tree}) {
    Members pair{*patient, 2};
    pair.tick_leader();
    const std::uint64_t rounds = pair.rounds();
    pair.change(1);
    EXPECT_EQ(pair.rounds(), rounds) << "it waits for the clock";
    pair.hurry(1);
    EXPECT_EQ(pair.rounds(), rounds + 1);
    pair.hurry(0);
    EXPECT_EQ(pair.rounds(), rounds + 2);
  }
}

TEST(HurryTest, ARingAsksAllAtOnceOnlyToMakeUpForAConfiguration) {
  for (const bool direct : {false, true}) {
    Members ring{token_ring::TokenRing{{.deltas = true, .direct = direct}}, 8};
    const std::uint32_t hurried = direct ? 2 : 8;
    ring.tick_leader();
    EXPECT_EQ(ring.delays(), hurried);
    ring.tick_leader();
    EXPECT_EQ(ring.delays(), 8u);
    ring.hurry(5);
    EXPECT_EQ(ring.delays(), 1 + hurried);
    ring.tick_leader();
    EXPECT_EQ(ring.delays(), 8u);
    EXPECT_EQ(ring.rounds(), 4u);
  }
}

}  // namespace
}  // namespace parley::hurry_test
