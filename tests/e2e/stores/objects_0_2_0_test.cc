// SPDX-License-Identifier: Apache-2.0
//
// The data directories of tests/fixtures/objects_0_2_0 open whole and accept more writes.
#include <parley/node.h>

#include "tests/e2e/stores/recorded_cluster.h"
#include "tests/fixtures/objects_0_2_0/tally.h"

namespace parley::e2e::objects_0_2_0_test {
namespace {

TEST(Objects020Test, ByzantineStoresOpenAndKeepWriting) {
  for (const char* backend : {"pbft", "hotstuff"}) {
    SCOPED_TRACE(backend);
    RecordedCluster cluster{backend, "objects_0_2_0"};
    for (const int value : {203, 204}) {
      ASSERT_TRUE(cluster.start());
      EXPECT_EQ(cluster.ask("g1", "GET n"), std::to_string(value));
      EXPECT_EQ(cluster.ask("g1", "SET n " + std::to_string(value + 1)), "OK");
      cluster.stop(SIGKILL);
    }
  }
}

TEST(Objects020Test, AdoAndCObjectsOpenAndKeepWriting) {
  struct Row {
    std::string archive, method;
    int recorded, step;
  };
  for (const Row& row : {Row{"ado", "it take 1", 797, -1}, Row{"c_plugin", "it add 1", 203, 1}}) {
    SCOPED_TRACE(row.archive);
    RecordedCluster cluster{row.archive, "objects_0_2_0"};
    if (row.archive == "c_plugin") {
      const Finished built = run_shell("cd " + cluster.folder().string() +
                                       " && cc -shared -fPIC -o hits.so hits/hits.c");
      ASSERT_EQ(built.status, 0) << built.output;
    }
    for (const int run : {1, 2}) {
      ASSERT_TRUE(cluster.start());
      const std::string call = "PARLEY.CALL ID test " + std::to_string(run) + ' ' + row.method;
      EXPECT_EQ(cluster.ask("r2", call), std::to_string(row.recorded + (run * row.step)));
      cluster.stop(SIGKILL);
    }
  }
}

TEST(Objects020Test, AnApplicationsClassOpensAndKeepsWriting) {
  RecordedCluster cluster{"application", "objects_0_2_0"};
  for (const std::string sum : {"204", "205"}) {
    node::Node nodes{{.file = cluster.file(), .objects = {{"it", recorded::Tally{}}}}};
    ASSERT_EQ(nodes.wait_until_ready(std::chrono::minutes{2}).error, "");
    EXPECT_EQ(cluster.ask("r2", "PARLEY.CALL ID test " + sum + " it add 1"), sum);
  }
}

}  // namespace
}  // namespace parley::e2e::objects_0_2_0_test
