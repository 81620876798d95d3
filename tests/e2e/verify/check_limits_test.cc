// SPDX-License-Identifier: Apache-2.0
//
// `parley check` keeps --time-limit and --memory-max in phases that never look at them. Each
// program here would run for days or need terabytes, so the tests do not depend on the machine.
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>

#include "tests/e2e/process.h"

namespace parley::e2e::check_limits_test {
namespace {

constexpr const char* endless = "(FORALL i IN 0..999999, j IN 0..999999 : i + j >= 0)";
constexpr const char* enormous = "CARD({<<i, j>> : i IN 0..999999, j IN 0..999999}) > 0";

class CheckLimitsTest : public ::testing::Test {
 protected:
  ~CheckLimitsTest() override { std::filesystem::remove(file_); }

  /// Checks a program with two tests, in which each node may run `body` once.
  Finished check(const std::string& body, const std::string& rest, const std::string& options) {
    std::ofstream{file_} << "PROGRAM P; CONSTANT Set<Principal> N;\n"
                         << "ROLE Node : N { VAR Bool done = FALSE; INPUT go();\n"
                         << "TRANSITION Go WHEN INPUT go() @@{ " << body << " @@} }\n"
                         << rest << "\nTEST one { N = {a}; INPUT go <= 1; }\n"
                         << "TEST two { N = {a, b}; INPUT go <= 1; }\n";
    return run_parley("check " + file_.string() + ' ' + options);
  }

  static void expect_undecided(const Finished& finished, const std::string& limit,
                               std::size_t tests) {
    EXPECT_EQ(finished.status, 3) << finished.output;
    const nlohmann::json reports = nlohmann::json::parse(finished.output);
    EXPECT_EQ(reports.size(), tests);
    for (const nlohmann::json& report : reports) {
      EXPECT_EQ(report["verdict"], "undecided");
      EXPECT_EQ(report["limits_hit"], nlohmann::json::array({limit}));
    }
  }

 private:
  std::filesystem::path file_ = std::filesystem::temp_directory_path() /
                                ("parley_limits_" + std::to_string(getpid()) + ".mommie");
};

TEST_F(CheckLimitsTest, TheTimeLimitEndsSetUp) {
  const Finished finished = check("", std::string{"ASSUME "} + endless + ';', "--time-limit 1");
  EXPECT_EQ(finished.status, 3);
  EXPECT_EQ(finished.output,
            "undecided: limit reached (time) before the first state was explored\n");
}

TEST_F(CheckLimitsTest, TheTimeLimitEndsTheAnalysisOfLeadsTo) {
  const std::string property = std::string{"PROPERTY L == TRUE LEADSTO NOT "} + endless + ';';
  expect_undecided(check("done <- TRUE;", property, "--time-limit 5 --json --test one"), "time", 1);
}

TEST_F(CheckLimitsTest, TheMemoryLimitEndsOneStepAndLaterTestsAreUndecided) {
  const std::string body = std::string{"done <- "} + enormous + ';';
  expect_undecided(check(body, "", "--memory-max 128MiB --json"), "memory", 2);
}

TEST_F(CheckLimitsTest, AViolationSurvivesALimitThatIsReachedAfterIt) {
  const std::string invariants =
      std::string{"INVARIANT Idle == FORALL n IN N : NOT Node[n].done;"} +
      "INVARIANT Large == (EXISTS n IN N : Node[n].done) => " + enormous + ';';
  const Finished finished = check("done <- TRUE;", invariants, "--memory-max 128MiB");
  EXPECT_EQ(finished.status, 1);
  EXPECT_NE(finished.output.find("violated: Idle"), std::string::npos) << finished.output;
}

TEST_F(CheckLimitsTest, TheReportQuotesTheFailingPartOfEveryInvariant) {
  const std::string invariants =
      "INVARIANT Idle == FORALL n IN N : \"é\" != \"\" AND Node[n].done == FALSE;\n"
      "INVARIANT Nobody == NOT EXISTS n IN N : Node[n].done;";
  const std::string text = check("done <- TRUE;", invariants, "--test one").output;
  EXPECT_NE(text.find("violated: Idle does not hold in the last state\n"
                      "  line 4: `Node[n].done == FALSE` is false for n = a\n"
                      "violated: Nobody does not hold in the last state\n"
                      "  line 5: `Node[n].done` is true for n = a\n"),
            std::string::npos)
      << text;
  const auto json = nlohmann::json::parse(check("done <- TRUE;", invariants, "--json").output);
  EXPECT_EQ(json[0]["violation"]["invariants"][1], nlohmann::json::parse(R"({"name": "Nobody",
      "line": 5, "expression": "Node[n].done", "value": true, "witness": ["n = a"]})"));
}

}  // namespace
}  // namespace parley::e2e::check_limits_test
