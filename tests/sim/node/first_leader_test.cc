// SPDX-License-Identifier: Apache-2.0
//
// A store under a configuration master must not remove its leader for the silence of its founding,
// which lasts longer than `suspect_after`.
#include <gtest/gtest.h>

#include "tests/sim/node/whole_cluster.h"

namespace parley::whole_cluster {
namespace {

TEST(FirstLeaderTest, AFoundingChangesNoMembersHoweverLongItTakes) {
  const SimulatedDeployment lab = lab_of("node/chain");
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    Cluster cluster{*lab.simulator, seed};
    cluster.start({r2, r3});
    cluster.act([] {}, 20ms * static_cast<std::int64_t>(seed));
    cluster.start({r1});
    ASSERT_TRUE(cluster.serves()) << cluster.log;
    cluster.act([] {}, 1s);
    EXPECT_EQ(cluster.nodes.world().kernel(r2)->membership(kv)->epoch, Epoch{1})
        << "seed " << seed << "\n"
        << cluster.log;
  }
}

}  // namespace
}  // namespace parley::whole_cluster
