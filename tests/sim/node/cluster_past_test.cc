// SPDX-License-Identifier: Apache-2.0
//
// Disasters that need a cluster which has grown or has been repaired before.
#include <gtest/gtest.h>

#include "tests/sim/node/past_files.h"
#include "tests/sim/node/whole_cluster.h"

namespace parley::whole_cluster {
namespace {

/// Starts the nodes that the second file adds. Their keys do not show that they are later ones.
void start_later_nodes(Cluster& cluster) {
  for (const PrincipalId node : {r2, r3}) {
    cluster.nodes.machine(node).files.document = 1;
    cluster.act([&] { cluster.nodes.release(node); });
  }
}

TEST(ClusterPastTest, AFirstHostThatIsReinstalledFromItsFirstFileFoundsNoSecondStore) {
  for (const char* const grown : {"past/three", "past/three_tls"}) {
    SCOPED_TRACE(grown);
    const SimulatedDeployment lab = changing_cluster({"past/one", grown});
    Cluster cluster{*lab.simulator, 1};
    cluster.start({r1});
    ASSERT_TRUE(cluster.serves());
    start_later_nodes(cluster);
    ASSERT_EQ(cluster.apply(r1, {lab.simulator->options().changes->applied.front()}), "")
        << cluster.log;
    cluster.kill({r1});
    cluster.disk(r1) = Disk{true};
    cluster.nodes.machine(r1).has_first_keys = true;
    cluster.act([] {}, 2s);
    cluster.only_through = r1;
    cluster.act([] {}, 400ms);  // The calls through other nodes end.
    cluster.start({r1});
    EXPECT_FALSE(cluster.serves(8s)) << cluster.log;
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "Give this host its current bundle", cluster.log);
    cluster.kill({r1});
    cluster.nodes.machine(r1).files.document = 1;
    cluster.nodes.machine(r1).has_first_keys = false;
    cluster.start({r1});
    EXPECT_TRUE(cluster.serves()) << cluster.log;
  }
}

TEST(ClusterPastTest, NewNodesStopTheirStoreOnceTheyReachAFirstNodeThatRefusesThem) {
  const SimulatedDeployment lab = changing_cluster({"past/one", "past/three_tls"});
  Cluster cluster{*lab.simulator, 1};
  cluster.start({r1});
  ASSERT_TRUE(cluster.serves());
  cluster.act([] {}, 1s);
  cluster.kill({r1});
  start_later_nodes(cluster);
  cluster.only_through = r2;
  ASSERT_TRUE(cluster.serves()) << "a majority founds under this file";
  cluster.start({r1});
  cluster.act([] {}, 2s);
  EXPECT_FALSE(cluster.serves(3s)) << cluster.log;
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, "was founded without r1", cluster.log);
  cluster.only_through = r1;
  EXPECT_TRUE(cluster.serves());
}

TEST(ClusterPastTest, ANodeWithAReplacedDiskIsAnOrdinaryMemberAfterItsRepair) {
  // In the third step, the node has been renewed, but the lost copy has not been deleted yet.
  const std::pair<std::string, bool> rows[] = {{"apply/raft", false},
                                               {"apply/raft", true},
                                               {"apply/program", false},
                                               {"apply/multi_paxos", false}};
  for (const auto& [name, stops_in_third_step] : rows) {
    SCOPED_TRACE(name + (stops_in_third_step ? ", stopped in the third step" : ""));
    const SimulatedDeployment lab = lab_of(name);
    Cluster cluster{*lab.simulator, 1};
    cluster.start(cluster.all);
    ASSERT_TRUE(cluster.serves());
    cluster.act([] {}, 1s);
    cluster.kill({r1});
    cluster.disk(r1) = Disk{true};
    cluster.start({r1});
    if (stops_in_third_step) {
      const std::string line = "r1: revision 1 is at step 3 of 3";
      ASSERT_TRUE(cluster.await([&] { return cluster.log.contains(line); }));
    }
    cluster.act([] {}, stops_in_third_step ? 500ms : 15s);
    cluster.kill({r1});
    cluster.act([] {}, 8s);
    const std::string& file = lab.simulator->options().changes->first;
    ASSERT_EQ(cluster.apply(r2, {.content = file, .renews = {"kv"}, .without = {"r1"}}), "")
        << cluster.log;
    cluster.kill({r3});
    cluster.start({r1});
    EXPECT_TRUE(cluster.serves()) << cluster.log;
  }
}

// Method: one of these pauses hits the successor just after the leader has chosen it.
TEST(ClusterPastTest, ALeaderThatIsBeingRemovedRepeatsAFailedTransfer) {
  past::Files files;
  past::Layout layout{.founding = "all", .backend = "raft", .nodes = {r1, r2, r3}};
  for (Duration delay{}; delay < 600ms; delay += 10ms) {
    Cluster cluster{files.simulator_of(layout), files.sources_of(layout), 1};
    cluster.start({r1, r2, r3});
    ASSERT_TRUE(cluster.serves());
    cluster.act([] {}, 1s);
    const PrincipalId leader = cluster.leader();
    past::Layout smaller = layout;
    smaller.nodes.erase(leader);
    const PrincipalId successor = smaller.nodes.members().front();
    cluster.on_message = [&](PrincipalId node, const std::string& text) {
      if (node != leader || !text.contains("remove member")) return;
      World& world = cluster.nodes.world();
      cluster.nodes.hosts().schedule(delay, [&] { world.pause(successor, world.now() + 1s); });
    };
    EXPECT_EQ(cluster.apply(smaller.nodes.members().back(), {files.write(smaller)}), "")
        << cluster.log;
  }
}

TEST(ClusterPastTest, AGrownClusterCanBeChangedWithoutItsFirstNodeAsSoonAsTheApplyEnds) {
  const SimulatedDeployment lab = changing_cluster({"past/one", "past/three"});
  Cluster cluster{*lab.simulator, 1};
  cluster.start({r1});
  ASSERT_TRUE(cluster.serves());
  start_later_nodes(cluster);
  ASSERT_EQ(cluster.apply(r1, {lab.simulator->options().changes->applied.front()}), "")
      << cluster.log;
  for (const PrincipalId node : {r1, r2, r3}) {
    EXPECT_EQ(cluster.nodes.control(node).revisions()->reconciler().progress().revision->voters,
              (PrincipalSet{r1, r2, r3}));
  }
}

}  // namespace
}  // namespace parley::whole_cluster
