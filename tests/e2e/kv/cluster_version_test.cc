// SPDX-License-Identifier: Apache-2.0
//
// The cluster version on real processes: how it rises, large values, and reads at followers.
#include "tests/e2e/kv/kv_cluster.h"

namespace parley::e2e {
namespace {

class Version4Test : public KvCluster {
 protected:
  /// 0 if the node does not export it.
  double labelled_metric(const std::string& node, const std::string& name) const {
    const std::string all = http(metrics_.at(node), "GET", "/metrics").body;
    const std::size_t line = all.find('\n' + name + '{');
    return line == std::string::npos ? 0 : std::stod(all.substr(all.find("} ", line) + 2, 32));
  }
  bool reaches_version_4(const std::string& node) const {
    return eventually([&] { return labelled_metric(node, "parley_cluster_version") == 8; });
  }
};

TEST_F(Version4Test, LargeValuesPassThroughEveryNodeAndFollowersAnswerReads) {
  for (const std::string& node : names) ASSERT_TRUE(reaches_version_4(node));
  const std::string path = (directory_ / "value").string();
  std::string value;
  for (std::size_t i = 0; value.size() < 3'000'000; ++i) value += std::to_string(i);
  std::ofstream{path} << value;
  double follower_reads = 0;
  double split_results = 0;
  for (const std::string& node : names) {
    EXPECT_EQ(cli(node, "-x APPEND k < " + path).output, std::to_string(value.size()) + '\n');
    for (const std::string& other : names) EXPECT_TRUE(cli(other, "GET k").output == value + '\n');
    EXPECT_TRUE(cli(node, "GETDEL k").output == value + '\n');
  }
  for (const std::string& node : names) {
    follower_reads += labelled_metric(node, "parley_multi_paxos_follower_read_total");
    split_results += labelled_metric(node, "parley_engine_result_split_total");
  }
  EXPECT_GT(follower_reads, 0);
  EXPECT_GT(split_results, 0);
}

class NewClusterTest : public Version4Test {
 protected:
  void SetUp() override { ASSERT_EQ(run_parley("keys gen " + file()).status, 0); }
};

TEST_F(NewClusterTest, TheVersionDoesNotWaitForAMemberThatNeverStarted) {
  start("r1");
  start("r2");
  EXPECT_TRUE(reaches_version_4("r1"));
  EXPECT_TRUE(reaches_version_4("r2"));
  EXPECT_EQ(cli("r2", "SET k v").output, "OK\n");
  start("r3");
  EXPECT_TRUE(reaches_version_4("r3"));
  EXPECT_TRUE(eventually([&] { return cli("r3", "GET k").output == "v\n"; }));
}

}  // namespace
}  // namespace parley::e2e
