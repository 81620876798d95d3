// SPDX-License-Identifier: Apache-2.0
//
// Members of multi_paxos together: catching up, making way, restarting, changing.
#include <gtest/gtest.h>

#include "tests/unit/plugins/backend/multi_paxos_cluster.h"

namespace parley::multi_paxos {
namespace {

using testing::Cluster;
using testing::ClusterOptions;
using testing::membership_of;

bool ok(const std::optional<Outcome>& outcome) {
  return outcome && outcome->kind == OutcomeKind::Ok;
}

TEST(MultiPaxosNetworkTest, EveryNodeDecidesWhatIsCommittedLearnersToo) {
  ClusterOptions options = cluster_of();
  options.hosts = 4;
  options.learners = {PrincipalId{3}};
  Cluster cluster{options, 1};
  for (int i = 0; i < 10; ++i) EXPECT_TRUE(cluster.run(0, "m" + std::to_string(i)));
  cluster.run_for(100ms);
  for (std::uint32_t node = 0; node < 4; ++node) EXPECT_EQ(cluster.decided_by(node), 10u);
  const auto pulled = cluster.call(3, port_pull, encode_call(PullCall{}));
  ASSERT_TRUE(pulled);
  EXPECT_EQ(pulled->kind, OutcomeKind::Preempted) << "a learner serves nobody";
  EXPECT_EQ(pulled->owner, PrincipalId{cluster.leader()});
  EXPECT_EQ(cluster.fault(), "");
}

TEST(MultiPaxosNetworkTest, AnIdleLeaderMakesWayForWhoeverAsksForTheLead) {
  for (const bool moves : {true, false}) {
    Cluster cluster{cluster_of(), 1};
    cluster.run_for(1s);
    const std::uint32_t leader = cluster.leader();
    const std::uint32_t other = (leader + 1) % 3;
    const auto pulled = cluster.call(other, port_pull, encode_call(PullCall{.moves_owner = moves}));
    ASSERT_TRUE(pulled);
    EXPECT_EQ(pulled->kind, moves ? OutcomeKind::Ok : OutcomeKind::Preempted);
    EXPECT_EQ(cluster.leader(), moves ? other : leader);
    EXPECT_EQ(pulled->owner.has_value(), !moves);
    EXPECT_EQ(pulled->owner.value_or(PrincipalId{leader}), PrincipalId{leader});
  }
}

TEST(MultiPaxosNetworkTest, AClusterThatRestartedAsAWholeNeedsNoWait) {
  Options machine = quick_options();
  machine.lease = 100s;
  machine.lease_wait = wait_for(100s, 0);
  Cluster cluster{cluster_of(machine), 3};
  ASSERT_TRUE(cluster.run(0, "kept"));
  for (std::uint32_t node = 0; node < 3; ++node) cluster.crash(node);
  for (std::uint32_t node = 0; node < 3; ++node) cluster.start(node);
  const Duration before = cluster.now();
  EXPECT_TRUE(cluster.run(2, "more"));
  EXPECT_LT(cluster.now() - before, 1s);
  EXPECT_EQ(cluster.fault(), "");
}

TEST(MultiPaxosNetworkTest, ACrashedLeaderIsReplacedOnceItsLeaseIsOver) {
  Cluster cluster{cluster_of(), 4};
  ASSERT_TRUE(cluster.run(0, "a"));
  cluster.crash(cluster.leader());
  cluster.run_for(1s);
  const std::uint32_t next = cluster.leader();
  EXPECT_TRUE(cluster.up(next));
  EXPECT_TRUE(cluster.run(next, "b"));
  EXPECT_EQ(cluster.fault(), "");
}

TEST(MultiPaxosNetworkTest, AMemberThatWasCutOffEndsNobodysWork) {
  Cluster cluster{cluster_of(), 5};
  ASSERT_TRUE(cluster.run(0, "a"));
  const std::uint32_t leader = cluster.leader();
  cluster.cut({(leader + 1) % 3});
  cluster.run_for(5s);
  const std::uint64_t elections = cluster.notes("multi_paxos_became_leader");
  cluster.cut({});
  cluster.run_for(2s);
  EXPECT_EQ(cluster.notes("multi_paxos_became_leader"), elections);
  EXPECT_EQ(cluster.leader(), leader);
}

// Goal: whoever leads by the later log of another cluster stops leading, for good.
TEST(MultiPaxosNetworkTest, AMemberWithTheDataOfAnotherClusterStopsNobody) {
  Cluster other{cluster_of(), 5};
  for (int i = 0; i < 10; ++i) {
    ASSERT_TRUE(other.run(0, "other" + std::to_string(i)));
    const std::uint32_t leader = other.leader();
    other.crash(leader);
    other.run_for(1s);
    other.start(leader);
  }
  ClusterOptions options = cluster_of();
  options.judged = false;
  Cluster cluster{options, 6};
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(cluster.run(1, "own" + std::to_string(i)));
  cluster.run_for(1s);
  cluster.crash(0);
  cluster.take_disk(0, other);
  cluster.start(0);
  cluster.crash(cluster.leader());
  cluster.run_for(2s);
  for (std::uint32_t node = 0; node < 3; ++node) cluster.start(node);
  cluster.run_for(2s);
  EXPECT_GT(cluster.notes("multi_paxos_conflict"), 0u);
  for (std::uint32_t i = 0; i < 20; ++i) {
    EXPECT_TRUE(cluster.run(1 + i % 2, "more" + std::to_string(i))) << i;
  }
  EXPECT_NE(cluster.leader(), 0u);
}

// Goal: neither who snapshots a large state nor who sends it does much in one step.
TEST(MultiPaxosNetworkTest, ALargeStateIsKeptAndCarriedPartByPartWhileWritesGoOn) {
  Options machine = quick_options();
  machine.snapshot_after = 100'000;
  ClusterOptions options = cluster_of(machine);
  options.ballast = 40 * ImageParts::part_size;
  Cluster cluster{options, 6};
  ASSERT_TRUE(cluster.run(0, "first"));
  const std::uint32_t leader = cluster.leader();
  const std::uint32_t away = (leader + 1) % 3;
  cluster.crash(away);
  // Three snapshots of both, so that the log is trimmed behind the follower.
  const std::string large(100'000, 'x');
  for (int i = 0; cluster.notes("multi_paxos_compacted") < 6; ++i) {
    ASSERT_LT(i, 600);
    ASSERT_TRUE(cluster.run(leader, large + std::to_string(i)));
  }
  cluster.start(away);
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(cluster.run(leader, "while" + std::to_string(i)));
  cluster.run_for(3s);
  EXPECT_EQ(cluster.notes("multi_paxos_image_installed"), 1u);
  EXPECT_EQ(cluster.decided_by(away), cluster.decided().size());
  EXPECT_LT(cluster.written_most(), options.ballast / 3) << "a full message, and twice as much";
  // And it keeps what it was given.
  cluster.crash(away);
  cluster.start(away);
  ASSERT_TRUE(cluster.run(leader, "last"));
  cluster.run_for(100ms);
  EXPECT_EQ(cluster.decided_by(away), cluster.decided().size());
  EXPECT_EQ(cluster.fault(), "");
}

TEST(MultiPaxosNetworkTest, AFollowerThatStallsForEverCostsBoundedMemory) {
  Options machine = quick_options();
  machine.snapshot_after = 20'000;
  ClusterOptions options = cluster_of(machine);
  options.ballast = 10'000;
  Cluster cluster{options, 7};
  ASSERT_TRUE(cluster.run(0, "first"));
  const std::uint32_t leader = cluster.leader();
  cluster.cut({(leader + 1) % 3});
  std::size_t most = 0;
  const std::string words(1'000, 'x');
  for (int i = 0; i < 600; ++i) {
    ASSERT_TRUE(cluster.run(leader, words + std::to_string(i)));
    most = std::max(most, cluster.state_size(leader));
  }
  // Some intervals of the log, and what an image keeps longer.
  EXPECT_LT(most, 250'000u);
  EXPECT_EQ(cluster.fault(), "");
}

TEST(MultiPaxosNetworkTest, MembersComeAndGoOneByOneAndALeaderIsRemovedByItsSuccessor) {
  ClusterOptions options = cluster_of();
  options.hosts = 4;
  options.learners = {PrincipalId{3}};
  Cluster cluster{options, 8};
  ASSERT_TRUE(cluster.run(0, "a"));
  const std::uint32_t leader = cluster.leader();
  EXPECT_TRUE(ok(cluster.reconfigure(leader, membership_of(2, {0, 1, 2, 3}))));
  std::vector<std::uint32_t> rest;
  for (std::uint32_t id = 0; id < 4; ++id) {
    if (id != leader) rest.push_back(id);
  }
  EXPECT_FALSE(ok(cluster.reconfigure(leader, membership_of(3, rest))));
  cluster.crash(leader);
  EXPECT_TRUE(cluster.run(rest[0], "b"));
  EXPECT_TRUE(ok(cluster.reconfigure(cluster.leader(), membership_of(3, rest))));
  EXPECT_TRUE(cluster.run(3, "c"));
  EXPECT_EQ(cluster.told(3).members, membership_of(3, rest).members);
  EXPECT_EQ(cluster.fault(), "");
}

TEST(MultiPaxosNetworkTest, ABusyLeaderMakesWayForWhoeverRemovesIt) {
  Cluster cluster{cluster_of(), 9};
  ASSERT_TRUE(cluster.run(0, "a"));
  for (int i = 0; i < 60; ++i) cluster.add_caller(cluster.leader());
  cluster.run_for(500ms);
  const std::uint32_t leader = cluster.leader();
  const Membership rest = membership_of(2, {(leader + 1) % 3, (leader + 2) % 3});
  // Some callers ask for the lead where they are, so that it may come back once or twice.
  bool removed = false;
  for (int tries = 0; tries < 20 && !removed; ++tries) {
    removed = ok(cluster.reconfigure(cluster.leader(), rest));
    cluster.run_for(50ms);
  }
  EXPECT_TRUE(removed);
  cluster.run_for(500ms);
  EXPECT_EQ(cluster.told(leader).members, rest.members);
  EXPECT_EQ(cluster.fault(), "");
}

// New members count at once, and only a majority of them could bring others back.
TEST(MultiPaxosNetworkTest, NoChangeLeavesAMajorityThatDoesNotAnswer) {
  Cluster cluster{cluster_of(), 12};
  ASSERT_TRUE(cluster.run(0, "a"));
  const std::uint32_t leader = cluster.leader();
  const std::uint32_t away = (leader + 1) % 3;
  const std::uint32_t stays = (leader + 2) % 3;
  cluster.run_for(500ms);
  cluster.crash(away);  // It has answered every heartbeat so far.
  const auto refused = cluster.reconfigure(leader, membership_of(2, {leader, away}));
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->kind, OutcomeKind::NoQuorum);
  EXPECT_TRUE(ok(cluster.reconfigure(leader, membership_of(2, {leader, stays}))));
  EXPECT_TRUE(cluster.run(leader, "b"));
  EXPECT_EQ(cluster.fault(), "");
}

TEST(MultiPaxosNetworkTest, AJoiningMemberThatTheQuorumNeedsMustAnswerFirst) {
  ClusterOptions options = cluster_of();
  options.hosts = 4;
  Cluster cluster{options, 13};
  ASSERT_TRUE(cluster.run(0, "a"));
  const std::uint32_t leader = cluster.leader();
  cluster.crash((leader + 1) % 3);
  cluster.crash(3);
  const auto refused = cluster.reconfigure(leader, membership_of(2, {0, 1, 2, 3}));
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->kind, OutcomeKind::NoQuorum);
  EXPECT_TRUE(cluster.run(leader, "b"));
  cluster.start(3);
  EXPECT_TRUE(ok(cluster.reconfigure(leader, membership_of(2, {0, 1, 2, 3}))));
  EXPECT_TRUE(cluster.run(leader, "c"));
  EXPECT_EQ(cluster.fault(), "");
}

// One that is there hears of it at once; one that is not, from whoever leads when it
// comes back and asks for votes. Then it asks no more.
TEST(MultiPaxosNetworkTest, ARemovedMemberLearnsThatItIs) {
  for (const bool away : {false, true}) {
    Cluster cluster{cluster_of(), 10};
    ASSERT_TRUE(cluster.run(0, "a"));
    const std::uint32_t leader = cluster.leader();
    const std::uint32_t removed = (leader + 1) % 3;
    const std::uint32_t stays = (leader + 2) % 3;
    if (away) cluster.crash(removed);
    const Membership rest = membership_of(2, {leader, stays});
    ASSERT_TRUE(ok(cluster.reconfigure(leader, rest)));
    if (away) {
      ASSERT_TRUE(ok(cluster.call(stays, port_pull, encode_call(PullCall{}))));
      ASSERT_EQ(cluster.leader(), stays);
      cluster.start(removed);
    }
    cluster.run_for(1s);
    EXPECT_EQ(cluster.told(removed).members, rest.members) << away;
    const std::uint64_t campaigns = cluster.notes("multi_paxos_campaign");
    cluster.run_for(1s);
    EXPECT_EQ(cluster.notes("multi_paxos_campaign"), campaigns) << away;
    EXPECT_EQ(cluster.fault(), "");
  }
}

// Four of what each leader appended are lost when they are cut off one after the
// other; what any of them was told is committed is not.
TEST(MultiPaxosNetworkTest, CutOffLeadersLoseOnlyWhatTheyWereNotToldIsCommitted) {
  ClusterOptions options = cluster_of();
  options.members = options.hosts = 5;
  Cluster cluster{options, 9};
  for (int i = 0; i < 4; ++i) {
    ASSERT_TRUE(cluster.run(cluster.leader(), "kept" + std::to_string(i)));
    const std::uint32_t leader = cluster.leader();
    cluster.cut({leader});
    const auto pulled = cluster.call(leader, port_pull, encode_call(PullCall{}));
    ASSERT_TRUE(ok(pulled));
    const std::string lost = "lost" + std::to_string(i);
    cluster.call(leader, port_invoke, encode_call(InvokeCall{pulled->branch, to_bytes(lost)}));
    const auto pushed = cluster.call(leader, port_push, encode_call(PushCall{pulled->branch}));
    ASSERT_TRUE(pushed);
    EXPECT_EQ(pushed->kind, OutcomeKind::Unknown);
    cluster.run_for(1s);
    cluster.cut({});
    cluster.run_for(1s);
  }
  std::size_t kept = 0;
  for (const auto& [position, method] : cluster.decided()) {
    kept += text_of(method).starts_with("kept") ? 1 : 0;
  }
  EXPECT_EQ(kept, 4u);
  EXPECT_GT(cluster.notes("multi_paxos_suffix_dropped"), 0u);
  EXPECT_EQ(cluster.fault(), "");
}

}  // namespace
}  // namespace parley::multi_paxos
