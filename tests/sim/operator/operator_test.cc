// SPDX-License-Identifier: Apache-2.0
//
// A few seeds of tests/sim/operator/plan.toml, and the seeded bugs that the plan must find.
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>

#include "apps/parley/campaign/plan_toml.h"
#include "tests/fixtures/simulated_deployment.h"

namespace parley::operator_test {
namespace {

Plan operator_plan() {
  const std::string file = source_root() + "/tests/sim/operator/plan.toml";
  std::ifstream in{file};
  return read_plan({file, {std::istreambuf_iterator<char>{in}, {}}}).plan.value();
}

TEST(OperatorTest, NoWriteIsLostAndTheStatesEndEqual) {
  CampaignReport report;
  for (const std::string name :
       {"operator/multi_paxos_1", "operator/multi_paxos_3", "operator/chain_1", "operator/chain_3",
        "kv_primary_backup", "kv_vertical_paxos", "operator/caspaxos_3"}) {
    const SimulatedDeployment lab{name + ".toml", {}, {.ideal = true}};
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
      const RunReport run = lab.simulator->run(operator_plan(), seed);
      EXPECT_FALSE(run.violation) << name << ", seed " << seed << ": " << run.violation->message;
      report.add(run);
    }
  }
  for (const std::string check :
       {"writes_kept", "states_equal", "one_history", "removal_keeps_quorum", "stray_excluded"}) {
    const auto tally = std::ranges::find(report.checks, check, &CheckTally::name);
    EXPECT_TRUE(tally != report.checks.end() && tally->evaluations > 0) << check;
  }
  EXPECT_FALSE(report.notes.contains("multi_paxos_conflict"));
}

TEST(OperatorTest, AnUpgradedFounderWhoseOracleLogIsEmptyKeepsItsChain) {
  const SimulatedDeployment lab{"operator/chain_3.toml", {}, {.ideal = true}};
  for (const std::uint64_t seed : {1275U, 1777U}) {
    const RunReport run = lab.simulator->run(operator_plan(), seed);
    EXPECT_FALSE(run.violation) << seed << ": " << run.violation->message;
  }
}

TEST(OperatorTest, EachSeededBugIsFound) {
  const std::tuple<OperatorMutation, std::string, std::string> rows[] = {
      {OperatorMutation::OldFoundingRule, "multi_paxos_1", "one_history"},
      {OperatorMutation::OldFoundingRule, "multi_paxos_3", "one_history"},
      {OperatorMutation::OldFoundingRule, "chain_1", "one_history"},
      {OperatorMutation::NoHistoryIds, "multi_paxos_3", "stray_excluded"},
      {OperatorMutation::RemovesAtOnce, "multi_paxos_3", "removal_keeps_quorum"},
      {OperatorMutation::RemovesAtOnce, "chain_3", "removal_keeps_quorum"}};
  for (const auto& [mutation, name, invariant] : rows) {
    const SimulatedDeployment lab{
        "operator/" + name + ".toml",
        {},
        {.ideal = true, .refinement = false, .operator_mutation = mutation}};
    bool found = false;
    for (std::uint64_t seed = 1; seed <= 300 && !found; ++seed) {
      const std::optional<Violation> violation =
          lab.simulator->run(operator_plan(), seed).violation;
      found = violation && violation->invariant == invariant;
    }
    EXPECT_TRUE(found) << name << ": " << invariant;
  }
}

TEST(OperatorTest, APlanThatAlsoChangesMembersAtRandomIsRefused) {
  const SimulatedDeployment lab{"operator/multi_paxos_1.toml"};
  Plan plan = operator_plan();
  EXPECT_TRUE(lab.simulator->check(plan).ok());
  plan.faults.push_back({.fault = FaultClass::ChangeMembers});
  EXPECT_FALSE(lab.simulator->check(plan).ok());
}

}  // namespace
}  // namespace parley::operator_test
