// SPDX-License-Identifier: Apache-2.0
//
// `parley compile` with a real compiler, and without one.
#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "tests/e2e/process.h"
#include "tests/support/directories.h"

namespace parley {
namespace {

namespace fs = std::filesystem;
using e2e::Finished;
using e2e::run_parley;

const std::string seats = std::string{source_root()} + "/tests/fixtures/programs/seats.mommie";

class CompileTest : public testing::Test {
 protected:
  CompileTest() {
    std::string made = (fs::temp_directory_path() / "parley_compile.XXXXXX").string();
    if (::mkdtemp(made.data()) != nullptr) directory_ = made;
  }
  ~CompileTest() override { fs::remove_all(directory_); }

  std::string in(const std::string& name) const { return (directory_ / name).string(); }
  static std::string read(const std::string& file) {
    std::ostringstream text;
    text << std::ifstream{file}.rdbuf();
    return text.str();
  }

  fs::path directory_;
};

TEST_F(CompileTest, MakesAPluginThatPassesItsSuite) {
  std::string text = read(seats);
  text.insert(text.find("  TRANSITION Give"),
              "INPUT come(Nat number);\nTRANSITION Come WHEN INPUT come(number)\n"
              "@@{ PUBLISH [ME, N, NOONE] Ask(number); @@}\n");
  std::ofstream{in("seats.mommie")}
      << text << "INVARIANT Roomy == FORALL n IN N : CARD(Usher[n].taken) < 2;\n";
  const Finished compiled = run_parley("compile " + in("seats.mommie") + " -o " + in("seats.so"));
  ASSERT_EQ(compiled.status, 0) << compiled.output;
  fs::remove(in("seats.mommie"));
  const Finished valid = run_parley("plugins validate " + in("seats.so"));
  EXPECT_EQ(valid.status, 0) << valid.output;
  EXPECT_EQ(std::distance(fs::directory_iterator{directory_}, {}), 1) << "something was left over";

  // It carries its program, by which deployments are judged: who speaks with whom, and more.
  std::ofstream{in("seats.toml")} << "schema = 1\n"
                                     "[deployment]\nname = \"seats\"\ndata_dir = \"var\"\n"
                                     "[plugins]\ndirectories = [\".\", \"" +
                                         build_root() +
                                         "/plugins\"]\n"
                                         "[principals]\nn1 = { address = \"127.0.0.1:1\" }\n"
                                         "n2 = { address = \"127.0.0.1:2\" }\n"
                                         "[[program]]\nname = \"seats\"\nuse = \"seats\"\n"
                                         "constants = { N = \"*\" }\nstore = \"memory\"\n";
  const Finished judged = run_parley("config check " + in("seats.toml"));
  EXPECT_EQ(judged.status, 78) << judged.output;
  EXPECT_NE(judged.output.find("D0040"), std::string::npos) << judged.output;

  // The simulator reads its invariants from it too.
  std::ofstream{in("seats.toml"), std::ios::app}
      << "[[authentication]]\nbetween = \"* <-> *\"\nmechanisms = [\"hmac_sha256\"]\n";
  const Finished simulated = run_parley("simulate " + in("seats.toml") + " --seeds 10");
  EXPECT_EQ(simulated.status, 1) << simulated.output;
  EXPECT_NE(simulated.output.find("INVARIANT Roomy does not hold"), std::string::npos)
      << simulated.output;
}

TEST_F(CompileTest, WritesTheSameCppEveryTime) {
  ASSERT_EQ(run_parley("compile " + seats + " -o " + in("a.cc")).status, 0);
  ASSERT_EQ(run_parley("compile " + seats + " -o " + in("b.cc")).status, 0);
  EXPECT_EQ(read(in("a.cc")), read(in("b.cc")));
  EXPECT_NE(read(in("a.cc")).find("PARLEY_EXPORT_PLUGIN"), std::string::npos);
}

TEST_F(CompileTest, GivesThePluginTheNameThatIsAskedFor) {
  ASSERT_EQ(run_parley("compile " + seats + " --name own_seats -o " + in("made.so")).status, 0);
  const Finished inspected = run_parley("plugins inspect " + in("made.so"));
  EXPECT_NE(inspected.output.find("own_seats"), std::string::npos) << inspected.output;
  EXPECT_EQ(run_parley("compile " + seats + " --name OwnSeats -o " + in("other.cc")).status, 2);
}

// Goal: parley_add_program makes a plugin anew when a file changes that its source uses.
TEST_F(CompileTest, CMakeKnowsWhatASourceUses) {
  std::ofstream{in("heir.pf")} << "#pragma pl use \"base.pf\"\n#pragma pl use \"none.pf\"\n";
  std::ofstream{in("base.pf")} << "#pragma pl use \"heir.pf\"\n";
  std::ofstream{in("script.cmake")} << "cmake_minimum_required(VERSION 3.25)\n"
                                       "include(" +
                                           source_root() + "/core/cmake/parley_add_program.cmake)\n"
                                    << "parley_used_files(" << in("heir.pf") << " files)\n"
                                    << "file(WRITE " << in("files") << " \"${files}\")\n";
  ASSERT_EQ(std::system(("cmake -P " + in("script.cmake")).c_str()), 0);
  EXPECT_EQ(read(in("files")), in("heir.pf") + ';' + in("base.pf"));
}

TEST_F(CompileTest, ShowsErrorsOfABodyAtTheirPlaceInTheProgram) {
  std::string text = read(seats);
  text.replace(text.find("++seat;"), 7, "++sofa;");
  std::ofstream{in("seats.mommie")} << text;
  const Finished compiled = run_parley("compile " + in("seats.mommie") + " -o " + in("seats.so"));
  EXPECT_EQ(compiled.status, 65);
  EXPECT_NE(compiled.output.find(in("seats.mommie") + ":17:"), std::string::npos)
      << compiled.output;
  EXPECT_FALSE(fs::exists(in("seats.so")));
}

const std::string phases =
    std::string{source_root()} + "/apps/examples/coordinated_phases/coordinated_phases.pf";

/// Three components, which run the protocol in that form.
std::string phases_deployment(const std::vector<std::string>& addresses, const std::string& form) {
  std::string text =
      "schema = 1\n[deployment]\nname = \"phases\"\ndata_dir = \"var\"\n"
      "[plugins]\ndirectories = [\".\", \"" +
      build_root() + "/plugins\"]\n[principals]\n";
  for (std::size_t i = 0; i + 1 < addresses.size(); i += 2) {
    text += "c" + std::to_string(i / 2 + 1) + " = { address = \"" + addresses[i] +
            "\", metrics = \"" + addresses[i + 1] + "\" }\n";
  }
  return text +
         "[[authentication]]\nbetween = \"* <-> *\"\nmechanisms = [\"hmac_sha256\"]\n"
         "[[topology]]\nname = \"ring\"\nuse = \"token_ring\"\nperiod = \"20ms\"\n"
         "[[program]]\nname = \"phases\"\nstore = \"memory\"\n" +
         form;
}

// Goal: what members say to each other does not depend on how a node runs the protocol.
TEST_F(CompileTest, SomeComponentsRunTheSourceAndOthersThePlugin) {
  const Finished compiled = run_parley("compile " + phases + " -o " + in("coordinated_phases.so"));
  ASSERT_EQ(compiled.status, 0) << compiled.output;
  const Finished valid = run_parley("plugins validate " + in("coordinated_phases.so"));
  EXPECT_EQ(valid.status, 0) << valid.output;
  std::vector<std::string> addresses;
  for (int i = 0; i < 6; ++i) addresses.push_back(e2e::free_address());
  const std::string plugin = "use = \"coordinated_phases\"\n";
  std::ofstream{in("source.toml")}
      << phases_deployment(addresses, "source = \"" + phases + "\"\ntopology = \"ring\"\n");
  std::ofstream{in("plugin.toml")}
      << phases_deployment(addresses, plugin + "topology = \"ring\"\n");
  // The plugin is judged as its source is.
  std::ofstream{in("wrong.toml")} << phases_deployment(addresses, plugin);
  const Finished judged = run_parley("config check " + in("wrong.toml"));
  EXPECT_EQ(judged.status, 78) << judged.output;
  EXPECT_NE(judged.output.find("needs a topology, but names none"), std::string::npos)
      << judged.output;

  const Finished keys = run_parley("keys gen " + in("source.toml"));
  ASSERT_EQ(keys.status, 0) << keys.output;
  std::vector<e2e::Process> nodes;
  for (const char* node : {"c1", "c2", "c3"}) {
    const std::string file = in(node == std::string{"c2"} ? "plugin.toml" : "source.toml");
    nodes.emplace_back(std::vector<std::string>{"run", file, "--node", node}, in(node));
  }
  for (std::size_t i = 1; i < addresses.size(); i += 2) {
    EXPECT_TRUE(e2e::eventually([&] {
      const auto events = e2e::http(addresses[i], "GET", "/programs/phases/events?after=0");
      // Nine phases, whichever they are: a component may join after the first have passed.
      std::size_t at = 0;
      for (int seen = 0; seen < 9 && at != std::string::npos; ++seen) {
        at = events.body.find("Phase(", at + 1);
      }
      return at != std::string::npos;
    })) << nodes[i / 2].output();
  }
}

TEST_F(CompileTest, SaysThatThereIsNoCompiler) {
  ::setenv("CXX", "/nowhere/g++", 1);
  const Finished compiled = run_parley("compile " + seats + " -o " + in("seats.so"));
  ::unsetenv("CXX");
  EXPECT_EQ(compiled.status, 78);
  EXPECT_NE(compiled.output.find("expected a C++ compiler"), std::string::npos) << compiled.output;
  EXPECT_NE(compiled.output.find("/nowhere/g++"), std::string::npos) << compiled.output;
}

}  // namespace
}  // namespace parley
