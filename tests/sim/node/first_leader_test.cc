// SPDX-License-Identifier: Apache-2.0
//
// A store under a configuration master must not remove its leader for the silence of its founding,
// which lasts longer than `suspect_after`.
#include <gtest/gtest.h>

#include "tests/sim/node/whole_cluster.h"

namespace parley::whole_cluster {
namespace {

// Method: a short cut lets the master answer before the leader's first heartbeat.
TEST(FirstLeaderTest, ItsTimeoutBeginsAfterTheFounding) {
  const SimulatedDeployment lab = lab_of("node/chain");
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    Cluster cluster{*lab.simulator, seed};
    World& world = cluster.nodes.world();
    const auto votes = [&](PrincipalId node) {
      return cluster.runs(node) && world.kernel(node)->participation(kv) == Participation::Voting;
    };
    cluster.start(cluster.all);
    while (!std::ranges::all_of(cluster.all, votes) && world.now() < 10s) cluster.act([] {});
    cluster.cut_off(r1);
    cluster.act([] {}, 120ms);
    cluster.cut_off(r1, false);
    ASSERT_TRUE(cluster.serves()) << cluster.log;
    cluster.act([] {}, 1s);
    EXPECT_EQ(world.kernel(r2)->membership(kv)->epoch, Epoch{1}) << cluster.log;
  }
}

}  // namespace
}  // namespace parley::whole_cluster
