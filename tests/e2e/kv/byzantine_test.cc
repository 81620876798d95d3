// SPDX-License-Identifier: Apache-2.0
//
// The key-value store under the Byzantine backends, with late, dead and faulty replicas.
#include <gmock/gmock.h>

#include <future>
#include <nlohmann/json.hpp>
#include <regex>

#include "tests/e2e/kv/byzantine_cluster.h"
#include "tests/support/faketime.h"

namespace parley::e2e::byzantine_test {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

const std::string pbft = "use = \"pbft\"";

/// Writes a copy of pbft.mommie that votes correctly and changes the last byte of every result.
/// Returns the keys of a `backend` table that runs it.
std::string write_forging_program(const ByzantineCluster& cluster) {
  std::filesystem::copy(source_root() + "/apps/examples/pbft", cluster.path("forging"),
                        std::filesystem::copy_options::recursive);
  const std::string file = cluster.path("forging/pbft.mommie");
  std::ifstream in{file};
  const std::string honest{std::istreambuf_iterator<char>{in}, {}};
  const std::string forging =
      std::regex_replace(honest, std::regex{R"(Bytes results <- execute\([^;]*;)"},
                         R"($& results <- SUBSEQ(results, 0, LEN(results) - 1) + "X";)");
  EXPECT_NE(forging, honest);
  std::ofstream{file} << forging;
  return "source = \"" + file + '"';
}

class ByzantineBackendTest : public ::testing::TestWithParam<std::string> {};

// Goal: the late replica has to fetch a state, and is then part of every quorum.
TEST_P(ByzantineBackendTest, ServesAfterALateStartALeadersDeathAndARestartOfAll) {
  ByzantineCluster cluster{"use = \"" + GetParam() + "\", INTERVAL = 8"};
  for (const char* node : {"r1", "r2", "r3", "g1"}) cluster.start(node);
  ASSERT_EQ(cluster.answer("SET early 1"), "OK\n");
  ASSERT_THAT(cluster.cli("-r 40 INCR counter"), ::testing::EndsWith("\n40\n"));
  // A restart empties the queues of the links, from which r4 could otherwise catch up.
  for (const char* node : {"r1", "r2", "r3", "g1"}) cluster.kill_hard(node);
  cluster.start_all();
  ASSERT_TRUE(eventually([&] { return cluster.metric("r4", "parley_transfer_installed_total"); }));
  ASSERT_TRUE(cluster.is_ready("r4"));

  std::string leader;
  ASSERT_TRUE(eventually([&] {
    for (const char* node : {"r1", "r2", "r3"}) {
      if (cluster.metric(node, "parley_is_leader") > 0) leader = node;
    }
    return !leader.empty();
  }));
  cluster.kill_hard(leader);
  EXPECT_EQ(cluster.answer("SET late 2"), "OK\n");
  EXPECT_EQ(cluster.answer("MGET early counter late"), "1\n40\n2\n");

  for (const std::string& node : ByzantineCluster::names) {
    if (node != leader) cluster.kill_hard(node);
  }
  cluster.start_all();
  EXPECT_EQ(cluster.answer("MGET early counter late"), "1\n40\n2\n");
  for (const std::string& node : ByzantineCluster::names) {
    EXPECT_TRUE(cluster.is_ready(node)) << node;
  }
}

TEST_P(ByzantineBackendTest, ServesTheWholeStoreAlthoughOneReplicaNeverStarts) {
  ByzantineCluster cluster{"use = \"" + GetParam() + '"'};
  for (const char* node : {"r1", "r2", "r3", "g1"}) cluster.start(node);
  ASSERT_TRUE(eventually([&] { return cluster.cli("HLEN hash") == "0\n"; }));
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(cluster.answer("PARLEY.CALL ID client 1 kv HINCRBY hash field 5"), "5\n");
  }
  EXPECT_THAT(cluster.answer("EVAL return 0"), StartsWith("ERR scripts are not supported"));

  const std::string value(2'000'000, 'v');
  std::ofstream{cluster.path("value")} << value;
  ASSERT_EQ(cluster.answer("-x SET large <" + cluster.path("value")), "OK\n");
  EXPECT_TRUE(cluster.answer("GET large") == value + '\n');
  EXPECT_GT(cluster.metric("g1", "parley_byzantine_download_begun_total"), 0);

  auto popped = std::async(std::launch::async, [&] { return cluster.cli("BLPOP other queue 50"); });
  EXPECT_TRUE(
      eventually([&] { return cluster.cli("INFO clients").contains("blocked_clients:1"); }));
  EXPECT_EQ(cluster.cli("SADD other member"), "1\n");
  EXPECT_EQ(cluster.cli("RPUSH queue job"), "1\n");
  EXPECT_EQ(popped.get(), "queue\njob\n");
}

INSTANTIATE_TEST_SUITE_P(Shipped, ByzantineBackendTest, ::testing::Values("pbft", "hotstuff"),
                         [](const auto& shown) { return shown.param; });

// Goal: neither change can leave replicas that abort, or that cannot replace their primary.
TEST(ByzantineStoreTest, ADirectoryIsRefusedUnderOtherConstantsOrWithoutItsSignatureMechanism) {
  ByzantineCluster cluster{pbft};
  cluster.start_all();
  ASSERT_EQ(cluster.answer("SET key 1"), "OK\n");
  for (const std::string& node : ByzantineCluster::names) cluster.kill_hard(node);
  const auto checked = [&](const std::string& backend, const std::string& mechanisms) {
    const std::string file = cluster.write_deployment("changed.toml", backend, mechanisms);
    EXPECT_EQ(run_parley("keys gen " + file).status, 0);
    return run_parley("config check --node r2 " + file);
  };
  const Finished constant = checked(pbft + ", INTERVAL = 32", R"("ed25519")");
  EXPECT_EQ(constant.status, 78);
  EXPECT_THAT(constant.output, HasSubstr("INTERVAL=32"));
  const Finished replaced = checked(pbft, R"("ecdsa_p256")");
  EXPECT_EQ(replaced.status, 78);
  EXPECT_THAT(replaced.output, HasSubstr(R"(mechanisms = ["ecdsa_p256", "ed25519"])"));

  const Finished kept = checked(pbft + ", PATIENCE = 700", R"("ecdsa_p256", "ed25519")");
  ASSERT_EQ(kept.status, 0) << kept.output;
  for (const char* node : {"r2", "r3", "r4", "g1"}) cluster.start(node, "changed.toml");
  EXPECT_EQ(cluster.answer("GET key"), "1\n");
}

TEST(ByzantineStoreTest, KeysAndMechanismsStayWhileStoredProofsNeedThem) {
  // An idle store decides two slots a second, and a checkpoint would replace the old proofs.
  const std::string backend = pbft + ", INTERVAL = 256, WINDOW = 512";
  ByzantineCluster cluster{backend};
  cluster.start_all();
  ASSERT_EQ(cluster.answer("SET key 1"), "OK\n");
  const auto reload = [&](const std::string& mechanisms) {
    const std::string file = cluster.write_deployment("kv.toml", backend, mechanisms);
    EXPECT_EQ(run_parley("keys gen " + file).status, 0);
    return run_parley("reload " + file + " --node r1");
  };
  ASSERT_EQ(reload(R"("ed25519", "ecdsa_p256")").status, 0);
  ASSERT_EQ(run_parley("reload " + cluster.file()).status, 0);
  ASSERT_EQ(reload(R"("ecdsa_p256", "ed25519")").status, 0);
  EXPECT_THAT(reload(R"("ecdsa_p256")").output, HasSubstr("proofs are signed with 'ed25519'"));
  ASSERT_EQ(reload(R"("ed25519", "ecdsa_p256")").status, 0);

  const std::string rotate = "keys rotate " + cluster.file();
  ASSERT_EQ(run_parley(rotate).status, 0);
  const Finished early = run_parley(rotate + " --step retire");
  EXPECT_EQ(early.status, 78);
  EXPECT_THAT(early.output, HasSubstr("stores proofs"));
  EXPECT_THAT(run_parley(rotate).output, HasSubstr("stores proofs"));
  ASSERT_THAT(cluster.cli("-r 280 INCR counter"), ::testing::EndsWith("\n280\n"));
  // A busy machine may have changed the view, whose proof only the next change replaces.
  if (run_parley(rotate + " --step retire").status == 0) return;
  for (const char* node : {"r1", "r2", "r3", "r4"}) {
    if (cluster.metric(node, "parley_is_leader") == 0) continue;
    cluster.kill_hard(node);
    ASSERT_EQ(cluster.answer("SET key 2"), "OK\n");
    cluster.start(node);
    break;
  }
  EXPECT_TRUE(eventually([&] { return run_parley(rotate + " --step retire").status == 0; }));
}

TEST(ByzantineStoreTest, APrimaryThatForgesResultsDeceivesNoClient) {
  ByzantineCluster cluster{pbft};
  cluster.write_deployment("forging.toml", write_forging_program(cluster));
  cluster.start("r1", "forging.toml");
  for (const char* node : {"r2", "r3", "g1"}) cluster.start(node);
  // Without r4 every quorum includes the faulty replica, so it answers every call.
  ASSERT_EQ(cluster.answer("SET greeting hello"), "OK\n");
  std::string expected;
  for (int i = 0; i < 50; ++i) expected += "hello\n";
  EXPECT_EQ(cluster.cli("-r 50 GET greeting"), expected);
  EXPECT_TRUE(eventually([&] { return cluster.metric("r1", "parley_decided_position") > 50; }));
}

// Goal: the previous test would notice a gateway that believed the forged results.
TEST(ByzantineStoreTest, TooManyForgingReplicasDoChangeTheAnswer) {
  ByzantineCluster cluster{pbft};
  cluster.write_deployment("forging.toml", write_forging_program(cluster));
  for (const char* node : {"r1", "r2"}) cluster.start(node, "forging.toml");
  for (const char* node : {"r3", "g1"}) cluster.start(node);
  // Only a write needs a session, which the forged results never open.
  // An attempt to open one may follow the read in its call, and then gets the forged byte.
  EXPECT_TRUE(eventually([&] { return cluster.answer("TYPE nothing") == "nonX\n"; }));
}

TEST(ByzantineStoreTest, WithoutAQuorumNoNodeIsReadyAndWritesAreNotApplied) {
  ByzantineCluster cluster{pbft};
  cluster.start_all();
  ASSERT_EQ(cluster.answer("SET key 1"), "OK\n");
  ASSERT_TRUE(cluster.is_ready("g1"));
  EXPECT_THAT(cluster.cli("INFO parley"), HasSubstr("parley_role:client"));
  EXPECT_THAT(cluster.cli("PARLEY.PULL"), StartsWith("ERR not supported by backend pbft"));
  cluster.kill_hard("r3");
  cluster.kill_hard("r4");
  for (const char* node : {"g1", "r1", "r2"}) {
    EXPECT_TRUE(eventually([&] { return !cluster.is_ready_now(node); })) << node;
  }
  ASSERT_TRUE(eventually([&] { return cluster.metric("g1", "parley_byzantine_abandoned_total"); }));
  EXPECT_THAT(cluster.cli("SET key 2"), StartsWith("CLUSTERDOWN"));
  const Finished status = run_parley("status --json " + cluster.path("kv.toml"), "2>/dev/null");
  EXPECT_EQ(nlohmann::json::parse(status.output).at("health"), "unavailable");
  cluster.start("r3");
  EXPECT_EQ(cluster.answer("GET key"), "1\n");
}

TEST(ByzantineStoreTest, WithoutAGatewayTheReplicasDoNotBlameTheirQuorum) {
  ByzantineCluster cluster{pbft};
  for (const char* node : {"r1", "r2", "r3", "r4"}) cluster.start(node);
  const std::string expected =
      "object kv: no progress: this replica has executed no recent call of a client\n";
  EXPECT_TRUE(eventually([&] { return cluster.readiness("r1") == expected; }))
      << cluster.readiness("r1");
  EXPECT_THAT(run_parley("status " + cluster.path("kv.toml")).output,
              HasSubstr("\nremedy for node_silent: Start "));
}

TEST(ByzantineStoreTest, AStateLargerThanAFrameIsExportedImportedFetchedAndRenewed) {
  ByzantineCluster cluster{pbft + ", INTERVAL = 8"};
  cluster.start_all();
  ASSERT_EQ(cluster.answer("SET small 1"), "OK\n");
  cluster.kill_hard("r2");
  std::ofstream{cluster.path("value")} << std::string(500'000, 'v');
  for (int i = 0; i < 36; ++i) {
    ASSERT_EQ(cluster.answer("-x SET large" + std::to_string(i) + " <" + cluster.path("value")),
              "OK\n");
  }
  const std::string words = cluster.path("kv.toml") + " kv " + cluster.path("kv.state");
  const Finished exported = run_parley("objects export " + words);
  ASSERT_EQ(exported.status, 0) << exported.output;
  EXPECT_GT(std::filesystem::file_size(cluster.path("kv.state")), std::size_t{16} << 20);
  EXPECT_EQ(cluster.answer("SET small 2"), "OK\n");
  const Finished imported = run_parley("objects import --replace " + words);
  ASSERT_EQ(imported.status, 0) << imported.output;
  cluster.start("r2");
  ASSERT_TRUE(eventually([&] { return cluster.metric("r2", "parley_transfer_installed_total"); }));

  // The gateway loses its directory too: its call ids must still grow.
  for (const char* node : {"r4", "g1"}) {
    cluster.kill_hard(node);
    std::filesystem::remove_all(cluster.path(std::string{"var/"} + node));
    cluster.start(node);
  }
  ASSERT_TRUE(eventually([&] { return cluster.log_of("r4").contains("revision 1 is applied"); }));
  cluster.kill_hard("r3");
  EXPECT_EQ(cluster.answer("GET small"), "1\n");
  EXPECT_EQ(cluster.answer("STRLEN large35"), "500000\n");
}

TEST(ByzantineStoreTest, NeitherAPrimaryNorAGatewayWithAClockInTheFutureExpiresKeys) {
  if (faketime_library().empty()) GTEST_SKIP() << "libfaketime is not installed";
  const std::vector<std::string> in_the_future = faketime_environment({"FAKETIME=+400d"});
  ByzantineCluster cluster{pbft};
  cluster.start("r1", "kv.toml", in_the_future);
  for (const char* node : {"r2", "r3", "r4", "g1"}) cluster.start(node);
  ASSERT_EQ(cluster.answer("SET key kept EX 86400"), "OK\n");
  EXPECT_EQ(cluster.answer("GET key"), "kept\n");

  cluster.kill_hard("g1");
  cluster.start("g1", "kv.toml", in_the_future);
  EXPECT_EQ(cluster.answer("GET key"), "kept\n");

  // Too few replicas agree on the time now, but only one has reached that of the gateway.
  for (const char* node : {"r4", "g1"}) cluster.kill_hard(node);
  cluster.start("g1", "kv.toml", in_the_future);
  EXPECT_EQ(cluster.answer("GET key"), "kept\n");

  // Every quorum now has a replica whose clock is behind.
  cluster.kill_hard("r3");
  cluster.start("r3", "kv.toml", faketime_environment({"FAKETIME=-1d"}));
  cluster.start("r4", "kv.toml", faketime_environment({"FAKETIME=-2d"}));
  ASSERT_TRUE(cluster.is_ready("r4"));
  EXPECT_EQ(cluster.answer("GET key"), "kept\n");
}

TEST(ByzantineStoreTest, ADirectoryOfAnotherProgramIsRefused) {
  ByzantineCluster cluster{pbft};
  cluster.start_all();
  ASSERT_EQ(cluster.answer("SET key 1"), "OK\n");
  cluster.kill_hard("r2");
  const std::string other = cluster.write_deployment("other.toml", write_forging_program(cluster));
  const Finished refused = run_parley("run " + other + " --node r2");
  EXPECT_EQ(refused.status, 78);
  EXPECT_THAT(refused.output, HasSubstr("the constants that wrote a log can read it"));
  // The plugin's own source is the same program.
  cluster.write_deployment("source.toml",
                           "source = \"" + source_root() + "/apps/examples/pbft/pbft.mommie\"");
  cluster.start("r2", "source.toml");
  EXPECT_TRUE(cluster.is_ready("r2"));
}

}  // namespace
}  // namespace parley::e2e::byzantine_test
