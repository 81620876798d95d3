// SPDX-License-Identifier: Apache-2.0
//
// The data directories of tests/fixtures/format_6 and later open with the same values and metrics.
#include "core/objects/cluster_settings.h"
#include "tests/e2e/stores/recorded_cluster.h"

namespace parley::e2e::later_formats_test {
namespace {

struct Recording {
  int format;
  std::string name;
  std::vector<std::string> nodes;  ///< Those that the test asks.
  bool has_metrics = false;
};

void expect_recorded_metrics(const RecordedCluster& cluster, const std::string& node) {
  std::ifstream recorded{cluster.folder() / "metrics.txt"};
  ASSERT_TRUE(recorded.is_open());
  for (std::string line; std::getline(recorded, line);) {
    // All members now run this release, so the version rises.
    if (line.starts_with("parley_cluster_version{object=\"kv\"}"))
      line = line.substr(0, line.rfind(' ') + 1) + std::to_string(cluster_version_supported);
    EXPECT_TRUE(eventually([&] {
      return http(cluster.metrics().at(node), "GET", "/metrics").body.contains(line);
    })) << line;
  }
}

class LaterFormatsTest : public ::testing::TestWithParam<Recording> {};

TEST_P(LaterFormatsTest, TheRecordedDirectoriesOpenWhole) {
  RecordedCluster cluster{GetParam().name, GetParam().format};
  ASSERT_TRUE(cluster.start());
  for (const std::string& node : GetParam().nodes) {
    cluster.expect_keys(node);
    if (GetParam().has_metrics) expect_recorded_metrics(cluster, node);
  }
}

INSTANTIATE_TEST_SUITE_P(Fixtures, LaterFormatsTest,
                         ::testing::Values(Recording{6, "kv_collections", {"r1", "r2"}},
                                           Recording{7, "kv_waits", {"r1", "r2"}},
                                           Recording{8, "kv_frozen", {"r2"}, true},
                                           Recording{9, "kv_caspaxos", {"r2", "r4"}, true},
                                           Recording{9, "kv_chain", {"r1", "r4"}, true},
                                           Recording{9, "kv_program", {"r1", "r2"}, true},
                                           Recording{9, "kv_pbft", {"g1"}, true},
                                           Recording{10, "kv_data", {"r2"}}),
                         [](const auto& shown) { return shown.param.name; });

}  // namespace
}  // namespace parley::e2e::later_formats_test
