// SPDX-License-Identifier: Apache-2.0
//
// `parley objects tree` of runs in which members were taken for dead, or crashed: each backend
// is judged by its own rule of who elects and commits.
#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>

#include "tests/e2e/process.h"
#include "tests/support/directories.h"

namespace parley::e2e {
namespace {

namespace fs = std::filesystem;

class TreeTest : public testing::TestWithParam<const char*> {
 protected:
  TreeTest() {
    std::string made = (fs::temp_directory_path() / "parley_tree.XXXXXX").string();
    if (::mkdtemp(made.data()) != nullptr) folder_ = made;
  }
  ~TreeTest() override { fs::remove_all(folder_); }

  /// What the tree says of a run with these faults.
  Finished tree_of(const std::string& seed, const std::string& faults) const {
    const std::string deployment =
        std::string{source_root() + "/tests/sim/kv_"} + GetParam() + ".toml";
    const std::string directory = " --directory " + build_root() + "/plugins ";
    const std::string trace = folder_ / seed;
    const Finished run =
        run_parley("simulate " + deployment + directory + "--seed " + seed +
                   " --ticks 5000 --clients 10 --faults " + faults + " --trace " + trace);
    EXPECT_EQ(run.status, 0) << run.output;
    return run_parley("objects tree " + deployment + " kv" + directory + "--simulated " + trace +
                      ".r*");
  }

  fs::path folder_;
};

TEST_P(TreeTest, ASoundRunIsSoundByTheBackendsOwnRule) {
  int takeovers = 0;
  for (int seed = 3; seed < 20 && takeovers < 2; ++seed) {
    const Finished tree = tree_of(std::to_string(seed), "pause,partition");
    EXPECT_EQ(tree.status, 0) << seed << ": " << tree.output;
    const std::string term = "─ time ";
    if (tree.output.find(term) != tree.output.rfind(term)) ++takeovers;
  }
  EXPECT_EQ(takeovers, 2);
}

/// Nobody heard of a record that a crash took back, so it is none of the tree.
TEST_P(TreeTest, WhatACrashTookBackNeverHappened) {
  for (const char* seed : {"3", "4"}) {
    const Finished tree = tree_of(seed, "crash_restart,slow_disk");
    EXPECT_EQ(tree.status, 0) << seed << ": " << tree.output;
  }
}

INSTANTIATE_TEST_SUITE_P(Backends, TreeTest,
                         testing::Values("multi_paxos", "chain", "primary_backup",
                                         "vertical_paxos"),
                         [](const auto& shown) { return std::string{shown.param}; });

}  // namespace
}  // namespace parley::e2e
