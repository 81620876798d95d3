// SPDX-License-Identifier: Apache-2.0
//
// The log backends while they send entries that they have not synced yet.
#include <gtest/gtest.h>

#include "tests/unit/plugins/backend/chain_cluster.h"
#include "tests/unit/plugins/backend/multi_paxos_cluster.h"
#include "tests/unit/plugins/backend/vertical_paxos_cluster.h"

namespace parley::early_send_test {
namespace {

using testing::Cluster;
using testing::ClusterOptions;

struct Backend {
  const char* name;
  ClusterOptions options;
};

std::vector<Backend> backends() {
  using vertical_paxos::WriteQuorum;
  multi_paxos::Options often = multi_paxos::quick_options();
  often.snapshot_after = 4'096;
  return {{"multi_paxos", multi_paxos::cluster_of(often)},
          {"chain", chain::cluster_of(chain::Shape::Chain, 4'096, nullptr, true)},
          {"primary_backup", chain::cluster_of(chain::Shape::Star, 4'096, nullptr, true)},
          {"vertical_majority", vertical_paxos::cluster_of({.early_send = true})},
          {"vertical_all",
           vertical_paxos::cluster_of({.write_quorum = WriteQuorum::All, .early_send = true})}};
}

constexpr Duration sync_time = 40ms;

class EarlySendTest : public ::testing::TestWithParam<Backend> {
 protected:
  /// A cluster that has served a write, and whose syncs are slow from now on.
  static std::unique_ptr<Cluster> with_slow_disks(const ClusterOptions& options) {
    auto cluster = std::make_unique<Cluster>(options, 1);
    cluster->run_for(1s);
    EXPECT_TRUE(cluster->run(cluster->leader(), "first"));
    cluster->run_for(100ms);
    for (std::uint32_t id = 0; id < cluster->size(); ++id) cluster->slow_disk(id, sync_time);
    return cluster;
  }
  /// In virtual time. Empty `words` read.
  static Duration time_of(Cluster& cluster, std::string_view words) {
    const Duration start = cluster.now();
    EXPECT_TRUE(cluster.run(cluster.leader(), words, 1));
    EXPECT_EQ(cluster.fault(), "");
    return cluster.now() - start;
  }
};

TEST_P(EarlySendTest, AWriteTakesOneSync) {
  const Duration time = time_of(*with_slow_disks(GetParam().options), "second");
  EXPECT_GE(time, sync_time);
  EXPECT_LT(time, sync_time * 5 / 4);
}

TEST_P(EarlySendTest, WithoutBackgroundWritesTheSyncsAreInSeries) {
  ClusterOptions options = GetParam().options;
  options.background_writes = false;
  EXPECT_GE(time_of(*with_slow_disks(options), "second"), 2 * sync_time);
}

TEST_P(EarlySendTest, ACommitWaitsForTheDiskOfTheLeader) {
  const auto cluster = with_slow_disks(GetParam().options);
  for (std::uint32_t id = 0; id < cluster->size(); ++id) {
    if (id != cluster->leader()) cluster->slow_disk(id, {});
  }
  EXPECT_GE(time_of(*cluster, "second"), sync_time);
}

TEST_P(EarlySendTest, CrashesMayLoseEntriesThatWereSent) {
  for (std::uint64_t seed = 1; seed <= testing::seeds_count(3); ++seed) {
    const auto cluster = testing::restarts_during_syncs(GetParam().options, seed);
    const std::uint64_t before = cluster->writes_done();
    cluster->run_for(2s);
    ASSERT_EQ(cluster->fault(), "") << "seed " << seed;
    EXPECT_GT(cluster->writes_done(), before + 20) << "seed " << seed;
  }
}

TEST_P(EarlySendTest, HoldsUnderEveryFault) {
  ClusterOptions options = GetParam().options;
  options.hosts = 4;
  testing::weather(options, 3, {"ado_accept"});
}

INSTANTIATE_TEST_SUITE_P(Backends, EarlySendTest, ::testing::ValuesIn(backends()),
                         [](const auto& backend) { return std::string{backend.param.name}; });

TEST(EarlyEpochTest, ARestartedLeaderServesOnlyReadsUntilTheMasterAnswers) {
  for (const Backend& backend : backends()) {
    if (!backend.options.write_size) continue;
    Cluster cluster{backend.options, 1};
    cluster.run_for(1s);
    ASSERT_TRUE(cluster.run(0, "first")) << backend.name;
    cluster.master_reached_by({});
    cluster.crash(0);
    cluster.start(0);
    EXPECT_FALSE(cluster.run(0, "refused", 3)) << backend.name;
    EXPECT_TRUE(cluster.run(0, "")) << backend.name;
    cluster.master_reached_by_all();
    EXPECT_TRUE(cluster.run(0, "second")) << backend.name;
    EXPECT_EQ(cluster.told(0).epoch.value, 2u) << backend.name;
    EXPECT_EQ(cluster.told(0).members.size(), 3u) << backend.name;
    EXPECT_EQ(cluster.fault(), "") << backend.name;
  }
}

TEST(EarlyEpochTest, WithoutAMasterNothingIsSentEarly) {
  for (Backend& backend : backends()) {
    if (!backend.options.write_size) continue;
    backend.options.master = false;
    Cluster cluster{backend.options, 1};
    cluster.run_for(1s);
    ASSERT_TRUE(cluster.run(0, "first")) << backend.name;
    cluster.crash(0);
    cluster.start(0);
    EXPECT_TRUE(cluster.run(0, "second")) << backend.name;
    EXPECT_EQ(cluster.fault(), "") << backend.name;
  }
}

}  // namespace
}  // namespace parley::early_send_test
