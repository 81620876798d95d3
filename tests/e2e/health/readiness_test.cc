// SPDX-License-Identifier: Apache-2.0
//
// /readyz, the health gauges and the log lines of real nodes. How soon they change is tested with
// virtual time in tests/unit/health.
#include <gmock/gmock.h>

#include "tests/e2e/health/watched_cluster.h"

namespace parley::e2e {
namespace {

using testing::HasSubstr;

Edits with_backend(const std::string& backend) {
  return {{"backend = .*", "backend = { use = \"" + backend + "\" }"}};
}

class QuorumTest : public testing::TestWithParam<const char*> {
 protected:
  WatchedCluster cluster_{"kv.toml", with_backend(GetParam())};
};

TEST_P(QuorumTest, PausedPeersAreNoQuorum) {
  cluster_.start_all();
  const bool has_leader = std::string{GetParam()} != "caspaxos";
  const std::string node = has_leader ? cluster_.leader() : "r1";
  const std::size_t logged = cluster_.log_of(node).size();
  for (const std::string& peer : WatchedCluster::others(node)) cluster_.signal(peer, SIGSTOP);
  ASSERT_TRUE(cluster_.is_unready(node, "object kv: no quorum: 1 of 3 members are available"));
  EXPECT_EQ(cluster_.metric(node, "parley_ready"), 0);
  EXPECT_EQ(cluster_.of_kv(node, "parley_has_quorum"), 0);
  EXPECT_EQ(cluster_.of_kv(node, "parley_has_leader"), has_leader ? 0 : -1);
  EXPECT_EQ(cluster_.of_kv(node, "parley_is_leader"), has_leader ? 0 : -1);
  EXPECT_EQ(occurrences(cluster_.log_of(node).substr(logged), "object kv: quorum lost"), 1u);
  EXPECT_EQ(occurrences(cluster_.log_of(node), "3 of 3 members are available"), 0u);
  EXPECT_THAT(
      cluster_.get(node, "/metrics").body,
      HasSubstr(R"(parley_condition{condition="no_quorum",effect="unready",instance="kv"} 1)"));
  EXPECT_THAT(cluster_.get(node, "/status").body, HasSubstr(R"("name":"no_quorum")"));

  for (const std::string& peer : WatchedCluster::others(node)) cluster_.signal(peer, SIGCONT);
  for (const std::string& each : replicas) EXPECT_TRUE(cluster_.is_ready(each)) << each;
  EXPECT_THAT(cluster_.log_of(node).substr(logged), HasSubstr("object kv: quorum regained"));
}

TEST_P(QuorumTest, ARestartedNodeOfAnIdleClusterBecomesReady) {
  cluster_.start_all();
  ASSERT_TRUE(cluster_.writes("r1"));
  for (const std::string& node : replicas) {
    cluster_.kill_hard(node);
    cluster_.start(node);
    for (const std::string& each : replicas) ASSERT_TRUE(cluster_.is_ready(each)) << each;
  }
}

INSTANTIATE_TEST_SUITE_P(Backends, QuorumTest,
                         testing::Values("multi_paxos", "caspaxos", "chain", "primary_backup",
                                         "vertical_paxos"),
                         [](const auto& each) { return std::string{each.param}; });

TEST(ReadinessTest, ALeaderThatStopsIsReplacedWithoutAnElectionTimeout) {
  WatchedCluster cluster{
      "kv.toml",
      {{"backend = .*", R"(backend = { use = "multi_paxos", election_timeout = "1h" })"}}};
  cluster.start_all();
  const std::string leader = cluster.leader();
  ASSERT_TRUE(eventually([&] { return cluster.of_kv(leader, "parley_members_available") == 3; }));
  cluster.stop(leader);
  for (const std::string& node : WatchedCluster::others(leader)) EXPECT_TRUE(cluster.writes(node));
}

TEST(ReadinessTest, ChecksOfAnIdleRegisterMakeNoCall) {
  WatchedCluster cluster{"register.toml",
                         {{"\\[groups\\]", "[resp]\nobject = \"kv\"\n[groups]"},
                          {"\\[\\[object\\]\\]",
                           "[[object]]\nname = \"kv\"\ntype = \"kv\"\nmembers = \"replicas\"\n"
                           "backend = { use = \"caspaxos\" }\nstore = { use = \"journal\" }\n"
                           "[[object]]"}}};
  cluster.start_all();
  for (const std::string& node : replicas) {
    EXPECT_EQ(cluster.metric(node, "parley_has_quorum{instance=\"register\"}"), 1);
    EXPECT_EQ(cluster.metric(node, "parley_ado_promise_total{instance=\"register\"}"), 0);
  }
}

TEST(ReadinessTest, AChainThatCannotDropADeadMemberIsNotReady) {
  WatchedCluster cluster{"kv.toml",
                         {{"backend = .*", "backend = { use = \"chain\", members_min = 3 }"}}};
  cluster.start_all();
  const std::string head = cluster.leader();
  const std::vector<std::string> rest = WatchedCluster::others(head);
  cluster.kill_hard(rest[1]);
  const std::string reason = "no quorum: this node cannot reach " + rest[1];
  EXPECT_TRUE(cluster.is_unready(head, reason + ", and too few confirm"));
  EXPECT_TRUE(cluster.is_unready(rest[0], reason + ", and " + head + " has not confirmed"));
}

TEST(ReadinessTest, ChangesOfLeaderAndMembersAreLogged) {
  WatchedCluster cluster{"kv.toml", with_backend("chain")};
  cluster.start_all();
  const std::string first = cluster.leader();
  cluster.kill_hard(first);
  const std::vector<std::string> rest = WatchedCluster::others(first);
  const std::string second = cluster.leader(rest);
  const std::string survivors = " to " + rest[0] + ", " + rest[1] + "\n";
  for (const std::string& node : rest) {
    EXPECT_TRUE(eventually([&] {
      const std::string log = cluster.log_of(node);
      return occurrences(log, "object kv: " + second + " is the leader") > 0 &&
             occurrences(log, "object kv: members changed from") > 0 &&
             occurrences(log, survivors) > 0;
    })) << node;
    EXPECT_EQ(cluster.of_kv(node, "parley_members_expected"), 3);
  }
}

TEST(ReadinessTest, ANodeWithAStalledDiskIsNotReady) {
  WatchedCluster cluster{"kv.toml", {{"store = .*", "store = { use = \"faulty\" }"}}};
  cluster.start_all();
  const std::string leader = cluster.leader();
  const std::string slow = WatchedCluster::others(leader)[0];
  const std::filesystem::path store = cluster.data_of(slow) / "faulty";
  const auto delay_syncs = [&](int milliseconds) {
    std::ofstream{store / "faults.new"} << "sync_delay = " << milliseconds << "\n";
    std::filesystem::rename(store / "faults.new", store / "faults");
  };
  // After one slow sync the node no longer syncs on the thread that answers /readyz.
  delay_syncs(20);
  const double before = cluster.metric(slow, "parley_fsync_seconds_count");
  ASSERT_TRUE(eventually([&] {
    return cluster.writes(leader) &&
           cluster.metric(slow, "parley_fsync_seconds_count") > before + 1;
  }));
  delay_syncs(600'000);
  ASSERT_TRUE(cluster.writes(leader));
  EXPECT_TRUE(cluster.is_unready(slow, "the disk has not completed a write"));
  EXPECT_TRUE(cluster.is_ready(leader));
  EXPECT_TRUE(eventually([&] { return cluster.of_kv(leader, "parley_members_available") == 2; }));
}

}  // namespace
}  // namespace parley::e2e
