// SPDX-License-Identifier: Apache-2.0
//
// The traces of tests/fixtures/traces_0_2_0 replay without a difference.
#include "tests/e2e/stores/recorded_cluster.h"

namespace parley::e2e::traces_0_2_0_test {
namespace {

TEST(Traces020Test, EveryStepReplaysAsRecorded) {
  for (const std::string name :
       {"simulated_caspaxos", "simulated_chain", "served_caspaxos", "served_chain"}) {
    const RecordedCluster cluster{name, "traces_0_2_0"};
    std::string command = "replay " + cluster.file();
    for (const auto& trace : std::filesystem::directory_iterator{cluster.folder() / "traces"}) {
      command += ' ' + trace.path().string();
    }
    if (name.starts_with("simulated")) command += " --simulated";
    const Finished replayed = run_parley(command);
    EXPECT_EQ(replayed.status, 0) << name << ": " << replayed.output;
  }
}

}  // namespace
}  // namespace parley::e2e::traces_0_2_0_test
