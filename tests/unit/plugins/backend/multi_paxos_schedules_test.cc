// SPDX-License-Identifier: Apache-2.0
//
// multi_paxos under every fault at once, in virtual time: whatever happens,
// answers are linearizable and the notes are moves of the ADO model.
#include <gtest/gtest.h>

#include "tests/unit/plugins/backend/multi_paxos_cluster.h"

namespace parley::multi_paxos {
namespace {

using testing::Cluster;
using testing::ClusterOptions;
using testing::weather;

constexpr std::uint64_t seeds = 10;

TEST(MultiPaxosSchedulesTest, AnswersAreLinearizableUnderFaultsAndDriftingClocks) {
  // Two clocks that run 15 % fast and slow differ by 1.15 / 0.85, 35.3 %. Leases
  // that outlive elections, and leaders that take long to see that they are cut off.
  Options machine = quick_options();
  machine.lease = 150ms;
  machine.lease_wait = wait_for(150ms, 353'000);
  machine.silent_heartbeats_max = 30;
  ClusterOptions options = cluster_of(machine);
  options.drift_ppm = 150'000;
  weather(options, seeds,
          {"multi_paxos_lease_read", "multi_paxos_resigned", "multi_paxos_suffix_dropped",
           "multi_paxos_resent", "multi_paxos_wait_over", "multi_paxos_stale_base",
           "multi_paxos_push_unknown"});
}

TEST(MultiPaxosSchedulesTest, HoldsWithSnapshotsAfterFewRecordsAndALearner) {
  Options machine = quick_options();
  machine.snapshot_after = 500;
  ClusterOptions options = cluster_of(machine);
  options.hosts = 4;
  options.learners = {PrincipalId{3}};
  weather(options, seeds,
          {"multi_paxos_compacted", "multi_paxos_image_offered", "multi_paxos_image_installed"});
}

// Images of several parts, which are begun, lost, begun again and overtaken.
TEST(MultiPaxosSchedulesTest, HoldsWhileLargeImagesAreOnTheirWay) {
  Options machine = quick_options();
  machine.snapshot_after = 500;
  ClusterOptions options = cluster_of(machine);
  options.ballast = 3 * ImageParts::part_size;
  options.method_size = 20'000;
  weather(options, seeds / 2 + 1,
          {"multi_paxos_compacted", "multi_paxos_image_offered", "multi_paxos_image_installed"});
}

TEST(MultiPaxosSchedulesTest, HoldsWithoutLeases) {
  Options machine = quick_options();
  machine.lease = machine.lease_wait = Duration{0};
  ClusterOptions options = cluster_of(machine);
  options.members = options.hosts = 5;
  weather(options, seeds, {"multi_paxos_confirmed_read", "multi_paxos_quorum_silent"});
}

TEST(MultiPaxosSchedulesTest, HoldsWhileMembersComeAndGo) {
  Options machine = quick_options();
  machine.snapshot_after = 500;
  ClusterOptions options = cluster_of(machine);
  options.hosts = 5;
  weather(options, seeds, {"multi_paxos_members_changed", "ado_reconfigure"}, change_members);
}

TEST(MultiPaxosSchedulesTest, ALeaderThatIsCutOffAnswersNothingOfThePast) {
  for (std::uint64_t seed = 1; seed <= testing::seeds_count(2 * seeds); ++seed) {
    EXPECT_EQ(cut_off_leader(seed)->fault(), "") << "seed " << seed;
  }
}

TEST(MultiPaxosSchedulesTest, ALogLongerThanAMessageIsInherited) {
  // How many entries the old leader appends depends on the seed.
  std::size_t most = 0;
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    const auto cluster = inherited_log(seed);
    EXPECT_EQ(cluster->fault(), "") << "seed " << seed;
    most = std::max(most, cluster->decided().size());
  }
  EXPECT_GT(most, 1u);
}

}  // namespace
}  // namespace parley::multi_paxos
