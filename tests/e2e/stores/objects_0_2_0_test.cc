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

void replace_in_file(const std::filesystem::path& file, const std::string& pattern,
                     const std::string& replacement) {
  const std::string before = text_of_file(file);
  const std::string after = std::regex_replace(before, std::regex{pattern}, replacement);
  EXPECT_NE(after, before) << pattern;
  std::ofstream{file} << after;
}

// Goal: each change moves every variable, pattern and transition of the replica to another
// position.
TEST(Objects020Test, ByzantineStoresOpenUnderProgramsThatSucceedTheirs) {
  for (const std::string backend : {"pbft", "hotstuff"}) {
    SCOPED_TRACE(backend);
    RecordedCluster cluster{backend, "objects_0_2_0"};
    for (const std::string example : {"pbft", "hotstuff"}) {
      std::filesystem::copy(source_root() + "/apps/examples/" + example, cluster.folder() / example,
                            std::filesystem::copy_options::recursive);
    }
    std::filesystem::path source = cluster.folder() / backend / (backend + ".mommie");
    int value = 203;
    for (const std::string name : {"second", "third"}) {
      const std::filesystem::path earlier = source;
      std::filesystem::copy(earlier, source.replace_filename(name + ".mommie"));
      replace_in_file(source, R"((PROGRAM \w+;)(\s*SUCCEEDS [^;]*;)?)",
                      "$1 SUCCEEDS \"" + earlier.filename().string() + "\";");
      std::string added = "$& VAR Nat " + name + " = 7;";
      added += " TRANSITION Keep" + name + " WHEN [ME, ME, NOONE] Checkpoint c";
      added += " @@{ " + name + " <- c.slot; @@}";
      replace_in_file(source, "INPUT restored\\(Nat slot\\);", added);
      replace_in_file(cluster.file(), "backend = .*",
                      "backend = { source = \"" + source.string() + "\" }");
      for (int run = 0; run < (name == "second" ? 1 : 2); ++run) {
        ASSERT_TRUE(cluster.start()) << text_of_file(cluster.folder() / "all.log");
        EXPECT_EQ(cluster.ask("g1", "GET n"), std::to_string(value));
        EXPECT_EQ(cluster.ask("g1", "SET n " + std::to_string(++value)), "OK");
        cluster.stop(SIGKILL);
      }
    }
    for (const auto& [pattern, replacement, error] :
         {std::tuple{"Nat second = 7", "Int second = 7", "variable 'second' to keep its type"},
          std::tuple{"RECORD Place", "RECORD Early { } $&", "record 'Place' unchanged"},
          std::tuple{"second.mommie", "third.mommie", "one that succeeds no other"}}) {
      replace_in_file(source, pattern, replacement);
      const Finished refused = run_parley("config check " + cluster.file());
      EXPECT_EQ(refused.status, 78);
      EXPECT_NE(refused.output.find(error), std::string::npos) << refused.output;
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
