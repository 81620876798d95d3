// SPDX-License-Identifier: Apache-2.0
//
// tests/sim/storage_faults.toml against every backend, and against nodes without a recovery guard.
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>

#include "apps/parley/campaign/campaign.h"
#include "apps/parley/campaign/plan_toml.h"
#include "tests/fixtures/simulated_deployment.h"
#include "tests/support/directories.h"

namespace parley::storage_test {
namespace {

CampaignReport run_storage_faults(const std::string& backend, const SimulateOptions& options,
                                  std::uint64_t first_seed = 1, std::uint64_t seeds = 100) {
  const SimulatedDeployment lab{"kv_" + backend + ".toml", {}, options};
  const std::string file = source_root() + "/tests/sim/storage_faults.toml";
  std::ifstream in{file};
  const Plan plan = read_plan({file, {std::istreambuf_iterator<char>{in}, {}}}).plan.value();
  return run_campaign(*lab.simulator, plan, {.first_seed = first_seed, .seeds = seeds, .jobs = 2},
                      [](const CampaignReport&) {});
}

class StorageSimulation : public ::testing::TestWithParam<std::string> {};

TEST_P(StorageSimulation, NoWriteIsLostAndEveryDamagedNodeRecoversOrRefuses) {
  const CampaignReport report = run_storage_faults(GetParam(), {});
  for (const RunReport& run : report.violations) {
    ADD_FAILURE() << "seed " << run.seed << ": " << run.violation->message;
  }
  EXPECT_TRUE(report.notes.contains("kernel_data_lost"));
  EXPECT_TRUE(report.notes.contains("kernel_recovered"));
}

// Goal: the plan would show it if the guard were missing.
TEST_P(StorageSimulation, NodesThatTrustTheirStoresBreakSafety) {
  const CampaignReport report = run_storage_faults(GetParam(), {.trusts_stores = true});
  EXPECT_TRUE(std::ranges::any_of(report.violations, [](const RunReport& run) {
    return run.violation->invariant != "progress_after_heal";
  }));
}

TEST(StorageSimulationSeeds, TwoOfThreeMembersFillTheGapsInTheirLogs) {
  const SimulatedDeployment lab{"kv_multi_paxos_3.toml"};
  Plan plan{.swarm = false, .workloads = {{.asking = Asking::Call, .clients = 12}}};
  plan.faults = {{.fault = FaultClass::BitRot, .every_ticks = 100, .lasts_ticks = {1, 50}},
                 {.fault = FaultClass::Partition, .every_ticks = 400}};
  const CampaignReport report =
      run_campaign(*lab.simulator, plan, {.seeds = 60, .jobs = 2}, [](const CampaignReport&) {});
  for (const RunReport& run : report.violations) {
    ADD_FAILURE() << "seed " << run.seed << ": " << run.violation->message;
  }
  EXPECT_TRUE(report.notes.contains("multi_paxos_gap_filled"));
  EXPECT_TRUE(report.notes.contains("multi_paxos_log_repaired"));
}

// Goal: peers do not count the records that a node may still lose in a crash.
TEST(StorageSimulationSeeds, LostBackgroundWritesAreNoDataLoss) {
  const SimulatedDeployment lab{"kv_multi_paxos_3.toml"};
  Plan plan{.swarm = false, .workloads = {{.asking = Asking::Call, .clients = 30}}};
  plan.faults = {{.fault = FaultClass::CrashRestart, .every_ticks = 100, .lasts_ticks = {1, 50}},
                 {.fault = FaultClass::SlowDisk}};
  const CampaignReport report =
      run_campaign(*lab.simulator, plan, {.seeds = 30, .jobs = 2}, [](const CampaignReport&) {});
  EXPECT_TRUE(report.violations.empty());
  EXPECT_FALSE(report.notes.contains("kernel_data_lost"));
}

// Goal: the record that a backend appends at its start does not hide one that was lost.
TEST(StorageSimulationSeeds, ARollbackByOneRecordIsNoticed) {
  const SimulatedDeployment lab{"byzantine/multi_paxos.toml"};
  Plan plan = default_plan();
  plan.swarm = false;
  plan.hurt_ticks = 375;
  std::erase_if(plan.faults, [](const auto& each) { return each.fault != FaultClass::RolledBack; });
  for (WorkloadPlan& workload : plan.workloads) workload.clients = 1;
  const CampaignReport report =
      run_campaign(*lab.simulator, plan, {.seeds = 300, .jobs = 2}, [](const CampaignReport&) {});
  for (const RunReport& run : report.violations) {
    ADD_FAILURE() << "seed " << run.seed << ": " << run.violation->message;
  }
  EXPECT_TRUE(report.notes.contains("kernel_refused"));
}

// Goal: no entry blocks elections because only a removed member has it. The leader loses entries
// that it has sent, in a crash during a change of members.
TEST(StorageSimulationSeeds, ACrashDuringAChangeOfMembersLeavesALeaderToElect) {
  const SimulatedDeployment lab{"kv_multi_paxos_3.toml"};
  Plan plan = default_plan();
  plan.swarm = false;
  const FaultClass wanted[] = {FaultClass::CrashRestart, FaultClass::ChangeMembers,
                               FaultClass::SlowDisk, FaultClass::Loss, FaultClass::Reorder};
  std::erase_if(plan.faults,
                [&](const auto& each) { return !std::ranges::contains(wanted, each.fault); });
  for (WorkloadPlan& workload : plan.workloads) workload.clients = 2;
  const CampaignReport report =
      run_campaign(*lab.simulator, plan, {.seeds = 550, .jobs = 2}, [](const CampaignReport&) {});
  for (const RunReport& run : report.violations) {
    ADD_FAILURE() << "seed " << run.seed << ": " << run.violation->message;
  }
  EXPECT_TRUE(report.notes.contains("ado_reconfigure"));
}

// These seeds roll a node back to the beginning of a recovery, or let a member recover from a
// leader that crashes before it has written the end of its log.
TEST(StorageSimulationSeeds, FaultsDuringARecoveryLoseNothingAndEnd) {
  const std::pair<const char*, std::uint64_t> runs[] = {
      {"multi_paxos_3", 1289}, {"multi_paxos_3", 1459}, {"multi_paxos_3", 5456},
      {"multi_paxos", 392},    {"multi_paxos", 7634},   {"multi_paxos", 8579}};
  for (const auto& [backend, seed] : runs) {
    for (const RunReport& run : run_storage_faults(backend, {}, seed, 1).violations) {
      ADD_FAILURE() << backend << ", seed " << seed << ": " << run.violation->message;
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Backends, StorageSimulation,
                         ::testing::Values("multi_paxos", "multi_paxos_3", "caspaxos", "chain",
                                           "primary_backup", "vertical_paxos"),
                         [](const auto& row) { return row.param; });

}  // namespace
}  // namespace parley::storage_test
