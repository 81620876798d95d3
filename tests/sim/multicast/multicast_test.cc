// SPDX-License-Identifier: Apache-2.0
//
// The guarantees of docs/protocols/multicast.md, on the shipped deployments with more members.
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <sstream>

#include "plugins/program/carrier/carrier.h"
#include "tests/fixtures/simulated_deployment.h"
#include "tests/sim/multicast/simulated_group.h"
#include "tests/support/repetitions.h"

namespace parley::multicast_test {
namespace {

constexpr std::uint32_t members = 11;  ///< Three levels, with a fanout of 3.
constexpr std::size_t window = 256 << 10;

std::string replaced(std::string text, const std::string& from, const std::string& to) {
  const std::size_t at = text.find(from);
  return at == std::string::npos ? text : text.replace(at, from.size(), to);
}

/// The parameter says whether the multicast is ordered.
class MulticastTest : public testing::TestWithParam<bool> {
 protected:
  void SetUp() override { load("60KiB"); }

  void load(const std::string& token_size) {
    std::ostringstream shipped;
    shipped << std::ifstream{source_root() + "/configs/" + (GetParam() ? "ordered_" : "") +
                             "multicast.toml"}
                   .rdbuf();
    std::ostringstream more;
    for (std::uint32_t i = 7; i <= members; ++i) {
      more << 'c' << i << " = { address = \"127.0.0.1:" << 20'000 + i << "\" }\n";
    }
    std::string text = replaced(shipped.str(), "\n[[auth", more.str() + "\n[[auth");
    text = replaced(text, "../apps", source_root() + "/apps");
    text = replaced(text, "transfer_state = false", "transfer_state = true");
    text = replaced(text, "60KiB", token_size);
    text = replaced(text, "hmac_sha256", "ideal");
    const std::filesystem::path file =
        std::filesystem::temp_directory_path() / ("parley_multicast." + std::to_string(getpid()));
    std::ofstream{file} << text;
    lab_.emplace(file.string());
    std::filesystem::remove(file);
    ASSERT_NE(lab_->simulator, nullptr);
  }

  /// A group in which the first nodes have joined.
  SimulatedGroup& form(std::uint64_t seed = 1, std::uint32_t count = members) {
    group_.emplace(lab_->simulator->tables(), seed, GetParam());
    for (std::uint32_t node = 0; node < count; ++node) group_->start(node);
    EXPECT_TRUE(group_->eventually([&] { return group_->all_have_joined(); }));
    return *group_;
  }

  /// Random running nodes send 200 messages per second.
  void chat(Duration time, std::size_t size = 100) {
    for (Duration spent{}; spent < time; spent += 5ms) {
      const auto node = static_cast<std::uint32_t>(prng_.below(members));
      if (group_->is_up(node)) group_->send(node, size);
      group_->rest(5ms);
    }
  }
  bool chat_until_all_have_joined() {
    for (int round = 0; round < 300 && !group_->all_have_joined(); ++round) chat(100ms);
    return group_->all_have_joined();
  }

  std::size_t most_held() {
    std::size_t most = 0;
    const InstanceId program = lab_->simulator->tables().instance("multicast")->id;
    for (std::uint32_t node = 0; node < members; ++node) {
      // The class is defined in the plugin, so its type information cannot be used here.
      const auto* machine =
          static_cast<const carrier::Carrier*>(group_->world().machine(PrincipalId{node}, program));
      if (machine != nullptr) most = std::max(most, machine->held_bytes());
    }
    return most;
  }

  /// Half of the time it is one of the first three, which are leaders and run the Oracle.
  std::uint32_t random_node() {
    return static_cast<std::uint32_t>(prng_.below(prng_.below(2) == 0 ? 3 : members));
  }

  /// Kills or starts a random node. A majority of the Oracle's three nodes stays up.
  void churn() {
    const std::uint32_t node = random_node();
    if (!group_->is_up(node)) return group_->start(node);
    std::uint32_t others = 0;
    for (std::uint32_t other = 0; other < (node < 3 ? 3 : members); ++other) {
      if (other != node && group_->is_member(other)) ++others;
    }
    if (others < (node < 3 ? 2 : 6)) return;
    group_->kill(node);
    if (prng_.below(3) == 0) group_->start(node);
  }

  std::optional<SimulatedDeployment> lab_{};
  std::optional<SimulatedGroup> group_{};
  Prng prng_{1};
};

TEST_P(MulticastTest, SurvivorsDeliverExactlyOnceUnderLossKillsAndJoins) {
  const char* asked = std::getenv("PARLEY_MULTICAST_SEEDS");
  const std::uint64_t seeds = asked != nullptr ? std::stoull(asked) : repetitions(4);
  std::map<std::string, std::uint64_t> notes;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    SimulatedGroup& group = form(seed, members - 3);
    prng_ = Prng{seed};
    NetworkSetting& network = group.world().network().setting;
    network.loss = 50'000;
    network.duplicate = network.reorder = 10'000;
    for (int round = 0; round < 16; ++round) {
      chat(Duration{prng_.between(0, Duration{1s}.count())});
      churn();
      if (seed % 2 == 1 || round % 4 != 0) continue;
      // False suspicions, often of the root's leader.
      group.world().network().unblock_all();
      group.isolate(random_node());
    }
    group.world().network().unblock_all();
    chat(2s);
    if (!group.is_up(members - 1)) group.start(members - 1);
    ASSERT_TRUE(chat_until_all_have_joined()) << "seed " << seed;
    chat(500ms);
    ASSERT_EQ(group.verdict(), "") << "seed " << seed;
    ASSERT_TRUE(group.eventually([&] { return most_held() == 0; })) << "seed " << seed;
    ASSERT_GT(group.life(members - 1).deliveries.size(), 20U) << "seed " << seed;
    for (const auto& [name, count] : group.notes) notes[name] += count;
  }
  EXPECT_GT(notes["carrier_offered"], 0U);
  EXPECT_GT(notes["carrier_repaired"], 0U);
  EXPECT_EQ(notes["carrier_restored"] > 0, GetParam());
  EXPECT_EQ(notes["carrier_renumbered"] + notes["carrier_malformed"], 0U);
}

TEST_P(MulticastTest, TheSmallestTokensCarryTheMessagesOfAllSenders) {
  load("256B");
  SimulatedGroup& group = form();
  NetworkSetting& network = group.world().network().setting;
  network.loss = network.duplicate = network.reorder = 10'000;
  chat(1s);
  group.kill(4);
  chat(1s);
  EXPECT_EQ(group.verdict(), "");
  EXPECT_GT(group.life(0).deliveries.size(), 300U);
  EXPECT_GT(group.notes["properties_pieces_repeated"], 0U);
  EXPECT_EQ(group.notes["properties_cut"], 0U);
}

TEST_P(MulticastTest, AMessageThatReachedNobodyIsSentAgainAfterARestart) {
  SimulatedGroup& group = form();
  group.send(4);
  group.rest(1s);
  group.isolate(4);
  group.send(4);
  group.rest(50ms);
  ASSERT_EQ(group.life(4).accepted.size(), 2U);
  group.kill(4);
  group.world().network().unblock_all();
  group.rest(5s);
  EXPECT_EQ(group.life(0).deliveries.size(), 1U);
  group.start(4);
  group.send(4);
  EXPECT_TRUE(group.eventually([&] { return group.life(0).deliveries.size() == 3; }));
  EXPECT_EQ(group.life(0).deliveries.back().sequence, 3U);
  EXPECT_EQ(group.verdict(), "");
}

TEST_P(MulticastTest, TheGapThatADeadSenderLeavesHoldsNothingUp) {
  SimulatedGroup& group = form();
  group.isolate(4);
  group.send(4);
  group.rest(10ms);
  group.world().network().unblock_all();
  for (std::uint32_t node = 0; node < members; ++node) {
    group.world().network().block(PrincipalId{node}, PrincipalId{4}, true);
  }
  group.send(4);
  group.rest(10ms);
  group.kill(4);
  EXPECT_GT(most_held(), 0U);  // The second message waits for the first.
  chat(1s);
  EXPECT_EQ(group.verdict(), "");
  EXPECT_EQ(std::ranges::count(group.life(3).deliveries, 4U, &multicast_check::Delivery::sender),
            0);
  EXPECT_TRUE(group.eventually([&] { return most_held() == 0; }));
}

TEST_P(MulticastTest, ASenderThatLostItsStoreReusesNoNumber) {
  SimulatedGroup& group = form();
  chat(1s);
  for (int i = 0; i < 5; ++i) group.send(7);
  group.rest(5ms);
  group.kill(7);
  group.world().disk(PrincipalId{7}) = Disk{};
  group.start(7);
  group.send(7);
  ASSERT_TRUE(group.eventually([&] { return group.life(7).accepted.size() == 1; }));
  EXPECT_EQ(group.notes["carrier_renumbered"], 1U);
  chat(500ms);
  EXPECT_EQ(group.verdict(), "");
}

TEST_P(MulticastTest, AFullWindowRefusesSendsAndBoundsMemory) {
  SimulatedGroup& group = form();
  group.kill(9);  // Nothing is cleaned up until it is excluded.
  for (int i = 0; i < 100; ++i) group.send(2, 10'000);
  group.rest(300ms);
  EXPECT_EQ(group.life(2).accepted.size(), window / (10'000 + carrier::message_overhead));
  EXPECT_EQ(group.life(2).accepted.size() + group.life(2).refused.size(), 100U);
  EXPECT_LE(most_held(), window);
  // Enough to compact the log several times, and to recover from the snapshot.
  for (int round = 0; round < 2; ++round) {
    ASSERT_TRUE(group.eventually([&] { return most_held() == 0; }));
    for (int i = 0; i < 60; ++i, group.rest(100ms)) group.send(2, carrier::message_size_max);
    group.kill(2);
    group.start(2);
    ASSERT_TRUE(chat_until_all_have_joined());
  }
  EXPECT_GT(group.life(0).deliveries.size(), 80U);
  EXPECT_EQ(group.notes["carrier_renumbered"], 0U);
  EXPECT_EQ(group.verdict(), "");
}

TEST_P(MulticastTest, AMessageOverTheLimitIsRefused) {
  SimulatedGroup& group = form(1, 3);
  group.send(0, carrier::message_size_max + 1);
  EXPECT_EQ(group.verdict(), "");
  EXPECT_EQ(group.life(0).refused.size(), 1U);
}

TEST_P(MulticastTest, AnExcludedMemberIsToldWhatItMissedOrGetsTheState) {
  SimulatedGroup& group = form();
  chat(500ms);
  const std::optional<std::int64_t> first_join = group.life(6).joined_at;
  group.isolate(6);
  chat(5s);
  group.world().network().unblock_all();
  ASSERT_TRUE(group.eventually([&] { return group.life(6).joined_at != first_join; }));
  chat(500ms);
  ASSERT_EQ(group.verdict(), "");
  std::uint64_t missed = 0;
  for (const SimulatedGroup::Missed& run : group.missed) {
    EXPECT_EQ(run.node, 6U);
    missed += run.last - run.first + 1;
  }
  EXPECT_EQ(missed > 0, !GetParam());
  EXPECT_EQ(group.life(6).state.count + missed, group.life(0).state.count);
}

TEST_P(MulticastTest, NumbersContinueAfterAllMembersRestart) {
  SimulatedGroup& group = form();
  chat(1s);
  for (std::uint32_t node = 0; node < members; ++node) group.kill(node);
  const std::vector<SimulatedGroup::Life> before = group.lives;
  for (SimulatedGroup::Life& life : group.lives) life.deliveries.clear();
  for (std::uint32_t node = 0; node < members; ++node) group.start(node);
  ASSERT_TRUE(chat_until_all_have_joined());
  chat(1s);
  EXPECT_EQ(group.verdict(), "");
  EXPECT_EQ(group.resets > 0, GetParam());
  group.lives.insert(group.lives.end(), before.begin(), before.end());
  EXPECT_EQ(multicast_check::check_each_delivery(group.lives), "");
}

TEST_P(MulticastTest, OnlyANodeThatTookPartBeforeALossOutputsResetAndOnlyOnce) {
  SimulatedGroup& group = form(1, 4);
  group.send(0);
  ASSERT_EQ(group.verdict(), "");
  const auto join = [&](const std::vector<std::uint32_t>& nodes) {
    for (const std::uint32_t node : nodes) group.start(node);
    EXPECT_TRUE(group.eventually([&] { return group.all_have_joined(); }));
    group.rest(2s);
    return std::exchange(group.resets, 0);
  };
  for (std::uint32_t node = 0; node < 4; ++node) group.kill(node);
  // The nodes may rejoin in several generations, each of which is a loss.
  EXPECT_EQ(join({0, 1, 2, 3}) >= 4, GetParam());
  for (const std::uint32_t node : {0U, 3U}) {
    group.kill(node);
    EXPECT_EQ(join({node}), 0U) << node;
  }
  EXPECT_EQ(join({4}), 0U);
}

// Goal: candidates and excluded members that knew the lost root neither diverge nor get stuck.
TEST_P(MulticastTest, TheGroupContinuesAfterItLosesItsLastFullMember) {
  SimulatedGroup& group = form(1, 5);
  chat(1s);
  group.rest(1s);
  group.life(4).accepted.clear();  // They are delivered, and will be lost with the state.
  group.isolate(4);
  chat(4s);
  for (std::uint32_t node = 0; node < members; ++node) {
    group.withholds_state.insert(PrincipalId{node});
  }
  if (GetParam()) group.start(5);
  chat(1s);
  for (std::uint32_t node = 0; node < 4; ++node) group.kill(node);
  for (std::uint32_t node = 0; node < 4; ++node) group.life(node).deliveries.clear();
  group.withholds_state.clear();
  for (std::uint32_t node = 0; node < 3; ++node) group.start(node);
  ASSERT_TRUE(chat_until_all_have_joined());
  chat(3s);
  group.world().network().unblock_all();
  chat(8s);
  EXPECT_EQ(group.verdict(), "");
  EXPECT_TRUE(group.eventually([&] { return most_held() == 0; }));
}

INSTANTIATE_TEST_SUITE_P(Reliable, MulticastTest, testing::Values(false));
INSTANTIATE_TEST_SUITE_P(Ordered, MulticastTest, testing::Values(true));

using StateTransferTest = MulticastTest;

TEST_P(StateTransferTest, ALargeStateArrivesDespiteLossTrafficAndTheDonorsDeath) {
  SimulatedGroup& group = form(1, members - 1);
  group.state_size = 4 << 20;
  group.world().network().setting.loss = 50'000;
  chat(1s);
  group.start(10);
  chat(600ms);
  ASSERT_FALSE(group.is_member(10));
  group.kill(9);  // Its only neighbour.
  ASSERT_TRUE(chat_until_all_have_joined());
  chat(500ms);
  EXPECT_EQ(group.verdict(), "");
  EXPECT_LT(group.life(10).deliveries.size(), group.life(10).state.count);
}

TEST_P(StateTransferTest, AJoinerWithoutAStateIsNoMemberAndDoesNotStopTheOthers) {
  SimulatedGroup& group = form(1, 4);
  chat(1s);
  group.withholds_state = {PrincipalId{0}, PrincipalId{1}, PrincipalId{2}, PrincipalId{3}};
  group.start(4);
  chat(12s);
  EXPECT_FALSE(group.is_member(4));
  EXPECT_TRUE(group.life(4).deliveries.empty());
  EXPECT_GT(group.notes["carrier_state_overdue"], 0U);
  EXPECT_GT(group.life(0).deliveries.size(), 700U);
  group.withholds_state = {PrincipalId{3}};
  ASSERT_TRUE(chat_until_all_have_joined());
  EXPECT_EQ(group.verdict(), "");
}

INSTANTIATE_TEST_SUITE_P(Ordered, StateTransferTest, testing::Values(true));

TEST(MulticastCheckTest, TheCheckFindsDuplicatesLossesAndDisorder) {
  using multicast_check::check_deliveries;
  const auto life = [](std::initializer_list<std::uint64_t> tokens) {
    multicast_check::Life made{.survived = true, .joined_at = 0};
    for (const std::uint64_t token : tokens) {
      made.state.add(token);
      made.deliveries.push_back({token, 1, token, 1, made.state});
    }
    return made;
  };
  EXPECT_EQ(check_deliveries({life({1, 2}), life({2, 1})}, false), "");
  EXPECT_NE(check_deliveries({life({1, 2}), life({2, 1})}, true), "");
  EXPECT_NE(check_deliveries({life({1, 2}), life({1})}, false), "");
  EXPECT_NE(check_deliveries({life({1}), life({1, 1})}, false), "");
}

}  // namespace
}  // namespace parley::multicast_test
