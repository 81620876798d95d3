// SPDX-License-Identifier: Apache-2.0
//
// One change for the sanitizers' builds. tests/compatibility/changes.py has the other scenarios.
#include "tests/e2e/reload/loaded_cluster.h"

namespace parley::e2e {

using ApplyTest = LoadedCluster;

TEST_F(ApplyTest, NoRequestFailsWhileTheBackendChanges) {
  IncrementLoad load{resp_};
  ASSERT_TRUE(load.progresses());
  edit("\"multi_paxos\"", "\"chain\"");
  const Finished done = run_parley("apply " + file());
  ASSERT_EQ(done.status, 0) << done.output;
  EXPECT_THAT(done.output, HasSubstr("done: hand over kv (backend multi_paxos -> chain)"));
  ASSERT_TRUE(load.progresses());
  expect_nothing_lost(load);
}

}  // namespace parley::e2e
