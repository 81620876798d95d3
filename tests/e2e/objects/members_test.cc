// SPDX-License-Identifier: Apache-2.0
//
// `parley objects members` on a running store: a fourth node comes, one dies and goes.
#include "tests/e2e/objects/shipped_cluster.h"
#include "tests/support/directories.h"
#include "tests/torture/lasting_clients.h"

namespace parley::e2e {
namespace {

using Names = std::vector<std::string>;

class MembersTest : public testing::TestWithParam<std::string> {
 protected:
  /// Three members, and r4 standing by.
  static Edits edits() {
    return {{"backend = .*", "backend = \"" + GetParam() + "\""},
            {"replicas = .*", "replicas = [\"r1\", \"r2\", \"r3\"]\nall = [\"replicas\", \"r4\"]"},
            {"between = .*", "between = \"all <-> all\""},
            {"members = .*", "members = \"replicas\"\nstandby = [\"r4\"]"}};
  }
};

// Goal: under load, no acknowledged write is lost and no answer is wrong while the
// members change; the new one counts like any other.
TEST_P(MembersTest, AFourthTakesTheSeatOfOneThatDied) {
  ShippedCluster cluster{"kv.toml", edits(), {"r4"}};
  cluster.start_all();
  Load load{cluster.folder(), cluster.addresses()};
  ASSERT_TRUE(load.goes_on());
  // Where a configuration master decides, its own members change like any other's.
  Names objects{"kv"};
  if (GetParam() != "multi_paxos") objects.emplace_back("oracle");
  const auto change = [&](const std::string& words) {
    for (const std::string& object : objects) {
      const Finished changed =
          run_parley("objects members " + cluster.file() + ' ' + object + ' ' + words);
      EXPECT_EQ(changed.status, 0) << object << ": " << changed.output;
    }
  };
  // A member of a chain that starts late is removed, and rejoins at the end.
  Names order;
  ASSERT_TRUE(eventually([&] {
    order = cluster.members();
    return order.size() == 3;
  }));
  ASSERT_TRUE(std::ranges::is_permutation(order, Names{"r1", "r2", "r3"}));
  change("add r4");
  order.emplace_back("r4");
  ASSERT_TRUE(cluster.members_become(order));
  EXPECT_TRUE(load.goes_on());
  cluster.kill_hard("r3");
  change("remove r3");
  std::erase(order, "r3");
  ASSERT_TRUE(cluster.members_become(order));
  EXPECT_TRUE(load.goes_on());
  // Now r4 is needed.
  cluster.kill_hard("r1");
  EXPECT_TRUE(load.goes_on());
  for (const char* node : {"r1", "r3"}) {
    cluster.start(node);
    EXPECT_TRUE(cluster.is_ready(node)) << node;
  }
  load.finish_and_judge();
  cluster.stop_all();
}

TEST_P(MembersTest, ARemovalLowersTheExpectedSizeAcrossARestart) {
  ShippedCluster cluster{"kv.toml", edits(), {"r4"}};
  cluster.start_all();
  // The standby goes first, because it may have replaced a member that started late.
  for (const char* words : {"remove r4", "add r1", "add r2", "remove r3", "remove r3"}) {
    const Finished changed = run_parley("objects members " + cluster.file() + " kv " + words);
    ASSERT_EQ(changed.status, 0) << words << ": " << changed.output;
  }
  cluster.stop_all();
  cluster.start_all();
  EXPECT_TRUE(eventually([&] {
    const std::string metrics = cluster.get("r1", "/metrics").body;
    return metrics.find("parley_members_expected{instance=\"kv\"} 2") != std::string::npos;
  }));
  if (GetParam() != "multi_paxos") {
    const Finished to_one = run_parley("objects members " + cluster.file() + " kv remove r2");
    EXPECT_EQ(to_one.status, 78) << to_one.output;
    EXPECT_NE(to_one.output.find("set `members_min = 1`"), std::string::npos) << to_one.output;
  }
  EXPECT_TRUE(std::ranges::is_permutation(cluster.members(), Names{"r1", "r2"}));
}

INSTANTIATE_TEST_SUITE_P(Backends, MembersTest,
                         testing::Values("multi_paxos", "chain", "primary_backup",
                                         "vertical_paxos"),
                         [](const auto& shown) { return shown.param; });

// Goal: nobody has to say it where the Oracle knows who is gone.
TEST(StandbyTest, AFourthTakesTheSeatOfOneThatIsLost) {
  ShippedCluster cluster{
      "kv_standby.toml",
      {{"source = .*", "source = \"" + source_root() + "/apps/examples/cleanup/cleanup.pf\""},
       {"detector = .*", "detector = { replace_after = \"5s\" }"}},
      {"r4"}};
  cluster.start_all();
  Load load{cluster.folder(), cluster.addresses()};
  ASSERT_TRUE(load.goes_on());
  ASSERT_TRUE(cluster.members_become({"r1", "r2", "r3"}));
  cluster.kill_hard("r1");
  ASSERT_TRUE(cluster.members_become({"r2", "r3", "r4"}));
  EXPECT_TRUE(load.goes_on());
  // Now r4 is needed, and r1 is when it is back.
  cluster.kill_hard("r2");
  EXPECT_TRUE(load.goes_on());
  cluster.start("r1");
  ASSERT_TRUE(cluster.members_become({"r3", "r4", "r1"}));
  cluster.start("r2");
  EXPECT_TRUE(cluster.is_ready("r2"));
  load.finish_and_judge();
  cluster.stop_all();
}

// Goal: a subscriber and a blocked client stay connected and miss nothing, whichever replica
// supplies the events of their node.
TEST(StandbyTest, ItsClientsOutlastItsReplicaAndTheLossOfAMember) {
  ShippedCluster cluster{"kv.toml",
                         {{"between = .*", "between = \"* <-> *\""},
                          {"members = .*", "members = \"replicas\"\nstandby = [\"r4\"]"}},
                         {"r4"}};
  cluster.start_all();
  const auto change = [&](const std::string& words) {
    const Finished changed = run_parley("objects members " + cluster.file() + " kv " + words);
    EXPECT_EQ(changed.status, 0) << words << ": " << changed.output;
  };
  torture::LastingClients clients{{cluster.resp("r2"), cluster.resp("r4")}};
  throw_bytes(cluster.resp("r4"),
              "CONFIG SET maxmemory-databases 1 maxmemory-policy allkeys-lru\r\nQUIT\r\n");
  for (const auto& [database, policy] : {std::pair{"1", "allkeys-lru"}, {"0", "noeviction"}}) {
    const std::string info =
        throw_bytes(cluster.resp("r4"), std::string{"SELECT "} + database + "\r\nINFO\r\nQUIT\r\n");
    EXPECT_NE(info.find(std::string{"maxmemory_policy:"} + policy), std::string::npos) << info;
  }
  change("add r4");
  // During this wait, the node switches from the feed to its own replica.
  EXPECT_EQ(throw_bytes(cluster.resp("r4"), "BLPOP none 0.6\r\nQUIT\r\n"), "*-1\r\n+OK\r\n");
  change("remove r4");
  cluster.kill_hard("r1");
  EXPECT_EQ(clients.finish("multi_paxos"), Names{});
  cluster.stop_all();
}

// Nobody writes: each change finds an idle leader, and one of them is about that leader.
TEST(MembersVerbTest, AnIdleStoreDoesWithoutEachMemberAndTakesItBack) {
  ShippedCluster cluster{"kv.toml"};
  cluster.start_all();
  const auto changes = [&](const std::string& words) {
    const Finished run = run_parley("objects members " + cluster.file() + " kv " + words);
    EXPECT_EQ(run.status, 0) << words << ": " << run.output;
  };
  // What the node itself says, whoever else was told.
  const auto stands_by = [&](const std::string& node) {
    const std::string told = throw_bytes(cluster.resp(node), "PARLEY.STATUS\r\nQUIT\r\n");
    return told.find("standby") != std::string::npos;
  };
  for (const std::string node : {"r1", "r2", "r3"}) {
    changes("remove " + node);
    EXPECT_TRUE(eventually([&] { return stands_by(node); })) << node;
    EXPECT_EQ(cluster.members().size(), 2u) << node;
    const std::string served = throw_bytes(cluster.resp(node), "SET k v\r\nGET k\r\nQUIT\r\n");
    EXPECT_EQ(served, "+OK\r\n$1\r\nv\r\n+OK\r\n") << node << " has clients still";
    changes("add " + node);
    EXPECT_TRUE(eventually([&] { return !stands_by(node); })) << node;
  }
  EXPECT_EQ(cluster.members(), (Names{"r1", "r2", "r3"}));
  // Now r3, who was away last, is needed.
  cluster.kill_hard("r1");
  EXPECT_TRUE(eventually([&] {
    return throw_bytes(cluster.resp("r2"), "SET k v\r\nQUIT\r\n").starts_with("+OK\r\n+OK");
  }));
  cluster.stop_all();
}

// Whoever leads is never idle; it makes way all the same.
TEST(MembersVerbTest, ABusyStoreDoesWithoutEachMemberAndTakesItBack) {
  ShippedCluster cluster{"kv.toml"};
  cluster.start_all();
  Load load{cluster.folder(), cluster.addresses()};
  for (const std::string node : {"r1", "r2", "r3"}) {
    for (const char* change : {"remove ", "add "}) {
      const Finished run = run_parley("objects members " + cluster.file() + " kv " + change + node);
      EXPECT_EQ(run.status, 0) << change << node << ": " << run.output;
      EXPECT_TRUE(load.goes_on());
    }
  }
  load.finish_and_judge();
  cluster.stop_all();
}

TEST(MembersVerbTest, SaysWhyThereIsNoSuchChange) {
  ShippedCluster cluster{"kv.toml"};
  cluster.start_all();
  const std::string members = "objects members " + cluster.file();
  const auto refused = [&](const std::string& rest, int status, const std::string& why) {
    const Finished run = run_parley(members + rest);
    EXPECT_EQ(run.status, status) << rest << ": " << run.output;
    EXPECT_NE(run.output.find(why), std::string::npos) << rest << ": " << run.output;
  };
  refused(" kv add r9", 78, "found 'add r9'");
  refused(" other", 78, "expected an object of the deployment");
  refused(" kv promote r1", 2, "change");
  refused(" kv add", 2, "principal");
  cluster.kill_hard("r3");
  // Without r2 there would be no majority, now or ever again.
  refused(" kv remove r2", 69, "'remove r2' failed: too few of its members respond");
  EXPECT_NE(run_parley("status " + cluster.file()).status, 0);
  EXPECT_EQ(run_parley(members + " kv remove r3").status, 0);
  EXPECT_TRUE(eventually([&] {
    const Finished shown = run_parley("status " + cluster.file());
    return shown.status == 0 && shown.output.find("2 of 2 nodes are ready.") != std::string::npos;
  }));
  cluster.stop_all();
}

}  // namespace
}  // namespace parley::e2e
