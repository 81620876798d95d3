// SPDX-License-Identifier: Apache-2.0
//
// docs/runbooks/grow-cluster.md and replace-node.md under load, and their mistakes.
#include <unistd.h>

#include <atomic>
#include <thread>

#include "tests/e2e/runbooks/hosted_cluster.h"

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
            {{"backend = .*", "backend = \"" + backend + '"'},
             {"between = .*", "between = \"* <-> *\""},
             {"\\[resp\\]", "[[link]]\nbetween = \"* <-> *\"\nkind = \"" + link + "\"\n[resp]"}}} {}

  void SetUp() override { start({"r1", "r2", "r3"}); }

  void run(const std::string& words) const {
    const Finished finished = run_parley(words);
    ASSERT_EQ(finished.status, 0) << words << ": " << finished.output;
  }
  void reload(const Names& nodes) const {
    cluster.copy_to(nodes);
    for (const std::string& node : nodes) run("reload " + cluster.file_at(node));
  }
  /// Only the leader's host can change the members.
  void change_members(const std::string& change, const Names& hosts) const {
    Finished last;
    ASSERT_TRUE(eventually([&] {
      return std::ranges::any_of(hosts, [&](const std::string& host) {
        return (last = cluster.run_at(host, "objects members", change)).status == 0;
      });
    })) << last.output;
  }
  void add_standbys() {
    cluster.place_on_own_address("r4");
    cluster.place_on_own_address("r5");
    cluster.edit({{"members = .*", "members = \"replicas\"\nstandby = [\"r4\", \"r5\"]"}});
  }
  void start(const Names& nodes) {
    cluster.copy_to(nodes);
    cluster.start_ready(nodes);
  }
  void expect_refusal(const std::string& reason) const {
    cluster.copy_to({"r1"});
    const Finished refused = cluster.run_at("r1", "reload");
    EXPECT_EQ(refused.status, 78) << refused.output;
    EXPECT_NE(refused.output.find(reason), std::string::npos) << refused.output;
  }
  void grow(const Names& objects);

  HostedCluster cluster;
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
      cluster.copy_to({node});
      cluster.start(node);
      // A node is not ready before it follows the configuration master.
      ASSERT_TRUE(eventually([&] {
        return cluster.get(node, objects.size() == 1 ? "/readyz" : "/healthz").status == 200;
      }));
      for (const std::string& object : objects) {
        change_members((object + " add ").append(node), {"r1", "r2", "r3"});
      }
      ASSERT_TRUE(load.goes_on());
    }
    ASSERT_TRUE(cluster.members_at_become("r1", {"r1", "r2", "r3", "r4", "r5"}));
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
    change_members(std::string{"kv "} + change, {"r1", "r2", "r3", "r4"});
  for (const char* node : {"r1", "r2", "r3"}) cluster.kill_hard(node);
  start({"r5"});
  EXPECT_NE(cluster.get("r5", "/objects/kv/members").body.find(R"("owner":"r4")"),
            std::string::npos);
  run("monitor config " + cluster.file_at("r4") + " --out " +
      (cluster.folder() / "monitor").string());
  std::ifstream targets{cluster.folder() / "monitor/targets.json"};
  EXPECT_EQ(nlohmann::json::parse(targets).size(), 2U);
}

TEST_F(GrowthTest, ThreeNodesBecomeFiveWithoutAFailedRequest) {
  grow({"kv"});
  start({"r1", "r2", "r3", "r4", "r5"});
  EXPECT_TRUE(cluster.members_at_become("r1", {"r1", "r2", "r3", "r4", "r5"}));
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
      cluster.get("r3", "/metrics").body.contains("parley_is_leader{instance=\"kv\"} 1");
  const std::string late = r3_leads ? "r2" : "r3";
  const std::string other = r3_leads ? "r3" : "r2";
  reload({"r1", other});
  start({"r4"});
  change_members("kv add r4", {"r1", other});
  EXPECT_TRUE(eventually([&] { return cluster.log_of(late).contains("file has only 3"); }));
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

TEST_F(GrowthTest, AReloadThatReordersPrincipalsOrNeedsATakenPortIsRefused) {
  const auto swap_names = [&] {
    const std::string script = "s/^r2 =/rx =/; s/^r3 =/r2 =/; s/^rx =/r3 =/";
    ASSERT_EQ(run_shell("sed -i \"" + script + "\" " + cluster.file()).status, 0);
  };
  swap_names();
  expect_refusal("expected r2 as entry 2, found r3");
  swap_names();
  const std::string old_port = cluster.resp("r1");
  const std::string old_metrics = cluster.metrics("r1");
  cluster.place_on_own_address("r1");
  const int other = occupy(cluster.resp("r1"));
  expect_refusal("r1: resp: cannot listen on " + cluster.resp("r1"));
  ::close(other);
  EXPECT_EQ(throw_bytes(old_port, "SET k v\r\nQUIT\r\n"), "+OK\r\n+OK\r\n");
  EXPECT_EQ(http(old_metrics, "GET", "/readyz").status, 200);
  cluster.stop_all();
}

struct MovedNodeTest : GrowthTest {
  MovedNodeTest() : GrowthTest{"multi_paxos", GetParam()} {}
};

TEST_P(MovedNodeTest, AnEmptyNodeAtANewAddressReplacesALostOne) {
  Load load{cluster.folder(), {cluster.resp("r1"), cluster.resp("r2")}};
  ASSERT_TRUE(load.goes_on());
  cluster.kill_hard("r3");
  std::filesystem::remove_all(cluster.host_of("r3"));
  cluster.place_on_own_address("r3");
  ASSERT_NO_FATAL_FAILURE(reload({"r1", "r2"}));
  start({"r3"});
  cluster.kill_hard("r1");
  ASSERT_TRUE(load.goes_on());
  start({"r1"});
  load.finish_and_judge();
  cluster.stop_all();
}

TEST_P(MovedNodeTest, ARunningNodeMovesToNewAddresses) {
  const std::string old_metrics = cluster.metrics("r3");
  cluster.place_on_own_address("r3");
  ASSERT_NO_FATAL_FAILURE(reload({"r3", "r1", "r2"}));
  EXPECT_EQ(http(old_metrics, "GET", "/healthz").status, 0);
  // Every write now needs the links of r3.
  cluster.kill_hard("r1");
  EXPECT_TRUE(eventually(
      [&] { return throw_bytes(cluster.resp("r3"), "SET k v\r\nQUIT\r\n") == "+OK\r\n+OK\r\n"; }));
  EXPECT_TRUE(cluster.is_ready("r3"));
  cluster.stop_all();
}

INSTANTIATE_TEST_SUITE_P(Links, MovedNodeTest, testing::Values("tcp", "udp", "tls"),
                         [](const auto& shown) { return shown.param; });

}  // namespace
}  // namespace parley::e2e::growth_test
