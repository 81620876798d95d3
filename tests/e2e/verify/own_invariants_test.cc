// SPDX-License-Identifier: Apache-2.0
//
// What `parley simulate`, `replay`, `verify trace` and `explore` report about a program's own
// invariants.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "tests/e2e/process.h"

namespace parley::e2e::own_invariants_test {
namespace {

constexpr const char* program = R"(PROGRAM Tickets;
CONSTANT Set<Principal> N;
RECORD Sold { Nat number; }
ROLE Node : N {
  VAR Nat sold = 0;
  VAR Nat seen = 0;
  INPUT sell();
  TRANSITION Sell WHEN INPUT sell() @@{ PUBLISH [ME, N, N] Sold(sold); sold <- sold + 1; @@}
  TRANSITION See WHEN [n: N == 1, ME, NOONE] Sold @@{ seen <- seen + 1; @@}
}
)";
constexpr const char* broken = "INVARIANT One == FORALL n IN N : Node[n].seen <= 1;";
constexpr const char* sound =
    "INVARIANT Causal == FORALL n IN N : Node[n].seen <= Node[NTH(N, 0)].sold + Node[NTH(N, "
    "1)].sold;"
    "INVARIANT Kept == FORALL n IN N : FORALL s IN PUBLISHED SET OF [n] Sold : s.number < "
    "Node[n].sold;";

class OwnInvariantsTest : public ::testing::Test {
 protected:
  OwnInvariantsTest() {
    std::string made = (std::filesystem::temp_directory_path() / "parley_own.XXXXXX").string();
    if (::mkdtemp(made.data()) != nullptr) directory_ = made;
  }
  ~OwnInvariantsTest() override { std::filesystem::remove_all(directory_); }

  std::string in(const std::string& name) const { return (directory_ / name).string(); }
  /// Returns the deployment's path.
  std::string deploy(const std::string& properties) const {
    std::ofstream{in("tickets.mommie")} << program << properties << '\n';
    std::ofstream{in("tickets.toml")} << R"(schema = 1
[deployment]
name = "tickets"
data_dir = "var"
[principals]
n1 = { address = "127.0.0.1:1" }
n2 = { address = "127.0.0.1:2" }
[[authentication]]
between = "* <-> *"
mechanisms = ["ideal"]
[[non_repudiation]]
between = "* <-> *"
mechanisms = ["ideal"]
[[program]]
name = "tickets"
source = "tickets.mommie"
constants = { N = "*" }
store = "journal"
)";
    return in("tickets.toml");
  }
  static void expect_output(const Finished& run, int status, const std::string& text) {
    EXPECT_EQ(run.status, status) << run.output;
    EXPECT_NE(run.output.find(text), std::string::npos) << run.output;
  }

  std::filesystem::path directory_;
};

TEST_F(OwnInvariantsTest, SimulatePrintsACommandThatRepeatsTheViolation) {
  const Finished run = run_parley("simulate " + deploy(broken) + " --seeds 3 --json");
  ASSERT_EQ(run.status, 1) << run.output;
  const nlohmann::json violation = nlohmann::json::parse(run.output)["violations"][0];
  EXPECT_EQ(violation["invariant"], "One");
  const std::string command = violation["command"];
  expect_output(run_parley(command.substr(command.find("simulate"))), 1, violation["message"]);
}

TEST_F(OwnInvariantsTest, SimulateListsWhatItChecked) {
  const std::string file = deploy("PROPERTY Far == SOMETIMES EXISTS n IN N : Node[n].seen > 99;");
  expect_output(run_parley("simulate " + file + " --seeds 1"), 0, "states, never reached\n");
  const nlohmann::json report =
      nlohmann::json::parse(run_parley("simulate " + file + " --seeds 1 --json").output);
  EXPECT_EQ(report["checked"][0]["name"], "Far");
  EXPECT_EQ(report["checked"][0]["kind"], "sometimes");
  EXPECT_EQ(report["checked"][0]["runs_reached"], 0);
  EXPECT_EQ(report["not_checked"], nlohmann::json::array());
}

TEST_F(OwnInvariantsTest, SimulateSaysThatNothingWasCheckedOrOffered) {
  deploy("");
  std::ofstream{in("plan.toml")} << "deployment = \"tickets.toml\"\nseeds = 1\ninputs = 0\n";
  const Finished run = run_parley("simulate " + in("plan.toml"));
  expect_output(run, 0, ": 1 seed from 1");
  expect_output(run, 0, "0 violations, but nothing was checked; no input was ever offered");
  expect_output(run, 0, "not checked:\n  tickets: its source declares no INVARIANT");
}

TEST_F(OwnInvariantsTest, ReplayAndVerifyFindTheViolationInTraces) {
  const std::string file = deploy(broken);
  std::ofstream{in("plan.toml")} << "deployment = \"tickets.toml\"\n";
  const std::string record = " --seed 1 --faults none --no-invariants --trace " + in("run");
  ASSERT_EQ(run_parley("simulate " + in("plan.toml") + record).status, 0);
  for (const std::string& verb : {std::string{"verify trace"}, "replay --simulated " + file}) {
    expect_output(run_parley(verb + ' ' + in("run.*")), 1, "INVARIANT One does not hold");
    expect_output(run_parley(verb + ' ' + in("run.n1.1")), 0, "there is no trace of n2");
    EXPECT_EQ(run_parley(verb + " --no-invariants " + in("run.*")).status, 0);
  }
  expect_output(run_parley("verify trace --invariants " + in("run.n1.1")), 3, "no trace of n2");
}

TEST_F(OwnInvariantsTest, StepsThatACrashUndidRaiseNoAlarmInTraces) {
  deploy(sound);
  std::ofstream{in("plan.toml")} << "deployment = \"tickets.toml\"\nswarm = false\ninputs = 20\n"
                                    "hurt_ticks = 60\n[[fault]]\nname = \"crash_restart\"\n"
                                    "every_ticks = 4\nlasts_ticks = [1, 3]\n";
  for (const std::string seed : {"1", "2", "3", "4"}) {
    const std::string prefix = in("run" + seed);
    std::string simulate = "simulate " + in("plan.toml");
    ASSERT_EQ(run_parley(simulate.append(" --seed " + seed).append(" --trace " + prefix)).status,
              0);
    expect_output(run_parley("verify trace --invariants " + prefix + ".*"), 0, "2 invariants");
  }
}

TEST_F(OwnInvariantsTest, ExploreNamesWhatItDoesNotCheck) {
  const std::string file = deploy(
      "AUDIT Once == UNIQUE Sold BY (ISSUER, number);"
      "PROPERTY Sells == SOMETIMES EXISTS n IN N : Node[n].sold > 0;");
  const Finished run = run_parley("explore " + file + " --clients n1 --methods 'sell()'");
  expect_output(run, 0, "Once");
  expect_output(run, 0, "Sells");
}

}  // namespace
}  // namespace parley::e2e::own_invariants_test
