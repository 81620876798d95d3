// SPDX-License-Identifier: Apache-2.0
//
// docs/runbooks/grow-cluster.md and replace-node.md under load, and their mistakes.
#include <atomic>
#include <thread>

#include "tests/e2e/objects/shipped_cluster.h"

namespace parley::e2e::growth_test {
namespace {

using Names = std::vector<std::string>;

/// Increments one counter through each address in turn, and requires every reply.
class StrictClient {
 public:
  explicit StrictClient(Names addresses)
      : thread_([this, addresses = std::move(addresses)] { run(addresses); }) {}
  ~StrictClient() {
    stopping_ = true;
    thread_.join();
  }

 private:
  void run(const Names& addresses) const {
    for (std::size_t count = 1; !stopping_; ++count) {
      ASSERT_EQ(throw_bytes(addresses[count % addresses.size()], "INCR strict\r\nQUIT\r\n"),
                ':' + std::to_string(count) + "\r\n+OK\r\n");
    }
  }

  std::atomic<bool> stopping_{false};
  std::thread thread_;
};

class GrowthTest : public testing::TestWithParam<std::string> {
 protected:
  explicit GrowthTest(const std::string& backend = "multi_paxos", const std::string& link = "tcp")
      : cluster{
            "kv.toml",
            {{"backend = .*", "backend = \"" + backend + '"'},
             {"between = .*", "between = \"* <-> *\""},
             {"\\[resp\\]", "[[link]]\nbetween = \"* <-> *\"\nkind = \"" + link + "\"\n[resp]"}}} {}

  void SetUp() override { cluster.start_all(); }

  void run(const std::string& words) const {
    const Finished finished = run_parley(words);
    ASSERT_EQ(finished.status, 0) << words << ": " << finished.output;
  }
  void reload(const Names& nodes) const {
    for (const std::string& node : nodes) run("reload " + cluster.file() + " --node " + node);
  }
  void add_standbys() {
    cluster.place("r4");
    cluster.place("r5");
    cluster.edit({{"members = .*", "members = \"replicas\"\nstandby = [\"r4\", \"r5\"]"}});
  }
  void start(const Names& nodes) {
    for (const std::string& node : nodes) cluster.start(node);
    for (const std::string& node : nodes) ASSERT_TRUE(cluster.is_ready(node)) << node;
  }
  void expect_refusal(const std::string& reason) const {
    const Finished refused = run_parley("reload " + cluster.file() + " --node r1");
    EXPECT_EQ(refused.status, 78) << refused.output;
    EXPECT_NE(refused.output.find(reason), std::string::npos) << refused.output;
  }
  void grow(const Names& objects);

  ShippedCluster cluster;
};

void GrowthTest::grow(const Names& objects) {
  const Names old_addresses = cluster.addresses();
  add_standbys();
  Load load{cluster.folder(), old_addresses};
  {
    const StrictClient client{old_addresses};
    run("keys gen " + cluster.file());
    ASSERT_NO_FATAL_FAILURE(reload({"r1", "r2", "r3"}));
    for (const std::string node : {"r4", "r5"}) {
      cluster.start(node);
      // A node is not ready before it follows the configuration master.
      ASSERT_TRUE(eventually([&] {
        return cluster.get(node, objects.size() == 1 ? "/readyz" : "/healthz").status == 200;
      }));
      for (const std::string& object : objects) {
        const std::string members = "objects members " + cluster.file() + ' ' + object + " add ";
        run(members + node);
      }
      ASSERT_TRUE(load.goes_on());
    }
    ASSERT_TRUE(cluster.members_become({"r1", "r2", "r3", "r4", "r5"}));
    ASSERT_TRUE(load.goes_on());
  }
  // Every quorum now needs both new nodes, and r3, which has never restarted.
  for (const char* node : {"r4", "r5"}) ASSERT_TRUE(cluster.is_ready(node)) << node;
  cluster.kill_hard("r1");
  cluster.kill_hard("r2");
  ASSERT_TRUE(load.goes_on());
  start({"r1", "r2"});
  load.finish_and_judge();
  cluster.stop_all();
}

TEST_F(GrowthTest, ANewStandbyFindsTheLeaderAfterAllInitialMembersAreGone) {
  add_standbys();
  run("keys gen " + cluster.file());
  ASSERT_NO_FATAL_FAILURE(reload({"r1", "r2", "r3"}));
  start({"r4"});
  for (const char* change : {"add r4", "remove r1", "remove r2", "remove r3"})
    run("objects members " + cluster.file() + " kv " + change);
  for (const char* node : {"r1", "r2", "r3"}) cluster.kill_hard(node);
  start({"r5"});
  EXPECT_NE(cluster.get("r5", "/objects/kv/members").body.find(R"("owner":"r4")"),
            std::string::npos);
  run("monitor config " + cluster.file() + " --out " + (cluster.folder() / "monitor").string());
  std::ifstream targets{cluster.folder() / "monitor/targets.json"};
  EXPECT_EQ(nlohmann::json::parse(targets).size(), 2U);
}

TEST_F(GrowthTest, ThreeNodesBecomeFiveWithoutAFailedRequest) {
  grow({"kv"});
  start({"r1", "r2", "r3", "r4", "r5"});
  EXPECT_EQ(cluster.members(), (Names{"r1", "r2", "r3", "r4", "r5"}));
}

struct TlsGrowthTest : GrowthTest {
  TlsGrowthTest() : GrowthTest{"multi_paxos", "tls"} {}
};

TEST_F(TlsGrowthTest, TheNewNodesGetCertificatesFromTheSameAuthority) {
  grow({"kv"});
}

struct ChainGrowthTest : GrowthTest {
  ChainGrowthTest() : GrowthTest{"chain"} {}
};

TEST_F(ChainGrowthTest, TheConfigurationMasterGrowsToo) {
  grow({"oracle", "kv"});
}

TEST_F(GrowthTest, ANodeThatMissedTheReloadRejoinsWhenItIsReloaded) {
  add_standbys();
  run("keys gen " + cluster.file());
  // The leader must know the new node, so the node that is left out is a follower.
  const bool r3_leads =
      cluster.get("r3", "/metrics").body.find("parley_is_leader{instance=\"kv\"} 1") !=
      std::string::npos;
  const std::string late = r3_leads ? "r2" : "r3";
  const std::string other = r3_leads ? "r3" : "r2";
  reload({"r1", other});
  start({"r4"});
  run("objects members " + cluster.file() + " kv add r4");
  EXPECT_TRUE(eventually(
      [&] { return cluster.log_of(late).find("file has only 3") != std::string::npos; }));
  EXPECT_EQ(cluster.get(late, "/metrics").status, 200);
  EXPECT_EQ(throw_bytes(cluster.resp(late), "SET k v\r\nQUIT\r\n"), "+OK\r\n+OK\r\n");
  reload({late});
  cluster.kill_hard("r1");
  EXPECT_TRUE(eventually([&] {
    return throw_bytes(cluster.resp("r4"), "GET k\r\nQUIT\r\n") == "$1\r\nv\r\n+OK\r\n";
  }));
  EXPECT_TRUE(cluster.is_ready(late));
  cluster.stop_all();
}

TEST_F(GrowthTest, AReloadWithoutTheNewKeysIsRefusedAndAddedNodesCannotBeRemoved) {
  const std::string original = cluster.folder() / "original.toml";
  std::filesystem::copy_file(cluster.file(), original);
  add_standbys();
  expect_refusal("pair_r4.secret");
  run("keys gen " + cluster.file());
  reload({"r1"});
  std::filesystem::rename(original, cluster.file());
  expect_refusal("expected r4 as entry 4, found none");
  EXPECT_EQ(throw_bytes(cluster.resp("r1"), "SET k v\r\nQUIT\r\n"), "+OK\r\n+OK\r\n");
  // The data directory has recorded the new principals.
  cluster.stop("r1");
  cluster.start("r1");
  EXPECT_TRUE(cluster.is_ready("r1"));
  EXPECT_NE(cluster.log_of("r1").find("instances of the last start"), std::string::npos);
  cluster.stop_all();
}

TEST_F(GrowthTest, AReloadThatReordersPrincipalsOrMovesTheNodeItselfIsRefused) {
  const auto swap_names = [&] {
    const std::string script = "s/^r2 =/rx =/; s/^r3 =/r2 =/; s/^rx =/r3 =/";
    ASSERT_EQ(run_shell("sed -i \"" + script + "\" " + cluster.file()).status, 0);
  };
  swap_names();
  expect_refusal("expected r2 as entry 2, found r3");
  swap_names();
  cluster.place("r1");
  expect_refusal("r1: address has changed, which needs a restart");
  EXPECT_EQ(throw_bytes(cluster.resp("r2"), "SET k v\r\nQUIT\r\n"), "+OK\r\n+OK\r\n");
  cluster.stop_all();
}

struct MovedNodeTest : GrowthTest {
  MovedNodeTest() : GrowthTest{"multi_paxos", GetParam()} {}
};

TEST_P(MovedNodeTest, AnEmptyNodeAtANewAddressReplacesALostOne) {
  Load load{cluster.folder(), {cluster.resp("r1"), cluster.resp("r2")}};
  ASSERT_TRUE(load.goes_on());
  cluster.kill_hard("r3");
  std::filesystem::remove_all(cluster.data_of("r3"));
  cluster.place("r3");
  ASSERT_NO_FATAL_FAILURE(reload({"r1", "r2"}));
  start({"r3"});
  cluster.kill_hard("r1");
  ASSERT_TRUE(load.goes_on());
  start({"r1"});
  load.finish_and_judge();
  cluster.stop_all();
}

INSTANTIATE_TEST_SUITE_P(Links, MovedNodeTest, testing::Values("tcp", "udp", "tls"),
                         [](const auto& shown) { return shown.param; });

}  // namespace
}  // namespace parley::e2e::growth_test
