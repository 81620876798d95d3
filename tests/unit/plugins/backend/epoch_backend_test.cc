// SPDX-License-Identifier: Apache-2.0
//
// The floor, the roster and recovery, on every backend that derives from EpochBackend.
#include <gtest/gtest.h>

#include "tests/unit/plugins/backend/chain_cluster.h"
#include "tests/unit/plugins/backend/vertical_paxos_cluster.h"

namespace parley::epoch_backend_test {

using parley::testing::Cluster;
using parley::testing::ClusterOptions;

constexpr PrincipalId n0{0}, n1{1}, n2{2}, n3{3};

class EpochBackendTest : public ::testing::TestWithParam<std::string> {
 protected:
  static ClusterOptions options(std::uint32_t members, std::uint32_t hosts, bool early = false) {
    using vertical_paxos::WriteQuorum;
    const auto shape = GetParam() == "chain" ? chain::Shape::Chain : chain::Shape::Star;
    const auto quorum = GetParam().ends_with("all") ? WriteQuorum::All : WriteQuorum::Majority;
    ClusterOptions made = GetParam().starts_with("vertical_paxos")
                              ? vertical_paxos::cluster_of(
                                    {.write_quorum = quorum, .members_min = 0, .early_send = early})
                              : chain::cluster_of(shape, 4'096, nullptr, early, 0);
    made.members = members;
    made.hosts = hosts;
    return made;
  }
  Cluster& start(std::uint32_t members = 3, std::uint32_t hosts = 3) {
    TearDown();
    cluster_.emplace(options(members, hosts), 1);
    EXPECT_TRUE(writes());
    return *cluster_;
  }
  /// Lets the cluster settle, and tries a write.
  bool writes() {
    cluster_->run_for(3s);
    return cluster_->run(cluster_->leader(), "write " + std::to_string(++writes_), 1);
  }
  static std::string note(const std::string& name) {
    return (GetParam().starts_with("vertical_paxos") ? "vertical_paxos" : GetParam()) + "_" + name;
  }
  PrincipalSet members() const { return cluster_->told(cluster_->leader()).members; }
  void TearDown() override { EXPECT_EQ(cluster_ ? cluster_->fault() : "", ""); }

  std::optional<Cluster> cluster_;
  int writes_ = 0;
};

TEST_P(EpochBackendTest, AnyMajorityOfTheWantedMembersWritesAndNoMinorityDoes) {
  for (const std::uint32_t size : {3U, 5U}) {
    for (const std::uint32_t last_failure : {0U, 1U}) {
      Cluster& cluster = start(size, size);
      for (std::uint32_t node = size - 1; node > size / 2; --node) {
        cluster.crash(node);
        EXPECT_TRUE(writes());
      }
      cluster.crash(last_failure);
      EXPECT_FALSE(writes());
      cluster.start(size - 1);
      EXPECT_TRUE(writes());
      cluster.lose_data(cluster.leader());
      cluster.start(last_failure);
      EXPECT_TRUE(writes());
    }
  }
}

TEST_P(EpochBackendTest, AnEpochBelowTheFloorTakesNoWrites) {
  Cluster& cluster = start();
  cluster.cut({0});
  cluster.propose({n0});
  EXPECT_FALSE(writes());
  cluster.cut({});
  EXPECT_TRUE(writes());
}

TEST_P(EpochBackendTest, ARemovedMemberStaysOutEvenIfAnotherFails) {
  Cluster& cluster = start();
  cluster.store_roster({.wanted = {n0, n1}, .removed = {n2}});
  cluster.propose({n0, n1});
  EXPECT_TRUE(writes());
  cluster.crash(1);
  EXPECT_FALSE(writes());
  EXPECT_EQ(members(), (PrincipalSet{n0, n1}));
}

TEST_P(EpochBackendTest, AMemberWhoseRemovalWasInterruptedKeepsNoWantedNodeOut) {
  Cluster& cluster = start();
  cluster.store_roster({.wanted = {n0, n2}, .removed = {n1}});
  cluster.propose({n0, n1});
  EXPECT_TRUE(writes());
  EXPECT_TRUE(members().contains(n2));
}

TEST_P(EpochBackendTest, AMemberWhoseRemovalWasInterruptedLetsNoStandbyIn) {
  Cluster& cluster = start(3, 4);
  cluster.store_roster({.wanted = {n0, n1}, .removed = {n2}});
  cluster.propose({n0, n1, n2});
  EXPECT_TRUE(writes());
  cluster.crash(2);
  EXPECT_TRUE(writes());
  EXPECT_EQ(members(), (PrincipalSet{n0, n1}));
}

TEST_P(EpochBackendTest, AGrownClusterKeepsItsSize) {
  Cluster& cluster = start(3, 4);
  cluster.store_roster({.wanted = {n0, n1, n2, n3}});
  cluster.propose({n0, n1, n2, n3});
  EXPECT_TRUE(writes());
  cluster.crash(0);
  EXPECT_TRUE(writes());
  cluster.start(0);
  EXPECT_TRUE(writes());
  EXPECT_EQ(members().size(), 4U);
}

TEST_P(EpochBackendTest, AnEmptiedMemberWaitsForOneThatHoldsTheState) {
  for (const std::uint32_t emptied : {0U, 1U}) {
    Cluster& cluster = start();
    cluster.crash(2);
    EXPECT_TRUE(writes());
    cluster.crash(1 - emptied);
    cluster.lose_data(emptied);
    cluster.start(emptied);
    cluster.start(2);
    EXPECT_FALSE(writes());
    EXPECT_TRUE(cluster.recovers(emptied));
    cluster.start(1 - emptied);
    EXPECT_TRUE(writes());
    EXPECT_FALSE(cluster.recovers(emptied));
  }
}

TEST_P(EpochBackendTest, AllMembersRecoverFromATornLastAppend) {
  for (const std::uint32_t size : {1U, 3U}) {
    Cluster& cluster = start(size, size);
    for (std::uint32_t node = 0; node < size; ++node) cluster.lose_data(node, true);
    for (std::uint32_t node = 0; node < size; ++node) cluster.start(node);
    EXPECT_TRUE(writes());
    for (std::uint32_t node = 0; node < size; ++node) EXPECT_FALSE(cluster.recovers(node));
  }
}

TEST_P(EpochBackendTest, OnlyATornAppendIsDismissedWhileAMemberIsDown) {
  for (const bool is_torn : {true, false}) {
    for (const std::uint32_t down : {0U, 1U, 2U}) {
      SCOPED_TRACE(::testing::Message() << "torn: " << is_torn << ", down: " << down);
      Cluster& cluster = start();
      const std::uint32_t rest[] = {(down + 1) % 3, (down + 2) % 3};
      cluster.crash(down);
      for (const std::uint32_t node : rest) cluster.lose_data(node, is_torn);
      for (const std::uint32_t node : rest) cluster.start(node);
      cluster.run_for(2s);
      EXPECT_TRUE(cluster.recovers(rest[0]) && cluster.recovers(rest[1]));
      for (const std::uint32_t node : rest) cluster.call(node, port_dismiss_torn_append, {}, 0s);
      EXPECT_EQ(writes(), is_torn);
      for (const std::uint32_t node : rest) EXPECT_EQ(cluster.recovers(node), !is_torn);
    }
  }
}

TEST_P(EpochBackendTest, ALastAppendThatWasAcknowledgedSurvivesOnAnotherTornMember) {
  for (const std::uint32_t damaged : {0U, 1U}) {
    Cluster& cluster = start(2, 2);
    const Disk before = cluster.disk(damaged);
    EXPECT_TRUE(writes());
    for (const std::uint32_t node : {0U, 1U}) cluster.lose_data(node, true);
    cluster.disk(damaged) = before;
    for (const std::uint32_t node : {0U, 1U}) cluster.start(node);
    EXPECT_TRUE(writes());
    EXPECT_EQ(cluster.decided().size(), 3U);
  }
}

TEST_P(EpochBackendTest, AnEmptiedMemberDoesNotVouchForATornLog) {
  for (const std::uint32_t damaged : {0U, 1U}) {
    Cluster& cluster = start(2, 2);
    const Disk before = cluster.disk(damaged);
    EXPECT_TRUE(writes());
    for (const std::uint32_t node : {0U, 1U}) cluster.lose_data(node, node == damaged);
    cluster.disk(damaged) = before;
    for (const std::uint32_t node : {0U, 1U}) cluster.start(node);
    EXPECT_FALSE(writes());
    EXPECT_TRUE(cluster.recovers(damaged));
  }
}

// Goal: the store may be an old copy, so the positions after its log may have been used.
TEST_P(EpochBackendTest, ALeaderWhoseStartIsPartlyConfirmedWritesOnlyInANewEpoch) {
  Cluster& cluster = start();
  cluster.crash(0);
  cluster.start(0);
  cluster.master_reached_by({});
  cluster.call(0, port_partly_confirmed, {}, 0s);
  EXPECT_FALSE(writes());
  cluster.master_reached_by_all();
  EXPECT_TRUE(writes());
}

TEST_P(EpochBackendTest, LostDisksLoseNoWriteAndEveryNodeRecovers) {
  for (std::uint32_t seed = 1; seed <= 24; ++seed) {
    SCOPED_TRACE(seed);
    const std::uint32_t size = 2 + (seed % 4);
    const ClusterOptions chosen = options(size, size + (seed / 4 % 2), seed % 3 == 0);
    ASSERT_EQ(lost_disks(chosen, seed)->fault(), "");
    const auto cluster = lost_disks(chosen, seed, /*overlaps=*/false);
    EXPECT_TRUE(cluster->run(0, "last"));
    ASSERT_EQ(cluster->fault(), "");
    for (std::uint32_t node = 0; node < cluster->size(); ++node)
      ASSERT_FALSE(cluster->recovers(node));
  }
}

TEST_P(EpochBackendTest, WritesSurviveAnyOneCutLink) {
  for (const auto& [a, b] : {std::pair{0U, 1U}, {1, 0}, {0, 2}, {2, 0}, {1, 2}, {2, 1}}) {
    for (const bool both_ways : {false, true}) {
      SCOPED_TRACE(::testing::Message() << a << " to " << b << ", both ways: " << both_ways);
      Cluster& cluster = start();
      cluster.cut_links({{a, b}, both_ways ? std::pair{b, a} : std::pair{a, b}});
      writes();  // Only traffic reveals the cut.
      EXPECT_TRUE(writes());
      EXPECT_EQ(members().size(), a == 0 || b == 0 ? 2U : 3U);
      cluster.cut_links({});
      EXPECT_TRUE(writes());
    }
  }
}

// Goal: while a cluster is founded, members hear no leader, and the master has none to answer them.
TEST_P(EpochBackendTest, ALeaderThatIsHeardBeforeTheMasterAnswersKeepsItsPlace) {
  for (Duration delay = 1s; delay < 1200ms; delay += 5ms) {
    Cluster cluster{options(3, 3), 1};
    cluster.delay_master(delay);
    cluster.crash(0);
    cluster.run_for(500ms);
    ASSERT_GT(cluster.notes(note("asked_master")), 0U);
    cluster.start(0);
    cluster.run_for(3s);
    ASSERT_EQ(cluster.notes(note("suspected")), 0U) << delay;
    ASSERT_EQ(cluster.fault(), "");
  }
}

// Goal: a heartbeat refutes the leader's silence, but not its slow disk.
TEST_P(EpochBackendTest, ALeaderWithASlowDiskStaysSuspectedUntilTheMasterAnswers) {
  Cluster& cluster = start();
  const std::uint32_t leader = cluster.leader();
  cluster.master_reached_by({});
  for (std::uint32_t id = 0; id < 3; ++id) {
    cluster.add_caller(id);
    cluster.slow_disk(id, id == leader ? 250ms : 0ms);
  }
  cluster.run_for(5s);
  EXPECT_EQ(cluster.notes(note("slow_disk")), 2U) << "each follower begins one suspicion";
  cluster.master_reached_by_all();
  cluster.run_for(3s);
  EXPECT_NE(cluster.leader(), leader);
}

// Goal: the master keeps at most 256 epochs that are not completed.
TEST_P(EpochBackendTest, TwoMembersThatCannotReachEachOtherDoNotExhaustTheMaster) {
  Cluster& cluster = start(2, 2);
  cluster.cut({0});
  cluster.run_for(300s);
  EXPECT_LT(cluster.decided_epochs().epochs.size(), 100U);
  cluster.cut({});
  EXPECT_TRUE(writes());
}

INSTANTIATE_TEST_SUITE_P(Backends, EpochBackendTest,
                         ::testing::Values("chain", "primary_backup", "vertical_paxos",
                                           "vertical_paxos_all"),
                         [](const auto& row) { return row.param; });

}  // namespace parley::epoch_backend_test
