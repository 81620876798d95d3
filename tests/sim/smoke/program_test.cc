// SPDX-License-Identifier: Apache-2.0
//
// Programs and their applications in simulation, through the plugins as built.
#include "tests/fixtures/simulated_deployment.h"

namespace parley {
namespace {

Plan calm() {
  Plan plan = default_plan();
  plan.swarm = false;
  plan.faults.clear();
  return plan;
}

// Goal: what an application does in a running node it does in simulation
// (tests/e2e/run/program_test.cc has the same deployment).
TEST(ProgramSimulationTest, ApplicationsAnswerOutputsWithInputs) {
  const SimulatedDeployment lab{"survey.toml"};
  ASSERT_NE(lab.simulator, nullptr);
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const RunReport run = lab.simulator->run(calm(), seed);
    EXPECT_FALSE(run.violation) << seed;
    EXPECT_GT(run.notes.at("survey_reply"), 0u) << seed;
    EXPECT_GT(run.notes.at("survey_agree"), 0u) << seed;
  }
}

// Goal: a protocol that is in no book is asked something, too, and has its joiners catch up.
TEST(ProgramSimulationTest, ComponentsOfAnyProtocolSaySomething) {
  const SimulatedDeployment lab{"polls.toml"};
  ASSERT_NE(lab.simulator, nullptr);
  std::uint64_t joined = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    const RunReport run = lab.simulator->run(default_plan(), seed);
    EXPECT_FALSE(run.violation) << seed << ": " << run.violation->message;
    EXPECT_GT(run.notes.at("properties_asked"), 0u) << seed;
    joined += run.notes.contains("properties_promoted") ? 1 : 0;
  }
  EXPECT_GT(joined, 0u);
}

// Goal: a replica that says Restored by itself is not blamed for what it then skips.
TEST(ProgramSimulationTest, WhatAComponentSaysIsHeardByWhoJudgesIt) {
  const SimulatedDeployment lab{"../../configs/certified_transactions.toml"};
  ASSERT_NE(lab.simulator, nullptr);
  for (const std::uint64_t seed : {13, 16}) {
    const RunReport run = lab.simulator->run(default_plan(), seed);
    EXPECT_FALSE(run.violation) << seed << ": " << run.violation->message;
  }
}

TEST(ProgramSimulationTest, EqualSeedsAskApplicationsTheSame) {
  const SimulatedDeployment lab{"survey.toml"};
  ASSERT_NE(lab.simulator, nullptr);
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    const RunReport one = lab.simulator->run(default_plan(), seed);
    const RunReport two = lab.simulator->run(default_plan(), seed);
    EXPECT_FALSE(one.violation) << seed;
    EXPECT_EQ(one.digest, two.digest) << seed;
    EXPECT_EQ(one.notes, two.notes) << seed;
  }
}

}  // namespace
}  // namespace parley
