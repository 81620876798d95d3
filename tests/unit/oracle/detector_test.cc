// SPDX-License-Identifier: Apache-2.0
//
// How a component finds out that others are gone, and that it may be itself.
#include <gtest/gtest.h>

#include <algorithm>

#include "core/api/call.h"
#include "oracle/hierarchy/neighbours.h"
#include "oracle/hierarchy/oracles.h"

namespace parley {
namespace {

constexpr PrincipalId self{0};
constexpr PrincipalId other{1};

HierarchyPart pair() {
  return {std::make_shared<const Entity>(
      Entity{.id = EntityId{entity_with_members_first},
             .parent = EntityId{entity_with_members_first},
             .epoch = Epoch{1},
             .view = 2,
             .members = {{EntityId{0}, self, true}, {EntityId{1}, other, true}}})};
}

/// From the next heartbeat to that at which the neighbour is suspected.
std::uint32_t silence_until_suspected(Neighbours& neighbours) {
  std::uint32_t beats = 0;
  for (bool suspected = false; !suspected && beats < 1'000; ++beats) {
    neighbours.beat([](const Neighbour&) {}, [&](const Neighbour&) { suspected = true; });
  }
  return beats - 1;
}

void stay_silent(Neighbours& neighbours, std::uint32_t beats) {
  for (std::uint32_t i = 0; i < beats; ++i) {
    neighbours.beat([](const Neighbour&) {}, [](const Neighbour&) {});
  }
  neighbours.heard(other);
}

TEST(NeighboursTest, LongSilencesAreLearntAndFade) {
  Neighbours neighbours{4};
  neighbours.configure(pair(), self);
  for (int i = 0; i < 10; ++i) stay_silent(neighbours, 1);
  EXPECT_EQ(silence_until_suspected(neighbours), 4u);
  neighbours.heard(other);
  stay_silent(neighbours, 6);
  EXPECT_GE(silence_until_suspected(neighbours), 15u);
  neighbours.heard(other);
  for (int i = 0; i < 400; ++i) stay_silent(neighbours, 1);
  EXPECT_EQ(silence_until_suspected(neighbours), 4u);
}

TEST(NeighboursTest, PatienceHasAnEnd) {
  Neighbours neighbours{4};
  neighbours.configure(pair(), self);
  stay_silent(neighbours, 500);
  EXPECT_EQ(silence_until_suspected(neighbours), 32u);
}

TEST(NeighboursTest, WhoWasToldSomethingNeedsNoGreeting) {
  Neighbours neighbours{4};
  neighbours.configure(pair(), self);
  const auto greetings = [&] {
    int count = 0;
    neighbours.beat([&](const Neighbour&) { ++count; }, [](const Neighbour&) {});
    return count;
  };
  EXPECT_EQ(greetings(), 1);
  neighbours.told(other);
  EXPECT_EQ(greetings(), 0);
  EXPECT_EQ(greetings(), 1);
}

class OracleClientTest : public testing::Test {
 protected:
  /// It hears of no life before, and joins.
  OracleClientTest() {
    client_.begin(effects_);
    answer({});
  }

  OracleClient::News answer(const OracleAnswer& answer) {
    const CallResult result{.value = encode_oracle(answer)};
    return client_.on_answer(RequestId{questions()}, encode_result(result), effects_);
  }
  std::uint64_t questions() const {
    std::uint64_t count = 0;
    for (const Effect& effect : effects_) count += std::holds_alternative<Local>(effect) ? 1 : 0;
    return count;
  }
  OracleCall latest_question() const {
    SharedBytes value;
    for (const Effect& effect : effects_) {
      if (const auto* local = std::get_if<Local>(&effect)) value = local->value;
    }
    return *decode_oracle_call(decode_call(value)->method);
  }
  /// The one that was set last.
  TimerId timer() const {
    TimerId latest{};
    for (const Effect& effect : effects_) {
      if (const auto* set = std::get_if<SetTimer>(&effect)) latest = set->timer;
    }
    return latest;
  }

  Effects effects_{};
  OracleClient client_{{.shape = {.components = 2}, .self = self}};
  const OracleAnswer present_{.map = 2, .life = 1, .part = pair()};
};

// Goal: whoever lost all that it knew is not taken for who it was.
TEST_F(OracleClientTest, ALifeFollowsTheLastOneThatTheOracleKnows) {
  EXPECT_EQ(answer(present_), OracleClient::News::Part);
  client_.begin(effects_);
  EXPECT_TRUE(latest_question().changes.empty());
  EXPECT_EQ(answer({.map = 7, .life = 4, .part = pair()}), OracleClient::News::None);
  ASSERT_EQ(latest_question().changes.size(), 1u);
  EXPECT_EQ(latest_question().changes[0].kind, MapChangeKind::Join);
  EXPECT_EQ(latest_question().changes[0].life, 5u);
}

// Goal: the lease ends with its own timer, however few heartbeats a sleeping process counted.
TEST_F(OracleClientTest, ALeaseLastsFromItsQuestionOn) {
  const TimerId first = timer();
  EXPECT_FALSE(client_.has_lease());
  EXPECT_EQ(answer(present_), OracleClient::News::Part);
  EXPECT_TRUE(client_.has_lease());
  client_.hurry(effects_);
  EXPECT_NE(timer(), first);
  EXPECT_TRUE(client_.on_timer(first));
  EXPECT_FALSE(client_.has_lease());
}

// Goal: where the Oracle is away, neighbours fall silent one after the other, and none is dead.
TEST_F(OracleClientTest, SuspicionsEndWithTheLease) {
  const TimerId lease = timer();
  answer(present_);
  client_.report({.kind = MapChangeKind::Suspect, .component = other});
  const auto reports = [&] {
    for (int beat = 0; beat < 5; ++beat) client_.beat(effects_);
    return latest_question().changes.size();
  };
  EXPECT_EQ(reports(), 1u);
  EXPECT_TRUE(client_.on_timer(lease));
  EXPECT_EQ(reports(), 0u);
}

TEST_F(OracleClientTest, AnAnswerThatIsOlderThanALeaseGivesNone) {
  EXPECT_FALSE(client_.on_timer(timer()));
  EXPECT_EQ(answer(present_), OracleClient::News::Part);
  EXPECT_FALSE(client_.has_lease());
  client_.hurry(effects_);
  EXPECT_EQ(answer(present_), OracleClient::News::Part);
  EXPECT_TRUE(client_.has_lease());
}

// Goal: nobody stays on an old map because others come.
TEST_F(OracleClientTest, WhoIsLeftOutHearsItThoughOthersWait) {
  EXPECT_EQ(answer(present_), OracleClient::News::Part);
  client_.hurry(effects_);
  EXPECT_EQ(answer({.map = 3, .changes_wait = true, .life = 1}), OracleClient::News::Removed);
}

// Goal: nor because it has to say something new of itself all the time, as a domain may.
TEST_F(OracleClientTest, WhoChangesOftenFollowsTheOthers) {
  EXPECT_EQ(answer(present_), OracleClient::News::Part);
  for (std::uint64_t life = 2; life < 5; ++life) {
    client_.enter({.kind = MapChangeKind::Lead, .component = self, .life = life}, effects_);
    Entity later = *present_.part.front();
    later.epoch = Epoch{life};
    const HierarchyPart part{std::make_shared<const Entity>(later)};
    EXPECT_EQ(answer({.map = life + 1, .changes_wait = true, .life = 1, .part = part}),
              OracleClient::News::Part);
    EXPECT_EQ(client_.part().front()->epoch, later.epoch);
  }
  EXPECT_EQ(latest_question().closes, 4u);
}

TEST_F(OracleClientTest, AnOracleThatForgotIsTold) {
  EXPECT_EQ(answer(present_), OracleClient::News::Part);
  client_.hurry(effects_);
  EXPECT_EQ(answer({}), OracleClient::News::Forgot);
}

/// Of a component alone in the first of two domains.
class OraclesTest : public testing::Test {
 protected:
  /// Effect: the latest question on that port is answered.
  Oracles::News answer(PortId port, const OracleAnswer& answer) {
    RequestId request{};
    for (const Effect& effect : effects_) {
      const auto* local = std::get_if<Local>(&effect);
      if (local != nullptr && local->port == port) request = local->request;
    }
    return oracles_.on_answer(request, encode_result({.value = encode_oracle(answer)}), effects_);
  }
  void join() {
    Entity domain = *pair().front();
    domain.members.pop_back();
    oracles_.begin(effects_);
    answer(port_configuration, {.map = ++map_});
    answer(port_configuration,
           {.map = ++map_, .life = 1, .part = {std::make_shared<const Entity>(domain)}});
  }
  std::ptrdiff_t questions_above() const {
    return std::count_if(effects_.begin(), effects_.end(), [](const Effect& effect) {
      const auto* local = std::get_if<Local>(&effect);
      return local != nullptr && local->port == port_configuration_above;
    });
  }

  Effects effects_{};
  Oracles oracles_{{.shape = {.fanout = 2, .components = 4}, .self = self}, 2};
  std::uint64_t map_ = 1;
};

TEST_F(OraclesTest, WhoLeadsADomainAgainSaysSoAtOnce) {
  join();
  EXPECT_EQ(questions_above(), 1);
  oracles_.hurry(0, effects_);
  EXPECT_EQ(answer(port_configuration, {.map = ++map_, .life = 1}), Oracles::News::Removed);
  EXPECT_EQ(answer(port_configuration_above, {}), Oracles::News::None);
  join();
  EXPECT_EQ(questions_above(), 2);
}

}  // namespace
}  // namespace parley
