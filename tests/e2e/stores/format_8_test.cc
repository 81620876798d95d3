// SPDX-License-Identifier: Apache-2.0
//
// Data directories with history ids and a frozen object (tests/fixtures/format_8) open with the
// same values and ids.
#include "tests/e2e/stores/recorded_cluster.h"

namespace parley::e2e::format_8_test {
namespace {

TEST(Format8Test, RecordedHistoriesAndAFrozenObjectOpen) {
  RecordedCluster cluster{"kv_frozen", 8};
  ASSERT_TRUE(cluster.start());
  cluster.expect_keys("r2");
  const std::string metrics = http(cluster.metrics().at("r2"), "GET", "/metrics").body;
  std::ifstream recorded{cluster.folder() / "metrics.txt"};
  ASSERT_TRUE(recorded.is_open());
  for (std::string line; std::getline(recorded, line);) {
    EXPECT_NE(metrics.find(line), std::string::npos) << line;
  }
}

}  // namespace
}  // namespace parley::e2e::format_8_test
