// SPDX-License-Identifier: Apache-2.0
//
// docs/runbooks/upgrade.md across a change of the cluster version.
#include <array>

#include "core/objects/cluster_settings.h"
#include "tests/e2e/runbooks/hosted_cluster.h"

namespace parley::e2e::upgrade_test {
namespace {

constexpr std::uint32_t old_version = cluster_version_supported;
constexpr std::uint32_t new_version = old_version + 1;
constexpr const char* old_release = "parley";
constexpr const char* new_release = "parley_next";
constexpr std::array members{"r1", "r2", "r3"};

class UpgradeTest : public testing::Test {
 protected:
  void SetUp() override { cluster.start_ready({"r1", "r2", "r3"}); }

  void restart(const std::string& node, const char* release) {
    cluster.stop(node);
    cluster.start(node, release);
    for (const char* each : members) ASSERT_TRUE(cluster.is_ready(each)) << each;
  }

  /// The value of the first series whose line begins with `prefix`; 0 if there is none.
  std::uint64_t metric(const std::string& node, const std::string& prefix) const {
    const std::string text = cluster.get(node, "/metrics").body;
    const std::size_t line = text.find('\n' + prefix);
    return line == std::string::npos ? 0 : std::stoull(text.substr(text.find(' ', line)));
  }

  /// The node's announcement is in the log once it has opened its session.
  bool has_announced(const std::string& node) const {
    return eventually([&] { return metric(node, "parley_engine_session_opened_total") > 0; });
  }

  /// A write through each member is applied after every announcement so far.
  void expect_version(std::uint32_t version, const std::vector<std::string>& writers) const {
    for (const std::string& node : writers) {
      EXPECT_TRUE(eventually([&] {
        return throw_bytes(cluster.resp(node), "SET k v\r\nQUIT\r\n") == "+OK\r\n+OK\r\n";
      }));
    }
    for (const char* node : members) {
      std::uint64_t found = 0;
      eventually([&] { return (found = metric(node, "parley_cluster_version")) >= version; });
      EXPECT_EQ(found, version) << node;
    }
  }

  HostedCluster cluster;
};

TEST_F(UpgradeTest, ALoadedClusterReachesTheNextVersionOnlyAfterItsLastNode) {
  Load load{cluster.folder(), cluster.addresses()};
  for (const char* node : members) {
    ASSERT_TRUE(load.goes_on());
    expect_version(old_version, {"r1", "r2", "r3"});
    restart(node, new_release);
    ASSERT_TRUE(has_announced(node));
  }
  expect_version(new_version, {"r1", "r2", "r3"});
  ASSERT_TRUE(load.goes_on());

  // The old release now refuses to run, and leaves the data usable.
  cluster.stop("r2");
  cluster.start("r2", old_release);
  EXPECT_EQ(cluster.status_of("r2"), 78);
  EXPECT_NE(cluster.log_of("r2").find("is at cluster version " + std::to_string(new_version)),
            std::string::npos);
  cluster.start("r2", new_release);
  ASSERT_TRUE(cluster.is_ready("r2"));
  cluster.stop("r1");
  EXPECT_TRUE(load.goes_on());
  cluster.start("r1", new_release);
  ASSERT_TRUE(cluster.is_ready("r1"));
  load.finish_and_judge();
  cluster.stop_all();
}

// No client writes through r1, so only the node itself can withdraw its announcement.
TEST_F(UpgradeTest, ANodeThatWasRolledBackHoldsTheVersionBackAgain) {
  for (const char* release : {new_release, old_release}) {
    restart("r1", release);
    ASSERT_TRUE(has_announced("r1")) << release;
  }
  for (const char* node : {"r2", "r3"}) {
    restart(node, new_release);
    ASSERT_TRUE(has_announced(node));
  }
  expect_version(old_version, {"r2", "r3"});
  restart("r1", new_release);
  expect_version(new_version, {});
  cluster.stop_all();
}

}  // namespace
}  // namespace parley::e2e::upgrade_test
