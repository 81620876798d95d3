// SPDX-License-Identifier: Apache-2.0
//
// Seeds of kv on every backend that it can have, under all fault classes, through the
// plugins as built. A seed that fails here is replayed by the command that the test
// prints; `./dev campaign simulate` runs more of them.
#include <gtest/gtest.h>

#include "apps/parley/campaign/campaign.h"
#include "tests/fixtures/finished_callers.h"
#include "tests/fixtures/simulated_deployment.h"
#include "tests/support/repetitions.h"

namespace parley {
namespace {

struct Row {
  const char* backend;
  std::uint64_t seeds;
  const char* reached;  ///< A note without which the seeds would show little.
};

constexpr Row rows[] = {
    {"multi_paxos", 300, "multi_paxos_compacted"},
    {"caspaxos", 300, "caspaxos_preempted"},
    {"chain", 200, "chain_took_over"},
    {"primary_backup", 200, "primary_backup_took_over"},
    {"vertical_paxos", 200, "vertical_paxos_took_over"},
};

class KvSimulation : public ::testing::TestWithParam<Row> {};

TEST_P(KvSimulation, HoldsUnderEveryFaultClass) {
  const Row& row = GetParam();
  const std::string file = std::string{"kv_"} + row.backend + ".toml";
  const SimulatedDeployment lab{file};
  ASSERT_NE(lab.simulator, nullptr);
  const Plan plan = default_plan();
  EXPECT_TRUE(lab.simulator->left_out(plan).empty());
  const CampaignReport report = run_campaign(
      *lab.simulator, plan, {.first_seed = 1, .seeds = campaign_seeds(row.seeds), .jobs = 2},
      [](const CampaignReport&) {});
  for (const RunReport& run : report.violations) {
    ADD_FAILURE() << run.violation->invariant << ": " << run.violation->message
                  << "\nparley simulate tests/sim/" << file << " --seed " << run.seed;
  }
  EXPECT_EQ(report.runs, campaign_seeds(row.seeds));
  // Callers may stay unfinished only in the few runs whose faults exceed what the backend
  // tolerates.
  const auto progress = std::ranges::find(report.checks, "progress_after_heal", &CheckTally::name);
  ASSERT_NE(progress, report.checks.end());
  EXPECT_GE(progress->evaluations, report.runs - report.runs / 20);
  EXPECT_TRUE(report.callers_done == report.callers || !progress->remarks.empty());
  for (const FaultPlan& fault : plan.faults) {
    EXPECT_EQ(report.classes.contains(fault.fault), lab.simulator->suffers(fault.fault));
  }
  EXPECT_TRUE(report.notes.contains(row.reached)) << row.reached;
}

// Goal: what was found once stays mended. In the first two an image was begun before the
// leader's own entries counted; in the next three a leader removed itself, crashed, and kept
// its only successor from being elected; in the last a crash came between what a node had
// decided and its telling anybody.
TEST(KvSimulationTest, SeedsThatFoundSomethingHold) {
  // Under the faults, and without the recovery guard, with which they were found.
  const SimulatedDeployment lab{"kv_multi_paxos.toml", {}, {.trusts_stores = true}};
  ASSERT_NE(lab.simulator, nullptr);
  Plan plan = default_plan();
  std::erase_if(plan.faults,
                [](const FaultPlan& fault) { return fault.fault >= FaultClass::BitRot; });
  for (const std::uint64_t seed : {1636u, 6893u, 328u, 7297u, 8851u, 11159u}) {
    const RunReport run = lab.simulator->run(plan, seed);
    EXPECT_FALSE(run.violation) << seed << ": " << run.violation->invariant;
  }
}

TEST(KvSimulationTest, CollectionsScriptsAndQueuesAreLinearizable) {
  for (const std::string backend : {"multi_paxos_3", "chain", "primary_backup", "vertical_paxos"}) {
    const SimulatedDeployment lab{"kv_" + backend + ".toml"};
    ASSERT_NE(lab.simulator, nullptr);
    for (const char* variant : {"collections", "queues"}) {
      Plan plan = default_plan();
      plan.workloads = {{.asking = Asking::Call, .clients = 8, .variant = variant}};
      const std::uint64_t seeds = backend == "multi_paxos_3" ? 60 : 15;
      const CampaignReport report =
          run_campaign(*lab.simulator, plan, {.first_seed = 1, .seeds = seeds, .jobs = 2},
                       [](const CampaignReport&) {});
      for (const RunReport& run : report.violations) {
        ADD_FAILURE() << variant << " on " << backend << ", seed " << run.seed << ": "
                      << run.violation->invariant << ": " << run.violation->message;
      }
      // A client is done only after a call has succeeded, which takes the latest cluster version.
      expect_finished_callers(report);
      EXPECT_EQ(report.callers, 8 * seeds);
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Backends, KvSimulation, ::testing::ValuesIn(rows),
                         [](const auto& row) { return std::string{row.param.backend}; });

}  // namespace
}  // namespace parley
