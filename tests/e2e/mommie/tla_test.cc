// SPDX-License-Identifier: Apache-2.0
//
// Exported specifications as others read them: the grammar from npm, SANY, and TLC. The
// comparison of TLC's results with those of `parley check` is in tests/tlc.
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "tests/e2e/tlc.h"
#include "tests/support/directories.h"
#include "tests/support/release_folder.h"

namespace parley::e2e {
namespace {

namespace fs = std::filesystem;

std::vector<fs::path> programs(const char* extension = ".mommie") {
  std::vector<fs::path> list;
  for (const char* folder :
       {"apps/examples", "tests/golden/tla", "tests/tlc/programs", "tests/fixtures/properties"}) {
    for (const auto& entry : fs::recursive_directory_iterator{fs::path{source_root()} / folder}) {
      if (entry.path().filename() == "client.mommie") continue;  // It is only for importing.
      if (is_release_folder(entry.path().parent_path())) continue;
      if (entry.path().extension() == extension) list.push_back(entry.path());
    }
  }
  std::sort(list.begin(), list.end());
  return list;
}

class TlaTest : public ::testing::Test {
 protected:
  ~TlaTest() override { fs::remove_all(folder_); }

  /// The folder with the program's specification.
  fs::path exported(const fs::path& program) const {
    const fs::path folder = folder_ / program.relative_path();
    const Finished run = run_parley("tla " + program.string() + " -o " + folder.string());
    EXPECT_EQ(run.status, 0) << run.output;
    return folder;
  }

 private:
  fs::path folder_ = fs::temp_directory_path() / ("parley_tla_" + std::to_string(getpid()));
};

TEST_F(TlaTest, EveryModuleParses) {
  const std::string modules = build_root() + "/node_tla/node_modules";
  if (!has_program("node") || !fs::exists(modules)) {
    GTEST_SKIP() << "SKIPPED: the grammar is not here; npm install --omit=peer --prefix "
                 << build_root() << "/node_tla @tlaplus/tree-sitter-tlaplus web-tree-sitter";
  }
  std::string files;
  for (const fs::path& program : programs()) files += " " + exported(program).string() + "/*.tla";
  for (const fs::path& program : programs(".pf")) {
    files += " " + exported(program).string() + "/*.tla";
  }
  const std::string parser = source_root() + "/tests/e2e/mommie/parse_tla.cjs";
  // Optimizing the WebAssembly of the grammar would take half a minute.
  const Finished run = run_shell("NODE_PATH=" + modules + " node --liftoff-only " + parser + files,
                                 std::chrono::minutes{5});
  EXPECT_EQ(run.status, 0);
  EXPECT_EQ(run.output, "");
}

// Goal: the statements of a Byzantine member bind thousands of names in one expression.
TEST_F(TlaTest, RepeatedNamesStayShort) {
  const fs::path folder = exported(fs::path{source_root()} / "apps/examples/pbft/pbft.mommie");
  std::ifstream in{folder / "Pbft.tla"};
  std::size_t longest = 0;
  for (std::string word; in >> word;) longest = std::max(longest, word.size());
  EXPECT_GT(longest, 0U);
  EXPECT_LE(longest, 100U);
}

/// What TLC says of random lives of an exported hierarchy, in which `promise` is to hold.
std::string lives(const fs::path& folder, const std::string& instance, const std::string& promise,
                  int count) {
  std::ofstream{folder / "Safe.tla"} << "---- MODULE Safe ----\nEXTENDS " << instance
                                     << "\nSafe ==\n  " << promise << "\n====\n";
  std::ifstream in{folder / (instance + ".cfg")};
  std::ofstream{folder / "Safe.cfg"} << in.rdbuf() << "INVARIANT Safe\n";
  return tlc(folder, "Safe", "Safe.cfg",
             "-simulate num=" + std::to_string(count) + " -depth 50 -seed 1");
}

/// No two components that are there decide differently.
std::string decisions_of(const fs::path& folder) {
  return lives(
      folder, "TwoPhaseCommit_group",
      "\\A a, b \\in up, m \\in Numbers :\n"
      "    ~(<<\"Commit\", m>> \\in has[a].happened /\\ <<\"Abort\", m>> \\in has[b].happened)",
      1'500);
}

struct Promise {
  const char* program;
  const char* instance;
  const char* invariant;
};

TEST_F(TlaTest, TlcFindsNoPromiseOfAProtocolBroken) {
  if (!has_tlc()) GTEST_SKIP() << no_tlc;
  for (const Promise& one : {
           Promise{"coordinated_phases", "CoordinatedPhases_hierarchy",
                   "\\A a, b \\in full \\cap Components, k \\in Numbers :\n"
                   "    <<\"Phase\", k + 1>> \\in has[a].happened => has[b].Last >= k"},
           Promise{"cleanup", "Cleanup_hierarchy",
                   "\\A a \\in Components, b \\in full \\cap Components, m \\in Numbers :\n"
                   "    <<\"Cleanup\", m>> \\in has[a].happened => m \\in has[b].Stable"},
           // Who is asked to pass a message on has it.
           Promise{"forwarding", "Forwarding_hierarchy",
                   "\\A a \\in Components, m \\in Numbers, x \\in Entities :\n"
                   "    <<\"Forward\", m, x>> \\in has[a].happened => m \\in has[a].Stable"},
           Promise{"agreement", "Agreement_hierarchy",
                   "\\A a, b \\in Components, v, w \\in Numbers :\n"
                   "    <<\"Decide\", v>> \\in has[a].happened /\\ <<\"Decide\", w>> \\in "
                   "has[b].happened => v = w"},
       }) {
    const fs::path source = fs::path{source_root()} / "apps/examples" / one.program /
                            (std::string{one.program} + ".pf");
    const std::string found = lives(exported(source), one.instance, one.invariant, 300);
    EXPECT_EQ(found.find("Error"), std::string::npos) << found;
    EXPECT_NE(found.find("300 traces generated"), std::string::npos) << found;
  }
}

TEST_F(TlaTest, TlcFindsWhatACrashDoesToThePapersCommitment) {
  if (!has_tlc()) GTEST_SKIP() << no_tlc;
  std::ifstream in{source_root() + "/tests/golden/properties/figure_7.pf"};
  std::string text{std::istreambuf_iterator<char>{in}, {}};
  text.erase(text.find("Received") + 7, 1);  // The callback is called Receive.
  const fs::path file =
      fs::temp_directory_path() / ("figure_7_" + std::to_string(getpid()) + ".pf");
  std::ofstream{file} << text;
  const fs::path printed = exported(file);
  fs::remove(file);
  const std::string found = decisions_of(printed);
  EXPECT_NE(found.find("Invariant Safe is violated"), std::string::npos) << found;
  const std::string hardened = decisions_of(exported(
      source_root() + "/apps/examples/two_phase_commit_tokens/two_phase_commit_tokens.pf"));
  EXPECT_EQ(hardened.find("Error"), std::string::npos) << hardened;
  EXPECT_NE(hardened.find("1500 traces generated"), std::string::npos) << hardened;
}

TEST_F(TlaTest, TlcTakesTheStepsOfACounterexample) {
  if (!has_tlc()) GTEST_SKIP() << no_tlc;
  // A majority that is none.
  std::ifstream in{source_root() + "/apps/examples/paxos/paxos.mommie"};
  std::string text{std::istreambuf_iterator<char>{in}, {}};
  const std::string majority = "CARD(A) DIV 2 + 1";
  text.replace(text.find(majority), majority.size(), "CARD(A) DIV 2");
  const std::string folder = exported(source_root() + "/apps/examples/paxos/paxos.mommie").string();
  std::ofstream{folder + "/wrong.mommie"} << text;
  const std::string check = "check " + folder + "/wrong.mommie --test two_proposers --emit-test ";
  EXPECT_EQ(run_parley(check + folder + "/way.steps").status, 1);
  const Finished written =
      run_parley("tla " + folder + "/wrong.mommie --way " + folder + "/way.steps -o " + folder);
  EXPECT_EQ(written.status, 0) << written.output;
  const std::string found = tlc(folder, "Paxos_two_proposers_way", "Paxos_two_proposers_way.cfg");
  EXPECT_NE(found.find("Invariant Agreement is violated"), std::string::npos) << found;
}

}  // namespace
}  // namespace parley::e2e
