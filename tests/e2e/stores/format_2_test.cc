// SPDX-License-Identifier: Apache-2.0
//
// Data directories of format version 2 (tests/fixtures/format_2) open with the same values.
#include "tests/e2e/stores/recorded_cluster.h"

namespace parley::e2e::format_2_test {
namespace {

class Format2Test : public testing::TestWithParam<std::string> {};

TEST_P(Format2Test, EveryKeyHasItsValueDeadlineAndVersion) {
  RecordedCluster cluster{GetParam(), 2};
  ASSERT_TRUE(cluster.start());
  cluster.expect_keys("r1");
  cluster.stop(SIGTERM);
}

INSTANTIATE_TEST_SUITE_P(Kv, Format2Test,
                         testing::Values("kv_multi_paxos_journal_log",
                                         "kv_multi_paxos_rocksdb_snapshot",
                                         "kv_caspaxos_journal_snapshot", "kv_chain_rocksdb_log"),
                         [](const auto& shown) { return shown.param; });

}  // namespace
}  // namespace parley::e2e::format_2_test
