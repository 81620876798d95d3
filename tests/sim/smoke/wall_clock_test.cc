// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "tests/fixtures/simulated_deployment.h"

namespace parley::wall_clock_test {
namespace {

/// The invariant that the first failing seed breaks; empty if none does.
std::string first_violation(ClockMutation mutation,
                            const char* deployment = "kv_multi_paxos_3.toml",
                            std::uint64_t seeds = 60) {
  const SimulatedDeployment lab{deployment, {}, {.clock_mutation = mutation}};
  Plan plan = default_plan();
  plan.swarm = false;
  plan.hurt_ticks = 6'000;
  plan.faults = {
      {.fault = FaultClass::WallClockJump, .lasts_ticks = {500, 5'000}},
      {.fault = FaultClass::CrashRestart, .every_ticks = 3'000},
      {.fault = FaultClass::Partition, .every_ticks = 2'000, .lasts_ticks = {500, 5'000}}};
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const RunReport run = lab.simulator->run(plan, seed);
    if (run.violation) return run.violation->invariant;
  }
  return {};
}

TEST(WallClockSimulationTest, AMinorityOfWrongClocksMovesNoNodesTime) {
  EXPECT_EQ(first_violation(ClockMutation::None), "");
}

TEST(WallClockSimulationTest, AClockThatBelievesAMinorityIsCaught) {
  EXPECT_EQ(first_violation(ClockMutation::MinorityAgrees), "agreed_time");
}

TEST(WallClockSimulationTest, AGatewayKeepsTheTimeOfItsReplicas) {
  EXPECT_EQ(first_violation(ClockMutation::None, "apply/pbft.toml", 4), "");
  EXPECT_EQ(first_violation(ClockMutation::FallsBackToOwnClock, "apply/pbft.toml", 4),
            "agreed_time");
}

}  // namespace
}  // namespace parley::wall_clock_test
