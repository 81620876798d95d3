// SPDX-License-Identifier: Apache-2.0
//
// The command as a person meets it: what it prints and what it exits with.
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <string>

#include "tests/support/directories.h"

namespace parley::testing {
namespace {

namespace fs = std::filesystem;

struct Ran {
  int code = -1;
  std::string out;
};

Ran explore(const std::string& arguments) {
  const std::string command = build_root() + "/bin/parley explore " + arguments + " 2>&1";
  Ran ran;
  FILE* pipe = popen(command.c_str(), "r");
  if (pipe == nullptr) return ran;
  std::array<char, 4096> buffer{};
  for (std::size_t size; (size = fread(buffer.data(), 1, buffer.size(), pipe)) > 0;) {
    ran.out.append(buffer.data(), size);
  }
  const int status = pclose(pipe);
  ran.code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  return ran;
}

bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

const std::string deployed = source_root() + "/configs/register.toml";

/// The same deployment, with the backend whose majority is lowered by one.
class MutatedDeployment {
 public:
  MutatedDeployment() : folder_(fs::temp_directory_path() / ("parley_explore_" + unique())) {
    fs::create_directories(folder_);
    std::ifstream in{deployed};
    std::ofstream out{file()};
    out << in.rdbuf() << "\n[plugins]\ndirectories = [";
    for (const char* kind : {"authenticator", "disseminator", "object", "store"}) {
      out << '"' << build_root() + "/plugins/" << kind << "\", ";
    }
    out << "\"" + build_root() + "/tests/mutations/SmallerQuorum\"]\n";
  }
  ~MutatedDeployment() { fs::remove_all(folder_); }
  MutatedDeployment(const MutatedDeployment&) = delete;

  std::string file() const { return folder_ / "register.toml"; }
  std::string trace() const { return folder_ / "story.json"; }

 private:
  static std::string unique() { return std::to_string(getpid()); }
  fs::path folder_;
};

TEST(ExploreCommandTest, AHierarchyIsReferredToCheckInsteadOfExploringItsOracle) {
  const std::string hierarchy = source_root() + "/configs/coordinated_phases.toml";
  for (const char* instance : {"", " --instance coordinated_phases"}) {
    const Ran ran = explore(hierarchy + instance);
    EXPECT_EQ(ran.code, 2);
    EXPECT_TRUE(contains(ran.out, "does not explore .pf protocols")) << ran.out;
    EXPECT_TRUE(contains(ran.out, "coordinated_phases.pf`")) << ran.out;
  }
  EXPECT_TRUE(
      contains(explore(hierarchy + " --instance oracle --states-max 10").out, "explored oracle"));
}

TEST(ExploreCommandTest, ADeploymentIsTakenAsItIs) {
  const Ran ran = explore(deployed);
  EXPECT_EQ(ran.code, 0) << ran.out;
  EXPECT_TRUE(contains(ran.out, "528457 distinct states")) << ran.out;
  EXPECT_TRUE(contains(ran.out, "no violation: every behaviour was explored")) << ran.out;
}

TEST(ExploreCommandTest, ACounterexampleIsToldAndExitsWithOne) {
  const MutatedDeployment mutant;
  const Ran ran = explore(mutant.file() + " --trace " + mutant.trace());
  EXPECT_EQ(ran.code, 1) << ran.out;
  EXPECT_TRUE(contains(ran.out, "violated: agreement")) << ran.out;
  EXPECT_TRUE(contains(ran.out, "shortest counterexample, 6 steps")) << ran.out;
  EXPECT_TRUE(contains(ran.out, "r2 its client calls push")) << ran.out;
  std::ifstream story{mutant.trace()};
  const std::string json{std::istreambuf_iterator<char>{story}, {}};
  EXPECT_TRUE(contains(json, "\"invariant\": \"agreement\"")) << json;
}

TEST(ExploreCommandTest, BoundsThatAreHitLeaveItUndecided) {
  const Ran ran = explore(deployed + " --depth-max 3 --json");
  EXPECT_EQ(ran.code, 3) << ran.out;
  EXPECT_TRUE(contains(ran.out, "\"result\": \"undecided\"")) << ran.out;
  EXPECT_TRUE(contains(ran.out, "\"depth\"")) << ran.out;
}

// Goal: what clients call is the object's own, whatever its type.
TEST(ExploreCommandTest, AStoreIsAskedWhatItUnderstands) {
  const Ran ran = explore(source_root() + "/configs/kv.toml --states-max 2000");
  EXPECT_EQ(ran.code, 3) << ran.out;
  EXPECT_TRUE(contains(ran.out, "explored kv (multi_paxos) with 2 clients")) << ran.out;
}

TEST(ExploreCommandTest, MembersThatOnlyVoteMayBeExchanged) {
  const Ran ran = explore(deployed + " --clients r1 --symmetric replicas --json");
  EXPECT_EQ(ran.code, 0) << ran.out;
  EXPECT_TRUE(contains(ran.out, "\"states\": 150,")) << ran.out;
  EXPECT_TRUE(contains(ran.out, "\"states_without_symmetry\": 285,")) << ran.out;
}

const std::string commit = source_root() + "/configs/two_phase_commit.toml";

TEST(ExploreCommandTest, AProgramIsExploredOnTheMachinesThatRunIt) {
  const std::string begin = " --clients c --methods 'begin(\"w\")'";
  const Ran ran = explore(commit + begin);
  EXPECT_EQ(ran.code, 0) << ran.out;
  EXPECT_TRUE(contains(ran.out, "explored two_phase_commit (program) with 1 input\n")) << ran.out;
  // As many as `parley check` finds in the model: the engine does what the program says.
  EXPECT_TRUE(contains(ran.out, "\n  62 distinct valuations of the variables\n")) << ran.out;
  EXPECT_EQ(explore(commit + " --clients c --methods 'begun(\"w\")'").code, 2);
  EXPECT_EQ(explore(commit + " --clients c").code, 2);
}

/// A deployment of one node, whose program has the given declarations.
class ProgramDeployment {
 public:
  ProgramDeployment(const std::string& members, const std::string& invariants)
      : folder_(fs::temp_directory_path() / ("parley_explored_" + std::to_string(getpid()))) {
    fs::create_directories(folder_);
    std::ofstream{folder_ / "p.mommie"}
        << "PROGRAM P;\nCONSTANT Set<Principal> N;\nROLE Node : N {\n"
        << members << "\n}\n"
        << invariants;
    std::ofstream{folder_ / "p.toml"} << R"(schema = 1
deployment = { name = "p", data_dir = "var" }
principals = { n1 = { address = "127.0.0.1:1" } }
authentication = [{ between = "* <-> *", mechanisms = ["hmac_sha256"] }]
program = [{ name = "p", source = "p.mommie", constants = { N = "*" }, store = "memory" }]
)";
  }
  ~ProgramDeployment() { fs::remove_all(folder_); }
  ProgramDeployment(const ProgramDeployment&) = delete;

  Ran run(const std::string& options) const {
    return explore((folder_ / "p.toml").string() + " --clients n1 --methods 'go()' " + options);
  }

 private:
  fs::path folder_;
};

const std::string counter =
    "VAR Nat x = 0; INPUT go(); TRANSITION Go WHEN INPUT go() @@{ x <- x + 1; @@}";

TEST(ExploreCommandTest, EveryInvariantThatAStateViolatesIsNamed) {
  const Ran ran = ProgramDeployment{counter,
                                    "INVARIANT A == FORALL n IN N : Node[n].x == 0;\n"
                                    "INVARIANT B == FORALL n IN N : Node[n].x < 2;\n"
                                    "INVARIANT C == FORALL n IN N : Node[n].x < 1;\n"}
                      .run("");
  EXPECT_EQ(ran.code, 1) << ran.out;
  EXPECT_TRUE(contains(ran.out, "violated: A\n")) << ran.out;
  EXPECT_TRUE(contains(ran.out, "also violated: C")) << ran.out;
  EXPECT_FALSE(contains(ran.out, "violated: B")) << ran.out;
}

TEST(ExploreCommandTest, TheTimeLimitInterruptsOneEndlessExpression) {
  const Ran ran = ProgramDeployment{counter,
                                    "INVARIANT A == FORALL a IN 1..99999 : FORALL b IN 1..99999 : "
                                    "FORALL c IN 1..100000 : a + b + c > 0;"}
                      .run("--time-limit 1");
  EXPECT_EQ(ran.code, 3) << ran.out;
  EXPECT_TRUE(contains(ran.out, "undecided: bounds were hit (time)")) << ran.out;
}

TEST(ExploreCommandTest, TheMemoryLimitInterruptsOneHugeValue) {
  const Ran ran =
      ProgramDeployment{counter, "INVARIANT A == CARD({ a..(a + 500000) : a IN 1..100000 }) > 0;"}
          .run("--memory-max 64MiB --json");
  EXPECT_EQ(ran.code, 3) << ran.out;
  EXPECT_TRUE(contains(ran.out, "\"memory\"")) << ran.out;
}

TEST(ExploreCommandTest, WrongArgumentsAndFilesAreToldApart) {
  EXPECT_EQ(explore(deployed + " --clients r1,r9").code, 2);
  EXPECT_EQ(explore(deployed + " --clients r1,r1").code, 2);
  EXPECT_EQ(explore(deployed + " --methods 'frobnicate it'").code, 2);
  EXPECT_EQ(explore(deployed + " --instance nothing").code, 2);
  EXPECT_EQ(explore(deployed + " --clients r1 --symmetric replicas --crashes 1").code, 2);
  EXPECT_EQ(explore(source_root() + "/configs/nothing.toml").code, 78);
}

}  // namespace
}  // namespace parley::testing
