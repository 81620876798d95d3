// SPDX-License-Identifier: Apache-2.0
//
// The suite of topologies must find each of these faults. The star here is the simplest one that
// keeps the rules, with a fault on top.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "apps/lab/conformance/conformance.h"
#include "core/api/topology.h"
#include "tests/support/repetitions.h"

namespace parley::topology_teeth_test {
namespace {

enum class Fault {
  None,
  BelievesOldTokens,
  ClonesNothing,
  SharesItsRounds,
  CountsRepeatedAnswers,
  MixesRounds,
  ContributesBeforeItLearns,
  LearnsAgain,
  ForgetsTheSilent,
  TellsNobody,
};

/// token = epoch:u64 round:u64 value:rest, with an announcement or a contribution.
class Star final : public Aggregation {
 public:
  explicit Star(Fault fault) : fault_(fault) {}

  void configure(const SeatPlace& place) override {
    place_ = place;
    rounds_ = std::make_shared<Rounds>();
  }
  void tick(Seat& seat, TokenSink& tokens) override {
    if (!place_.leads()) return;
    if (rounds_->answered == 0) {
      ++rounds_->current;
      rounds_->announcement.clear();
      seat.announce(version(), rounds_->announcement);
      rounds_->fold.clear();
      seat.contribute(version(), rounds_->fold);
      rounds_->answered = 1;
    }
    for (std::uint32_t member = 1; member < place_.members; ++member) {
      if ((rounds_->answered >> member & 1) != 0 || fault_ == Fault::TellsNobody) continue;
      tokens.send(member, token_of(rounds_->announcement));
    }
    finish_if_whole(seat);
  }
  void on_change(Seat& /*seat*/, TokenSink& /*tokens*/) override {}
  void on_token(std::uint32_t from, ByteView token, Seat& seat, TokenSink& tokens) override {
    Reader in{token};
    const Epoch epoch{in.u64()};
    const std::uint64_t round = in.u64();
    const ByteView value = in.rest();
    if (!in.finished()) return;
    if (epoch != place_.epoch && fault_ != Fault::BelievesOldTokens) return;
    if (place_.leads()) return on_answer(from, round, value, seat);
    if (from == 0 && round >= rounds_->current) on_question(round, value, seat, tokens);
  }
  void encode(StateWriter& out) const override {
    out.varint(place_.epoch.value);
    out.varint(place_.self);
    out.varint(rounds_->current);
    out.varint(rounds_->answered);
    out.bytes(rounds_->fold);
    out.bytes(rounds_->announcement);
  }
  std::unique_ptr<Aggregation> clone() const override {
    if (fault_ == Fault::ClonesNothing) return std::make_unique<Star>(fault_);
    auto copy = std::make_unique<Star>(*this);
    if (fault_ != Fault::SharesItsRounds) copy->rounds_ = std::make_shared<Rounds>(*rounds_);
    return copy;
  }

 private:
  struct Rounds {
    std::uint64_t current = 0;
    Seats answered = 0;
    Bytes fold{};  ///< Of a member: its answer.
    Bytes announcement{};
  };
  Version version() const { return {place_.epoch, rounds_->current}; }
  Bytes token_of(ByteView value) const {
    Bytes bytes;
    Writer out{bytes};
    out.u64(place_.epoch.value);
    out.u64(rounds_->current);
    out.raw(value);
    return bytes;
  }
  void answer_anew(Seat& seat) {
    rounds_->fold.clear();
    seat.contribute(version(), rounds_->fold);
  }
  void on_question(std::uint64_t round, ByteView announcement, Seat& seat, TokenSink& tokens) {
    const bool is_new = round > rounds_->current;
    rounds_->current = round;
    if (is_new && fault_ == Fault::ContributesBeforeItLearns) answer_anew(seat);
    if (is_new || fault_ == Fault::LearnsAgain) seat.learn(version(), announcement);
    if (is_new && fault_ != Fault::ContributesBeforeItLearns) answer_anew(seat);
    tokens.send(0, token_of(rounds_->fold));
  }
  void on_answer(std::uint32_t from, std::uint64_t round, ByteView value, Seat& seat) {
    const bool is_open = rounds_->answered != 0;
    // Without its round, an answer to an earlier question counts for this one.
    const bool fits = round == rounds_->current || fault_ == Fault::MixesRounds;
    const bool is_new = (rounds_->answered >> from & 1) == 0;
    if (!is_open || !fits || (!is_new && fault_ != Fault::CountsRepeatedAnswers)) return;
    rounds_->answered |= Seats{1} << from;
    Bytes folded;
    seat.fold(rounds_->fold, value, folded);
    rounds_->fold = folded;
    finish_if_whole(seat);
  }
  void finish_if_whole(Seat& seat) {
    const bool is_whole = rounds_->answered == place_.everybody();
    if (!is_whole && fault_ != Fault::ForgetsTheSilent) return;
    seat.finish(version(), place_.everybody(), rounds_->fold);
    rounds_->answered = 0;
  }

  Fault fault_;
  SeatPlace place_{};
  std::shared_ptr<Rounds> rounds_ = std::make_shared<Rounds>();
};

class StarFactory final : public TopologyFactory {
 public:
  explicit StarFactory(Fault fault) : fault_(fault) {}
  bool folds_repeatedly() const override { return false; }
  std::unique_ptr<Aggregation> create(const Config& /*config*/) const override {
    return std::make_unique<Star>(fault_);
  }

 private:
  Fault fault_;
};

std::set<std::string> broken(Fault fault, std::uint64_t guarantees = PARLEY_GUARANTEE_FOLDS_ONCE) {
  parley_plugin descriptor{};
  descriptor.kind = PARLEY_KIND_TOPOLOGY;
  descriptor.name = "faulty";
  descriptor.guarantees = guarantees;
  std::set<std::string> rules;
  for (const Finding& finding :
       check_topology_seeds({&descriptor, std::make_shared<StarFactory>(fault)},
                            repetitions(topology_seeds_count))) {
    if (!finding.passed) rules.insert(finding.rule);
  }
  return rules;
}

TEST(TopologyTeethTest, AnHonestStarPasses) {
  EXPECT_EQ(broken(Fault::None), std::set<std::string>{});
}

TEST(TopologyTeethTest, AFalseGuaranteeIsFound) {
  EXPECT_EQ(broken(Fault::None, 0),
            std::set<std::string>{
                "the descriptor and the factory agree on whether contributions are folded once"});
}

class TopologyFaultTest : public ::testing::TestWithParam<std::pair<Fault, const char*>> {};

TEST_P(TopologyFaultTest, IsFound) {
  const auto& [fault, rule] = GetParam();
  EXPECT_THAT(broken(fault), testing::Contains(rule));
}

INSTANTIATE_TEST_SUITE_P(
    All, TopologyFaultTest,
    ::testing::Values(
        std::pair{Fault::BelievesOldTokens, "tokens of an older epoch change nothing"},
        std::pair{Fault::ClonesNothing, "a clone is a deep copy"},
        std::pair{Fault::SharesItsRounds, "a clone is a deep copy"},
        std::pair{Fault::CountsRepeatedAnswers,
                  "a fold has one contribution from each contributor"},
        std::pair{Fault::MixesRounds, "every contributor to a fold has already learnt its round"},
        std::pair{Fault::ContributesBeforeItLearns,
                  "every contributor to a fold has already learnt its round"},
        std::pair{Fault::LearnsAgain,
                  "rounds are announced in order, learnt once, and never decrease"},
        std::pair{Fault::ForgetsTheSilent, "a fold has one contribution from each contributor"},
        std::pair{Fault::TellsNobody,
                  "once the network heals, every member learns and contributes"}));

}  // namespace
}  // namespace parley::topology_teeth_test
