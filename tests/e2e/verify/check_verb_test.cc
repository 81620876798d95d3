// SPDX-License-Identifier: Apache-2.0
//
// `parley check` as a person meets it: exit codes, words, JSON, what it writes.
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>

#include "tests/e2e/process.h"

namespace parley::e2e::check_verb_test {
namespace {

namespace fs = std::filesystem;

constexpr const char* hearsay = R"(
PROGRAM Hearsay;
CONSTANT Set<Principal> N;
CONSTANT Principal leader;
RECORD Value { Bytes value; }
ROLE Node : N {
  VAR Bytes taken = "";
  INPUT say(Bytes value);
  TRANSITION Say
  WHEN INPUT say(value)
  WHERE ME == leader
  @@{ PUBLISH [ME, N, NOONE] Value(value); @@}
  TRANSITION Take
  WHEN [leader, ME, NOONE] Value heard
  WHERE taken == ""
  @@{ taken <- heard.value; @@}
}
INVARIANT Agreement == FORALL a IN N, b IN N :
  Node[a].taken == "" OR Node[b].taken == "" OR Node[a].taken == Node[b].taken;
TEST once  { N = {a, b}; leader = a; Bytes = {"x", "y"}; INPUT say <= 1; }
TEST twice { N = {a, b}; leader = a; Bytes = {"x", "y"}; INPUT say <= 2; }
)";

class CheckVerbTest : public ::testing::Test {
 protected:
  CheckVerbTest()
      : folder_(fs::temp_directory_path() / ("parley_check_" + std::to_string(getpid()))) {
    fs::create_directories(folder_);
    write(hearsay);
  }
  ~CheckVerbTest() override { fs::remove_all(folder_); }

  std::string path(const std::string& name) const { return folder_ / name; }
  std::string program() const { return path("hearsay.mommie"); }
  void write(const std::string& text) const { std::ofstream{program()} << text; }
  static std::string read(const std::string& file) {
    std::ifstream in{file};
    return {std::istreambuf_iterator<char>{in}, {}};
  }

 private:
  fs::path folder_;
};

bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

TEST_F(CheckVerbTest, ABoundThatExcludesTheInitialStateDecidesNothing) {
  write(std::string{hearsay} + "TEST none { N = {a, b}; leader = a; BOUND FALSE; }");
  const Finished run = run_parley("check " + program() + " --test none");
  EXPECT_EQ(run.status, 3);
  EXPECT_TRUE(contains(run.output, "excludes every initial state")) << run.output;
}

TEST_F(CheckVerbTest, ExitCodesTellTheVerdictsApart) {
  const std::string check = "check " + program();
  const Finished holds = run_parley(check + " --test once");
  EXPECT_EQ(holds.status, 0);
  EXPECT_TRUE(contains(holds.output, "holds within these bounds")) << holds.output;
  EXPECT_TRUE(contains(holds.output, "INPUT say <= 1")) << holds.output;
  EXPECT_EQ(run_parley(check).status, 1);
  EXPECT_EQ(run_parley(check + " --test never").status, 2);
  EXPECT_EQ(run_parley("check").status, 2);
  EXPECT_EQ(run_parley(check + " --test once --states-max 2").status, 3);
  EXPECT_EQ(run_parley("check " + path("nothing.mommie")).status, 74);
  write("PROGRAM Hearsay; ROLE");
  EXPECT_EQ(run_parley(check).status, 65);
}

TEST_F(CheckVerbTest, WarningsStandBesideTheVerdict) {
  const Finished run = run_parley("check " + program() + " --test once");
  EXPECT_EQ(run.status, 0);
  EXPECT_TRUE(contains(run.output, "warning[M0181]")) << run.output;
  EXPECT_EQ(run_parley("check " + path(".")).status, 74);
}

TEST_F(CheckVerbTest, JsonHasTheWholeStory) {
  const Finished run = run_parley("check " + program() + " --json", "2>/dev/null");
  const auto tests = nlohmann::json::parse(run.output);
  ASSERT_EQ(tests.size(), 2u);
  EXPECT_EQ(tests[0]["verdict"], "holds");
  EXPECT_EQ(tests[0]["violation"], nullptr);
  EXPECT_EQ(tests[1]["verdict"], "violated");
  EXPECT_EQ(tests[1]["violation"]["property"], "Agreement");
  ASSERT_EQ(tests[1]["violation"]["steps"].size(), 4u);
  EXPECT_EQ(tests[1]["violation"]["steps"][3]["step"], "Node.Take");
}

TEST_F(CheckVerbTest, ACounterexampleIsKeptAsATest) {
  const std::string check = "check " + program() + " --test twice";
  const std::string files = " --emit-test " + path("way.steps") + " --html " + path("way.html");
  EXPECT_EQ(run_parley(check + files).status, 1);
  EXPECT_TRUE(contains(read(path("way.html")), "Agreement does not hold"));
  const std::string replay = "check --replay " + path("way.steps");
  const Finished again = run_parley(replay);
  EXPECT_EQ(again.status, 1) << again.output;
  EXPECT_TRUE(contains(again.output, "violated: Agreement after 4 steps")) << again.output;

  // A program in which nobody speaks cannot do it any more.
  const std::string guard = "WHERE ME == leader";
  std::string silent = hearsay;
  silent.replace(silent.find(guard), guard.size(), "WHERE ME != leader");
  write(silent);
  const Finished never = run_parley(replay);
  EXPECT_EQ(never.status, 0) << never.output;
  EXPECT_TRUE(contains(never.output, "step 1 is no longer possible")) << never.output;
}

TEST_F(CheckVerbTest, AMutantSurvivesUntilATestHasItsFault) {
  const auto mutate = [&](const std::string& limits) {
    std::ofstream{path("once.mommie")} << R"(PROGRAM Once;
      CONSTANT Set<Principal> N;
      RECORD Vote { Bool yes; }
      ROLE Node : N {
        VAR Bool voted = FALSE;
        INPUT vote(Bool yes);
        WHEN INPUT vote(yes) WHERE NOT voted @@{ voted <- TRUE; PUBLISH [ME, N, N] Vote(yes); @@}
      }
      INVARIANT One == CARD(PUBLISHED SET OF [N >= 1] Vote) <= 1;
      TEST t { INPUT vote <= 2; )" << limits
                                       << '}';
    return run_parley("check --mutate " + path("once.mommie"));
  };
  const Finished weak = mutate("N = {a};");
  EXPECT_EQ(weak.status, 1);
  EXPECT_TRUE(
      weak.output.ends_with("once.mommie:5: VAR Bool voted = FALSE;\n"
                            "  survived: voted made VOLATILE (column 18)\n"
                            "mutants: 2 caught, 1 survived, 0 undecided\n"))
      << weak.output;
  EXPECT_EQ(mutate("N = {a}; CRASH <= 1;").status, 0);
  EXPECT_NE(mutate("N = {a, b};").output.find("violated without any mutation"), std::string::npos);
}

}  // namespace
}  // namespace parley::e2e::check_verb_test
