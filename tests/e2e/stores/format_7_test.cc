// SPDX-License-Identifier: Apache-2.0
//
// Data directories with waits and deferred commands (tests/fixtures/format_7) open with the same
// values.
#include "tests/e2e/stores/recorded_cluster.h"

namespace parley::e2e::format_7_test {
namespace {

TEST(Format7Test, RecordedWaitsAndDeferredCommandsOpen) {
  RecordedCluster cluster{"kv_waits", 7};
  ASSERT_TRUE(cluster.start());
  cluster.expect_keys("r1");
  cluster.expect_keys("r2");
}

}  // namespace
}  // namespace parley::e2e::format_7_test
