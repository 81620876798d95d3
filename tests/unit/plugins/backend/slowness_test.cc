// SPDX-License-Identifier: Apache-2.0
//
// Every backend with a leader, with its default timing, under slow links, slow disks, long steps
// and one-way links, in virtual time.
#include <gtest/gtest.h>

#include "tests/unit/plugins/backend/chain_cluster.h"
#include "tests/unit/plugins/backend/multi_paxos_cluster.h"
#include "tests/unit/plugins/backend/vertical_paxos_cluster.h"

namespace parley::slowness_test {
namespace {

using testing::Cluster;
using testing::ClusterOptions;

constexpr std::size_t mebibyte = std::size_t{1} << 20;

ClusterOptions with_default_timing(const std::string& backend, std::int64_t snapshot_after) {
  ClusterOptions options;
  if (backend == "vertical_paxos") options = vertical_paxos::cluster_of();
  if (backend == "chain" || backend == "primary_backup") {
    options = chain::cluster_of(chain::Shape::Chain);
  }
  options.machine = [=](const Object& initial) -> std::unique_ptr<Machine> {
    const Config config{{
        {"write_quorum", std::string{"majority"}},
        {"call_timeout", Duration{500ms}},
        {"heartbeat", Duration{50ms}},
        {"election_timeout", Duration{300ms}},
        {"suspect_after", Duration{300ms}},
        {"lease", Duration{200ms}},
        {"snapshot_after", snapshot_after},
        {"members_min", std::int64_t{1}},
        {"early_send", false},
    }};
    const BackendSpec spec{
        .initial = initial, .config = config, .instance = testing::cluster_instance};
    if (backend == "multi_paxos") {
      return std::make_unique<multi_paxos::MultiPaxos>(initial, multi_paxos::options_of(spec));
    }
    if (backend == "vertical_paxos") {
      return std::make_unique<vertical_paxos::VerticalPaxos>(initial,
                                                             vertical_paxos::options_of(spec));
    }
    const chain::Shape shape = backend == "chain" ? chain::Shape::Chain : chain::Shape::Star;
    return std::make_unique<chain::Chain>(initial, chain::options_of(spec, shape));
  };
  return options;
}

class SlownessTest : public ::testing::TestWithParam<std::string> {
 protected:
  void start(std::size_t ballast = 0, std::int64_t snapshot_after = 4 << 20) {
    ClusterOptions options = with_default_timing(GetParam(), snapshot_after);
    options.ballast = ballast;
    options.refined = refined_;
    options.moves_owner = false;
    cluster_.emplace(options, 1);
    for (std::uint32_t id = 0; id < 3; ++id) cluster_->limit_links(id, 1'000'000'000, 200us);
    ASSERT_TRUE(cluster_->run(0, "first"));
    cluster_->run_for(1s);
    leader_ = cluster_->leader();
    other_ = (leader_ + 1) % 3;
  }
  void TearDown() override { EXPECT_EQ(cluster_->fault(), ""); }

  std::uint64_t noted(const std::string& name) const {
    return cluster_->notes(GetParam() + "_" + name);
  }
  /// New epochs count, whoever leads them.
  std::uint64_t elections() const { return cluster_->notes("ado_elected"); }
  std::uint64_t suspicions() const {
    return noted("leader_silent") + noted("suspected") + noted("joiner_dropped");
  }
  std::size_t members() const { return cluster_->told(cluster_->leader()).members.size(); }
  std::uint64_t writes_during(Duration span) {
    const std::uint64_t before = cluster_->writes_done();
    cluster_->run_for(span);
    return cluster_->writes_done() - before;
  }
  /// The other node is down while this much is written.
  void leave_behind(std::size_t bytes) {
    cluster_->crash(other_);
    cluster_->run_for(2s);
    for (std::size_t i = 0; i < bytes / 50'000; ++i) {
      ASSERT_TRUE(cluster_->run(leader_, std::string(50'000, 'x') + std::to_string(i)));
    }
  }
  /// Restarts the other node and writes `bytes` every 100 ms. Returns how long the node takes to
  /// decide what had been decided by then.
  Duration catch_up(std::size_t bytes) {
    const std::uint64_t target = cluster_->decided().size();
    const Duration began = cluster_->now();
    cluster_->start(other_);
    for (int i = 0; cluster_->decided_by(other_) < target && i < 600; ++i) {
      const Duration next = cluster_->now() + 100ms;
      EXPECT_TRUE(cluster_->run(leader_, std::string(bytes, 'w') + std::to_string(i)));
      cluster_->run_for(std::max(next - cluster_->now(), Duration{}));
    }
    return cluster_->now() - began;
  }

  bool refined_ = true;
  std::optional<Cluster> cluster_;
  std::uint32_t leader_ = 0;
  std::uint32_t other_ = 0;
};

INSTANTIATE_TEST_SUITE_P(Backends, SlownessTest,
                         ::testing::Values("multi_paxos", "chain", "primary_backup",
                                           "vertical_paxos"),
                         [](const auto& backend) { return backend.param; });

TEST_P(SlownessTest, AMemberThatStopsGracefullyCausesNoTimeout) {
  for (const std::uint32_t seat : {0U, 1U, 2U}) {
    start();
    const std::uint32_t stopping = (leader_ + seat) % 3;
    const std::uint32_t staying = (stopping + 1) % 3;
    cluster_->add_caller(staying);
    cluster_->run_for(500ms);
    const auto timeouts = [&] { return noted("leader_silent") + noted("suspected"); };
    const std::uint64_t before = timeouts();
    const LeadershipTransfer transfer{
        cluster_->first_members() - PrincipalSet{PrincipalId{stopping}}, true};
    for (int i = 0; i < 15; ++i) {
      cluster_->call(stopping, port_transfer_leadership, encode(transfer));
      cluster_->run_for(10ms);
    }
    EXPECT_NE(cluster_->leader(), stopping);
    cluster_->crash(stopping);
    EXPECT_TRUE(cluster_->run(staying, "without it"));
    cluster_->run_for(2s);
    EXPECT_EQ(timeouts(), before) << seat;
    cluster_->start(stopping);
    cluster_->run_for(3s);
    EXPECT_EQ(members(), 3U);
    EXPECT_EQ(cluster_->fault(), "");
  }
}

TEST_P(SlownessTest, ATransferToAMemberThatHasJustFailedLeavesTheLeaderInPlace) {
  start();
  cluster_->crash(other_);
  cluster_->call(leader_, port_transfer_leadership,
                 encode(LeadershipTransfer{PrincipalSet{PrincipalId{other_}}}));
  EXPECT_TRUE(cluster_->run(leader_, "later"));
  EXPECT_EQ(cluster_->leader(), leader_);
}

TEST_P(SlownessTest, AnImageTakesAboutSizeOverBandwidthWhileWritesGoOn) {
  constexpr std::size_t size = 6 * mebibyte;
  for (const std::int64_t bandwidth : {400'000, 1'000'000, 10'000'000}) {
    start(size, 100'000);
    leave_behind(size + 2 * mebibyte);
    cluster_->limit_links(other_, bandwidth, 100ms);
    const std::uint64_t sent = cluster_->bytes_to(other_);
    const std::uint64_t suspected = suspicions();
    const Duration took = catch_up(4'000);
    const Duration ideal = Duration{1s} * static_cast<std::int64_t>(size) / bandwidth;
    EXPECT_LT(took, ideal + ideal / 10 + 2'500ms) << bandwidth;
    EXPECT_LT(cluster_->bytes_to(other_) - sent, size + size / 6) << bandwidth;
    EXPECT_EQ(noted("image_installed"), 1u) << bandwidth;
    EXPECT_EQ(suspicions(), suspected) << bandwidth;

    // It becomes a member and stays one, although it is never entirely up to date.
    cluster_->add_caller(leader_);
    cluster_->run_for(5s);
    const std::uint64_t elected = elections();
    EXPECT_GT(writes_during(5s), 5u) << bandwidth;
    EXPECT_EQ(members(), 3u) << bandwidth;
    EXPECT_EQ(elections(), elected) << bandwidth;
    EXPECT_EQ(cluster_->leader(), leader_) << bandwidth;
    EXPECT_EQ(cluster_->fault(), "") << bandwidth;
  }
}

// Goal: the log is compacted several times while the image is on its way.
TEST_P(SlownessTest, CompactionDoesNotRestartATransfer) {
  start(2 * mebibyte, 100'000);
  leave_behind(6 * mebibyte);
  cluster_->limit_links(other_, 1'000'000, 100ms);
  const std::uint64_t compacted = noted("compacted");
  catch_up(70'000);
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(cluster_->run(leader_, std::string(70'000, 'y') + std::to_string(i)));
    cluster_->run_for(100ms);
  }
  cluster_->run_for(3s);
  EXPECT_GE(noted("compacted"), compacted + 4);
  EXPECT_EQ(noted("image_installed"), 1u);
  EXPECT_EQ(cluster_->decided_by(other_), cluster_->decided().size());
}

TEST_P(SlownessTest, EntriesAreSentOnceOverASlowLink) {
  constexpr std::size_t size = 3'500'000;
  start();
  leave_behind(size);
  cluster_->limit_links(other_, 1'000'000, 100ms);
  const std::uint64_t sent = cluster_->bytes_to(other_);
  const std::uint64_t suspected = suspicions();
  EXPECT_LT(catch_up(100), 5'500ms);
  EXPECT_LT(cluster_->bytes_to(other_) - sent, size + size / 20);
  EXPECT_EQ(noted("image_installed"), 0u);
  EXPECT_EQ(suspicions(), suspected);
}

// Goal: its status must not show an idle node as behind for ever.
TEST_P(SlownessTest, ANodeClaimsTheCommitOfAnImageThatNoEntryFollows) {
  start(mebibyte, 100'000);
  leave_behind(6 * mebibyte);
  cluster_->start(other_);
  std::uint64_t claims = 0;
  for (int i = 0; noted("image_installed") == 0; ++i) {
    ASSERT_LT(i, 100'000);
    claims = cluster_->notes("ado_commit_claim");
    cluster_->run_for(50us);
  }
  EXPECT_EQ(cluster_->notes("ado_commit_claim"), claims + 1);
}

TEST_P(SlownessTest, ANodeThatDoesNotAnswerIsOfferedNoImage) {
  start(mebibyte, 100'000);
  leave_behind(6 * mebibyte);
  cluster_->run_for(1s);
  EXPECT_EQ(noted("image_offered") + noted("portion_offered"), 0u);
}

TEST_P(SlownessTest, ALeaderThatCannotReceiveIsReplacedOnce) {
  start();
  for (std::uint32_t id = 0; id < 3; ++id) cluster_->add_caller(id);
  const std::uint64_t elected = elections();
  cluster_->deafen({leader_});
  cluster_->run_for(2s);
  EXPECT_NE(cluster_->leader(), leader_);
  EXPECT_GT(writes_during(10s), 500u);
  EXPECT_EQ(elections(), elected + 1);
  cluster_->deafen({});
  cluster_->run_for(3s);
  EXPECT_NE(cluster_->leader(), leader_);
  EXPECT_EQ(members(), 3u);
}

TEST_P(SlownessTest, AFollowerThatCannotReceiveReplacesNoLeader) {
  start();
  cluster_->add_caller(leader_);
  cluster_->deafen({other_});
  cluster_->run_for(5s);
  EXPECT_GT(writes_during(5s), 200u);
  EXPECT_EQ(cluster_->leader(), leader_);
  EXPECT_EQ(cluster_->told(leader_).members.size(), GetParam() == "multi_paxos" ? 3u : 2u);
}

TEST_P(SlownessTest, ALeaderWithASlowDiskIsReplacedOnce) {
  for (const Duration sync : {Duration{160ms}, Duration{250ms}, Duration{1s}, Duration{5s}}) {
    start();
    for (std::uint32_t id = 0; id < 3; ++id) cluster_->add_caller(id);
    const std::uint64_t elected = elections();
    cluster_->slow_disk(leader_, sync);
    cluster_->run_for(2s);
    EXPECT_NE(cluster_->leader(), leader_) << sync.count();
    EXPECT_GT(writes_during(15s), 500u) << sync.count();
    EXPECT_EQ(elections(), elected + 1) << sync.count();
    cluster_->slow_disk(leader_, {});
    cluster_->run_for(12s);
    EXPECT_EQ(members(), 3u) << sync.count();
    EXPECT_EQ(cluster_->fault(), "") << sync.count();
  }
}

TEST_P(SlownessTest, AFollowerWithASlowDiskIsRemovedAtMostOnce) {
  for (const Duration sync : {Duration{250ms}, Duration{400ms}, Duration{2s}}) {
    start();
    cluster_->add_caller(leader_);
    const std::uint64_t elected = elections();
    cluster_->slow_disk(other_, sync);
    cluster_->run_for(2s);
    EXPECT_GT(writes_during(15s), 15u) << sync.count();
    EXPECT_LE(elections(), elected + 1) << sync.count();
    EXPECT_EQ(cluster_->leader(), leader_) << sync.count();
  }
}

TEST_P(SlownessTest, EquallySlowDisksServeSteadily) {
  for (const Duration sync : {Duration{70ms}, Duration{250ms}, Duration{700ms}}) {
    start();
    cluster_->add_caller(leader_);
    const std::uint64_t elected = elections();
    for (std::uint32_t id = 0; id < 3; ++id) cluster_->slow_disk(id, sync);
    EXPECT_GT(writes_during(100 * sync), 10u) << sync.count();
    EXPECT_EQ(elections(), elected) << sync.count();
    // A failure is still detected, and an election comes to an end.
    cluster_->crash(leader_);
    cluster_->run_for(2s + 20 * sync);
    EXPECT_GT(writes_during(100 * sync), 10u) << sync.count();
    EXPECT_EQ(elections(), elected + 1) << sync.count();
  }
}

TEST_P(SlownessTest, ALongStepCausesNoElection) {
  start();
  cluster_->add_caller(leader_);
  const std::uint64_t elected = elections();
  for (const std::uint32_t node : {leader_, other_}) {
    for (const Duration step : {Duration{400ms}, Duration{1s}, Duration{8s}}) {
      cluster_->long_step(node, step);
      cluster_->run_for(step + 200ms);
    }
  }
  EXPECT_EQ(elections(), elected);
  EXPECT_GT(writes_during(1s), 50u);
}

TEST_P(SlownessTest, ALeaderWhoseStepNeverEndsIsReplaced) {
  start();
  cluster_->long_step(leader_, 1'000s);
  cluster_->run_for(NodeDelays::allowance_max + 4s);
  EXPECT_NE(cluster_->leader(), leader_);
  EXPECT_TRUE(cluster_->run(cluster_->leader(), "more"));
}

// Goal: the node is back before it is suspected, with an older copy of its disk.
TEST_P(SlownessTest, AFollowerWhoseLogWentBackwardsIsCaughtUp) {
  refined_ = false;  // The model knows no node that forgets without reporting it.
  start();
  const Disk backup = cluster_->disk(other_);
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(cluster_->run(leader_, "m" + std::to_string(i)));
  cluster_->run_for(100ms);
  const std::uint64_t elected = elections();
  cluster_->crash(other_);
  cluster_->disk(other_) = backup;
  cluster_->start(other_);
  ASSERT_TRUE(cluster_->run(leader_, "last"));
  cluster_->run_for(500ms);
  EXPECT_EQ(cluster_->decided_by(other_), cluster_->decided().size());
  EXPECT_EQ(noted("log_went_back"), 1u);
  EXPECT_EQ(elections(), elected);
}

TEST(VerticalPaxosSlownessTest, ANewLeaderFetchesAnImageOverASlowLink) {
  constexpr std::size_t size = 4 * mebibyte;
  ClusterOptions options = with_default_timing("vertical_paxos", 100'000);
  options.ballast = size;
  Cluster cluster{options, 1};
  cluster.crash(2);
  cluster.run_for(2s);
  for (int i = 0; i < 150; ++i) {
    ASSERT_TRUE(cluster.run(0, std::string(50'000, 'x') + std::to_string(i)));
  }
  cluster.limit_links(2, 1'000'000, 100ms);
  cluster.propose({PrincipalId{2}, PrincipalId{0}, PrincipalId{1}});
  const std::uint64_t sent = cluster.bytes_to(2);
  cluster.cut({2});
  cluster.start(2);
  cluster.run_for(1s);  // It learns of its epoch from the master, before the others do.
  cluster.cut({});
  cluster.run_for(6s);
  EXPECT_EQ(cluster.leader(), 2u);
  EXPECT_EQ(cluster.notes("vertical_paxos_fetching"), 1u);
  EXPECT_EQ(cluster.notes("vertical_paxos_image_installed"), 1u);
  EXPECT_LT(cluster.bytes_to(2) - sent, size + size / 10);
  EXPECT_TRUE(cluster.run(2, "more"));
  EXPECT_EQ(cluster.fault(), "");
}

}  // namespace
}  // namespace parley::slowness_test
