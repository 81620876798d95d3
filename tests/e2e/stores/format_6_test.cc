// SPDX-License-Identifier: Apache-2.0
//
// Data directories with collections and scripts (tests/fixtures/format_6) open with the same
// values.
#include "tests/e2e/stores/recorded_cluster.h"

namespace parley::e2e::format_6_test {
namespace {

TEST(Format6Test, RecordedCollectionsAndScriptsOpen) {
  RecordedCluster cluster{"kv_collections", 6};
  ASSERT_TRUE(cluster.start());
  cluster.expect_keys("r1");
  cluster.expect_keys("r2");
}

}  // namespace
}  // namespace parley::e2e::format_6_test
