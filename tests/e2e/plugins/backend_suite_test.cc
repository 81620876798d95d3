// SPDX-License-Identifier: Apache-2.0
//
// The cluster scenarios of `parley plugins validate` tell a correct backend from a faulty one.
#include <gtest/gtest.h>

#include "tests/e2e/process.h"
#include "tests/support/directories.h"

namespace parley::e2e::backend_suite_test {
namespace {

struct Invocation {
  std::string arguments;
  int status;
  std::string output;
};

void expect_results(const std::string& options, const std::vector<Invocation>& invocations) {
  for (const auto& [arguments, status, output] : invocations) {
    const std::string command = "plugins validate " + arguments;
    const Finished run = run_parley(command + options);
    EXPECT_EQ(run.status, status) << command << options << '\n' << run.output;
    EXPECT_NE(run.output.find(output), std::string::npos) << command << options << '\n'
                                                          << run.output;
  }
}

std::string built_backend(const std::string& name) {
  return build_root() + "/plugins/backend/" + name + ".so";
}

std::string paxos_mutant(const std::string& name) {
  return build_root() + "/tests/mutations/" + name + "/multi_paxos.so";
}

TEST(BackendSuiteTest, BothDriversCatchABackendThatLosesWrites) {
  for (const char* options : {" --cluster simulated", " --cluster processes"}) {
    expect_results(
        options, {{built_backend("multi_paxos") + " --scenario kill_all", 0, "kill_all: works"},
                  {paxos_mutant("ForgetsEntries") + " --scenario kill_all", 1, "kill_all: wrong"}});
  }
}

TEST(BackendSuiteTest, EachVerdictIsReported) {
  expect_results(
      " --cluster simulated",
      {{built_backend("chain") + " --scenario remove_member --set members_min=1", 1,
        "only one disk"},
       {built_backend("vertical_paxos") + R"( --scenario readyz_outage --set 'write_quorum="one"')",
        1, "readyz_outage: wrong"},
       {paxos_mutant("RecoveryVotesAtOnce") + " --scenario wiped_disk", 1, "wiped_disk: fails"},
       {paxos_mutant("ForgetsEntries") + " --scenario redundancy", 1, "redundancy: fails"},
       {built_backend("caspaxos") + " --scenario several_keys", 0, "several_keys: refused"},
       {built_backend("caspaxos") + " --scenario strings", 0, "several_keys: not run # SKIP"}});
}

TEST(BackendSuiteTest, WhatCannotRunIsExplained) {
  expect_results(
      " --cluster simulated --scenario strings",
      {{built_backend("single_paxos"), 1, "not ok 2 - the file can be deployed"},
       {built_backend("multi_paxos") + " --set no_such_key=1", 1, "no_such_key"},
       {built_backend("multi_paxos") + " --scenario no_such_name", 2, "no_such_name"},
       {build_root() + "/plugins/store/memory.so", 1, "expected a plugin of the kind backend"},
       {source_root() + "/tests/sim/numbers.mommie", 1, "missing key 'leader'"}});
}

}  // namespace
}  // namespace parley::e2e::backend_suite_test
