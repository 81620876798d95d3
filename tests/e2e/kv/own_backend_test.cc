// SPDX-License-Identifier: Apache-2.0
//
// The key-value store on a crash-tolerant backend that is interpreted from its source.
#include <gmock/gmock.h>

#include <regex>

#include "tests/e2e/kv/kv_cluster.h"

namespace parley::e2e::own_backend_test {
namespace {

class OwnBackendTest : public KvCluster {
 protected:
  static constexpr const char* of_0_1_0 = "/tests/fixtures/release_0_1_0/multi_paxos.mommie";
  static constexpr const char* of_0_2_0 = "/apps/examples/multi_paxos/0.2.0/multi_paxos.mommie";
  static constexpr const char* present = "/apps/examples/multi_paxos/multi_paxos.mommie";

  void SetUp() override {
    std::filesystem::create_directory(directory_ / "0.2.0");
    std::filesystem::copy(source_root() + of_0_2_0, directory_ / "0.2.0");
    std::ifstream in{file()};
    const std::string text{std::istreambuf_iterator<char>{in}, {}};
    std::ofstream{file()} << std::regex_replace(text, std::regex{"\"multi_paxos\""},
                                                "{ source = \"own_paxos.mommie\" }");
  }
  void start_cluster() { KvCluster::SetUp(); }
  void use_source(const char* source) {
    std::filesystem::copy_file(source_root() + source, directory_ / "own_paxos.mommie",
                               std::filesystem::copy_options::overwrite_existing);
  }
};

TEST_F(OwnBackendTest, TheSourceOf010KeepsRunningIfTheNewSourceCannotReadItsLog) {
  use_source(of_0_1_0);
  ASSERT_NO_FATAL_FAILURE(start_cluster());
  ASSERT_TRUE(eventually([&] { return cli("r1", "SET key kept").output == "OK\n"; }));
  for (const std::string& node : names) kill_hard(node);

  use_source(present);
  for (const std::string& node : names) start(node);
  EXPECT_TRUE(eventually([&] { return cli("r2", "GET key").output == "kept\n"; }));
  EXPECT_THAT(run_shell("cat " + (directory_ / "r2.log").string()).output,
              ::testing::HasSubstr("starting with the nodes and instances of the last start"));
}

TEST_F(OwnBackendTest, TheSourceOf020IsReplacedNodeByNode) {
  use_source(of_0_2_0);
  ASSERT_NO_FATAL_FAILURE(start_cluster());
  use_source(present);
  for (const std::string& node : names) {
    ASSERT_TRUE(eventually([&] { return cli(node, "SET " + node + " kept").output == "OK\n"; }));
    kill_hard(node);
    start(node);
  }
  for (const std::string& node : names)
    EXPECT_TRUE(eventually([&] { return cli(node, "EXISTS r1 r2 r3").output == "3\n"; }));
}

TEST_F(OwnBackendTest, AReplicaThatMissedDiscardedSlotsFetchesTheState) {
  use_source(present);
  ASSERT_NO_FATAL_FAILURE(start_cluster());
  kill_hard("r3");
  // A restart empties the queues of the links, from which r3 could otherwise catch up.
  const auto restart_others = [&] {
    for (const char* node : {"r1", "r2"}) kill_hard(node);
    for (const char* node : {"r1", "r2"}) start(node);
    return serves("r1");
  };
  ASSERT_TRUE(restart_others());
  ASSERT_THAT(cli("r1", "-r 300 INCR counter").output, ::testing::EndsWith("\n300\n"));
  ASSERT_TRUE(restart_others());
  start("r3");
  EXPECT_TRUE(eventually([&] {
    return http(metrics_.at("r3"), "GET", "/metrics")
        .body.contains("\nparley_transfer_installed_total");
  }));
  EXPECT_TRUE(eventually([&] { return cli("r3", "GET counter").output == "300\n"; }));
}

}  // namespace
}  // namespace parley::e2e::own_backend_test
