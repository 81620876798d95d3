// SPDX-License-Identifier: Apache-2.0
//
// What programs look like in TLA+: tests/golden/tla/NAME.mommie must give the files of the
// folder NAME, byte for byte. PARLEY_UPDATE_GOLDEN=1 writes them anew. That they mean the same is
// for TLC to say (tests/e2e/mommie).
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "apps/lang/mommie/compile.h"
#include "apps/lang/mommie/tla/tla.h"
#include "tests/support/directories.h"

namespace parley::mommie {
namespace {

namespace fs = std::filesystem;
using Files = std::map<std::string, std::string>;

const fs::path folder = fs::path{source_root()} / "tests/golden/tla";

std::string content(const fs::path& file) {
  std::ifstream in{file, std::ios::binary};
  std::ostringstream text;
  text << in.rdbuf();
  return text.str();
}

Files files_of(const SourceText& source) {
  Diagnostics diagnostics;
  const CompiledSource compiled = compile(source, diagnostics);
  EXPECT_TRUE(compiled.ok) << render_diagnostics(diagnostics.sorted(), {&source, 1});
  Files files;
  if (!compiled.ok) return files;
  for (const TlaFile& file : to_tla(compiled.analysis.program, source.name)) {
    EXPECT_TRUE(files.emplace(file.name, file.text).second) << file.name << " is there twice";
  }
  return files;
}

TEST(TlaTest, EveryProgramGivesItsFiles) {
  std::size_t programs = 0;
  for (const auto& entry : fs::directory_iterator{folder}) {
    if (entry.path().extension() != ".mommie") continue;
    ++programs;
    const fs::path expected = fs::path{entry.path()}.replace_extension();
    const Files found = files_of({entry.path().filename().string(), content(entry.path())});
    if (std::getenv("PARLEY_UPDATE_GOLDEN") != nullptr) {
      fs::remove_all(expected);
      fs::create_directory(expected);
      for (const auto& [name, text] : found) std::ofstream{expected / name} << text;
    }
    Files there;
    for (const auto& file : fs::directory_iterator{expected}) {
      there.emplace(file.path().filename().string(), content(file.path()));
    }
    EXPECT_EQ(there, found) << entry.path();
  }
  EXPECT_GE(programs, 4u);
}

TEST(TlaTest, ReservedNamesChangeAndStayDifferent) {
  EXPECT_EQ(tla::tla_field("view"), "view");
  EXPECT_EQ(tla::tla_field("VIEW"), "VIEW_");
  EXPECT_EQ(tla::tla_field("VIEW_"), "VIEW__");
  EXPECT_EQ(tla::tla_field("WF_queue"), "0xWF_queue");
  EXPECT_EQ(tla::tla_module("Paxos"), "Paxos");
  EXPECT_EQ(tla::tla_module("Sequences"), "Sequences_");
  EXPECT_EQ(tla::tla_module("naturals"), "naturals_");
}

TEST(TlaTest, TestsNeverShareAFileAndAFileNameStaysInItsComment) {
  Files files = files_of({"a\nASSUME FALSE (*.mommie", R"(
PROGRAM P;
CONSTANT Set<Principal> N;
ROLE Node : N { VAR Bool done = FALSE; TRANSITION Go ON START @@{ done <- TRUE; @@} }
PROPERTY Ends == TRUE LEADSTO FORALL n IN N : Node[n].done;
TEST t { N = {a}; }
TEST t_live { N = {a, b}; }
)"});
  EXPECT_EQ(files.size(), 7u);
  EXPECT_EQ(files["P.tla"].find("\nASSUME"), std::string::npos);
  EXPECT_EQ(files["P.tla"].find("(*"), std::string::npos);
}

TEST(TlaTest, ACounterexampleIsASpecificationOfItsSteps) {
  const SourceText source{"faults.mommie", content(folder / "faults.mommie")};
  Diagnostics diagnostics;
  const CompiledSource compiled = compile(source, diagnostics);
  ASSERT_TRUE(compiled.ok);
  const TlaWay way{.test = "lies",
                   .violates = "Counted",
                   .faulty = {"n2"},
                   .steps = {"n1 Node.Boot", "n1 Node.Greet | n2: Hello(1)", "n1 receives"}};
  std::map<std::string, std::string> files;
  for (const TlaFile& file : to_tla(compiled.analysis.program, source.name, &way)) {
    files.emplace(file.name, file.text);
  }
  const std::string module = files["Faults_lies_way.tla"];
  for (const char* part :
       {"EXTENDS Faults_lies\n", "  \\/ taken = 0 /\\ taken' = 1 /\\ Boot(n1)\n",
        "  \\/ taken = 1 /\\ taken' = 2 /\\ Greet(n1, pool)\n",
        "  \\/ taken = 2 /\\ taken' = 3 /\\ Deliver(n1, pool)\n", "byzantine = {n2}"}) {
    EXPECT_NE(module.find(part), std::string::npos) << part << "\n" << module;
  }
  EXPECT_NE(files["Faults_lies_way.cfg"].find("INVARIANT Counted\n"), std::string::npos);
  EXPECT_FALSE(files.contains("Faults_crashes_way.tla"));
}

}  // namespace
}  // namespace parley::mommie
