// SPDX-License-Identifier: Apache-2.0
//
// The memory quota, the agreed clock and the cluster version, on real processes.
#include "tests/e2e/kv/kv_cluster.h"
#include "tests/support/faketime.h"

namespace parley::e2e {
namespace {

class SmallQuotaTest : public KvCluster {
 protected:
  SmallQuotaTest() : KvCluster("memory_quota = \"1MiB\"\n") {}

  bool exports(const std::string& node, const std::string& line) const {
    return http(metrics_.at(node), "GET", "/metrics").body.contains(line + '\n');
  }
  void start_with_clock(const std::string& node, const std::string& offset) {
    const std::vector<std::string> environment = faketime_environment({"FAKETIME=" + offset});
    nodes_.insert_or_assign(
        node, Process{{"run", file(), "--node", node}, directory_ / (node + ".log"), environment});
  }
};

TEST_F(SmallQuotaTest, EveryNodeRefusesTheSameWritesAlsoAfterARestart) {
  EXPECT_EQ(cli("r1", "SETRANGE a 499999 x").output, "500000\n");
  EXPECT_EQ(cli("r2", "COPY a b").output, "1\n");
  for (const std::string& node : names) kill_hard(node);
  for (const std::string& node : names) start(node);
  for (const std::string& node : names) {
    ASSERT_TRUE(serves(node));
    EXPECT_TRUE(cli(node, "COPY a c").output.starts_with("OOM ")) << node;
    EXPECT_TRUE(exports(node, "parley_kv_oom_total 1"));
    EXPECT_TRUE(
        eventually([&] { return exports(node, "parley_cluster_version{object=\"kv\"} 8"); }));
    EXPECT_TRUE(exports(node, "parley_kv_memory_quota_bytes{object=\"kv\"} 1048576"));
    EXPECT_TRUE(eventually(
        [&] { return exports(node, "parley_kv_memory_used_bytes{object=\"kv\"} 1000194"); }));
  }
  const std::string info = cli("r1", "INFO").output;
  for (const char* line : {"used_memory:1000194\r", "maxmemory:1048576\r", "cluster_version:8\r"}) {
    EXPECT_NE(info.find(line), std::string::npos) << line;
  }
  EXPECT_EQ(cli("r3", "DEL b").output, "1\n");
  EXPECT_EQ(cli("r3", "COPY a c").output, "1\n");
}

TEST_F(SmallQuotaTest, ARequestFarBeyondTheQuotaIsNotUploaded) {
  ASSERT_TRUE(eventually([&] { return exports("r1", "parley_cluster_version{object=\"kv\"} 8"); }));
  const std::string set = "head -c 17000000 /dev/zero | redis-cli -p " + port("r1") + " -x SET k";
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, "OOM a request of", run_shell(set).output);
  EXPECT_EQ(cli("r1", "SET k v").output, "OK\n");
}

TEST_F(SmallQuotaTest, WrongClocksNeitherExpireKeysNorKeepThem) {
  if (faketime_library().empty()) GTEST_SKIP() << "libfaketime is not installed";
  const auto expect_right_expiry = [&](const std::string& node) {
    ASSERT_TRUE(serves(node));
    EXPECT_EQ(cli(node, "SET lock me PX 300").output, "OK\n");
    EXPECT_TRUE(eventually([&] { return cli(node, "EXISTS lock").output == "0\n"; }));
    EXPECT_NEAR(std::stod(cli(node, "TTL session").output), 36'000, 600);
  };
  EXPECT_EQ(cli("r1", "SET session v EX 36000").output, "OK\n");
  kill_hard("r2");
  start_with_clock("r2", "+1d");
  expect_right_expiry("r2");
  EXPECT_TRUE(exports("r2", "parley_clock_agreed{object=\"kv\"} 0"));
  EXPECT_TRUE(eventually([&] { return exports("r1", "parley_clock_agreed{object=\"kv\"} 1"); }));
  // No majority agrees, and no running node remembers an agreement.
  for (const std::string& node : names) kill_hard(node);
  start_with_clock("r2", "+1d");
  start_with_clock("r3", "-1d");
  expect_right_expiry("r3");
  EXPECT_NE(nodes_.at("r3").output().find("advances by monotonic time"), std::string::npos);
}

}  // namespace
}  // namespace parley::e2e
