// SPDX-License-Identifier: Apache-2.0
//
// Seeds of whole nodes, which must pass and must reach every coverage mark and condition.
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <set>

#include "apps/parley/campaign/plan_toml.h"
#include "tests/sim/node/changing_cluster.h"

namespace parley::node_coverage_test {
namespace {

using Names = std::vector<std::string>;

/// These seeds need not reach them.
constexpr auto rare_notes = std::to_array<std::string_view>({
    // Simulated nodes have no certificates, one release, no file hashes and no `objects freeze`.
    "condition_certificate_expired", "condition_certificate_expiring", "condition_versions_differ",
    "condition_certificate_refused", "condition_files_differ", "condition_frozen",
    "condition_clients_refused",    // Simulated ports have no connections to count.
    "condition_store_waiting",      // A modelled store never waits for room.
    "condition_outside_hierarchy",  // These deployments have no hierarchy.
    "condition_protocol_stalled",   // Nor do they have a `.pf` protocol.
    "condition_quota_too_large",    // These deployments configure no quota.
    "condition_quota_full",
    "condition_quota_near",   // Only Redis clients that are alone fill a store.
    "condition_data_lost",    // The node exits within milliseconds.
    "condition_backup_late",  // No fault lasts for so long.
    // It takes a rollback that no running peer can expose. ConflictTest stages one on processes.
    "condition_entries_conflict", "node_program_upgraded",
    "node_program_upgraded_at_start",  // all_kinds.sh reaches them.
    // lost_majority_test.cc reaches these.
    "node_provisional_store_stopped", "node_generation_entered", "node_member_readmitted",
    "node_join_waits_for_peers", "condition_writes_set_aside",
    "node_copy_evicted",             // It needs two large copies and too little memory for both.
    "node_join_waits_for_revision",  // A peer must fail between its hint and its revision.
});

Plan node_plan(const std::string& name = "plan") {
  const std::string file = source_root() + "/tests/sim/node/" + name + ".toml";
  std::ifstream in{file};
  return read_plan({file, {std::istreambuf_iterator<char>{in}, {}}}).plan.value();
}

/// One class, whose episodes may last until the nodes report them.
Plan lasting(FaultClass fault) {
  Plan plan = node_plan();
  plan.has_operator = plan.swarm = false;
  plan.hurt_ticks = 20'000;
  plan.faults = {{.fault = fault, .every_ticks = 8'000, .lasts_ticks = {8'000, 40'000}}};
  return plan;
}

void run_seeds(const Names& deployments, const Plan& plan, std::uint64_t seeds,
               CampaignReport& report) {
  const SimulatedDeployment lab =
      changing_cluster(deployments, {.digest = false, .properties = false});
  ASSERT_TRUE(lab.simulator->check(plan).ok());
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const RunReport run = lab.simulator->run(plan, seed);
    EXPECT_FALSE(run.violation) << ::testing::PrintToString(deployments) << ", seed " << seed
                                << ": " << run.violation->message;
    report.add(run);
  }
}

Plan with_faults(decltype(Plan::faults) faults, bool has_operator = true) {
  Plan plan = node_plan();
  plan.swarm = false;
  plan.has_operator = plan.has_operator && has_operator;
  plan.faults = std::move(faults);
  return plan;
}

struct Workload {
  Names deployments;
  Plan plan;
  std::uint64_t seeds = 0;
};

constexpr std::size_t workload_count = 17;

std::array<Workload, workload_count> workloads() {
  using enum FaultClass;
  const std::string three = "node/three";
  const std::string store = "apply/multi_paxos";
  const Plan failing_disks = with_faults({{.fault = FailingDisk, .every_ticks = 1'000},
                                          {.fault = CrashRestart, .every_ticks = 4'000}});
  const Plan mistakes =
      with_faults({{.fault = WrongDirectory, .every_ticks = 2'000, .lasts_ticks = {1'000, 8'000}},
                   {.fault = WrongFile, .every_ticks = 4'000}});
  const Plan wrong_files =
      with_faults({{.fault = WrongFile, .every_ticks = 500, .lasts_ticks = {100, 600}}});
  // Such a long interval leaves the faults to the steps of the changes.
  const Plan at_steps = with_faults({{.fault = LongAbsence, .every_ticks = 1'000'000},
                                     {.fault = PowerFailure, .every_ticks = 1'000'000},
                                     {.fault = Wiped, .every_ticks = 1'000'000}});
  // Few other seeds postpone a rebuild, or fail to store a revision.
  const Plan rebuilds =
      with_faults({{.fault = DivergedReplica, .every_ticks = 500},
                   {.fault = LongAbsence, .every_ticks = 3'000, .lasts_ticks = {8'000, 12'000}}},
                  false);
  const Plan failing_writes =
      with_faults({{.fault = FailingDisk, .every_ticks = 100, .lasts_ticks = {100, 400}}}, false);
  return std::to_array<Workload>({
      {{three}, node_plan(), 40},
      {{"node/chain"}, node_plan(), 20},
      {{three}, lasting(FailingDisk), 24},
      {{three}, lasting(OneWayLink), 8},
      {{three}, lasting(BitRot), 8},
      {{three}, lasting(DivergedReplica), 8},
      {{"apply/program"}, lasting(Wiped), 2},
      {{"apply/program", "apply/program"}, lasting(Wiped), 6},
      {{three, "node/chain", "node/replaced", three}, node_plan(), 12},
      {{three, three}, failing_disks, 6},
      {{three, three}, lasting(OneWayLink), 6},
      {{store, "apply/chain"}, mistakes, 10},
      {{store, store, "apply/five_members", "apply/other_members"}, at_steps, 24},
      {{store, "apply/chain", store}, wrong_files, 6},
      {{three}, rebuilds, 40},
      {{store, store}, with_faults({{.fault = BitRot, .every_ticks = 1'000}}, false), 8},
      {{three, three}, failing_writes, 4},
  });
}

/// Each workload is a test of its own, so that a sanitizer's run can be split into short shards.
/// The test of the marks uses the same reports.
const CampaignReport& report_of(std::size_t workload) {
  static std::array<std::optional<CampaignReport>, workload_count> reports;
  std::optional<CampaignReport>& report = reports.at(workload);
  if (!report) {
    const Workload row = workloads().at(workload);
    run_seeds(row.deployments, row.plan, row.seeds, report.emplace());
  }
  return *report;
}

class NodeWorkloadTest : public ::testing::TestWithParam<std::size_t> {};

TEST_P(NodeWorkloadTest, EverySeedPasses) {
  const CampaignReport& report = report_of(GetParam());
  EXPECT_EQ(report.runs, workloads().at(GetParam()).seeds);
  EXPECT_EQ(report.violations.size(), 0U);
}

INSTANTIATE_TEST_SUITE_P(All, NodeWorkloadTest, ::testing::Range(std::size_t{0}, workload_count));

TEST(NodeCoverageTest, AllWorkloadsTogetherReachEveryMark) {
  if (std::getenv("GTEST_TOTAL_SHARDS") != nullptr)
    GTEST_SKIP() << "a shard runs only some workloads; the unsharded run checks their marks";
  Names marks = changing_cluster({"node/three"}).simulator->declared_notes(workloads().back().plan);
  for (const std::string_view rare : rare_notes) EXPECT_EQ(std::erase(marks, rare), 1U) << rare;
  std::erase_if(marks, [](const std::string& name) {
    return !name.starts_with("node_") && !name.starts_with("condition_");
  });
  marks.insert(marks.end(), {"advice_directory_put_back", "apply_plugin_upgraded"});
  std::set<std::string> unevaluated{
      "linearizable",     "redis_user_rules", "redis_invalidation",
      "restore_is_exact", "healthy_is_true",  "one_state_per_position",
      "copy_kept",        "majority_serves",  "one_store_serves"};
  for (std::size_t workload = 0; workload < workload_count; ++workload) {
    const CampaignReport& report = report_of(workload);
    marks = report.never_reached(marks);
    for (const CheckTally& tally : report.checks) {
      if (tally.evaluations > 0) unevaluated.erase(tally.name);
    }
  }
  EXPECT_EQ(marks, Names{});
  EXPECT_EQ(unevaluated, std::set<std::string>{});
}

// In these seeds, they founded an empty history with a member that had missed the first one.
TEST(NodeCoverageTest, MembersThatCannotRecoverFoundNothingAfterALoss) {
  const SimulatedDeployment lab = changing_cluster({"apply/program", "apply/program"});
  for (const std::uint64_t seed : {78U, 40'026U, 40'231U, 40'338U, 40'378U, 40'379U}) {
    const RunReport run = lab.simulator->run(node_plan("losses"), seed);
    EXPECT_FALSE(run.violation) << seed << ": " << run.violation->message;
  }
}

// In these seeds, such a node took the pings of its peers as proof that its backup was complete.
TEST(NodeCoverageTest, ANodeOnAnotherClustersDirectoryWritesNoRestorableBackup) {
  const SimulatedDeployment lab = changing_cluster({"node/three"});
  for (const std::uint64_t seed : {318U, 862U}) {
    const RunReport run = lab.simulator->run(node_plan(), seed);
    EXPECT_FALSE(run.violation) << seed << ": " << run.violation->message;
    EXPECT_TRUE(run.notes.contains("node_foreign_peer_met")) << seed;
  }
  // This seed found the fault too, although its node meets no foreign peer with today's timing.
  const RunReport run = lab.simulator->run(node_plan(), 317);
  EXPECT_FALSE(run.violation) << run.violation->message;
}

// In these seeds, a late member and an emptied one had the same rebuilt file.
TEST(NodeCoverageTest, EmptyNodesDoNotConfirmEachOthersBuild) {
  const SimulatedDeployment lab = changing_cluster({"node/three"});
  for (const std::uint64_t seed : {69U, 126U}) {
    const RunReport run = lab.simulator->run(node_plan(), seed);
    EXPECT_FALSE(run.violation) << seed << ": " << run.violation->message;
  }
}

// In these seeds of `./dev campaign nodes`, a disk was lost or exchanged around the founding.
TEST(NodeCoverageTest, FaultsAroundTheFoundingNeitherSplitNorStopACluster) {
  Plan plan = node_plan();
  plan.hurt_ticks = plan.workloads.front().ticks.to = 5'000;
  plan.progress_ticks = 30'000;
  const std::string store = "apply/multi_paxos";
  const std::map<Names, std::vector<std::uint64_t>> rows{
      {{store, store}, {734}},
      {{store, "apply/five_members", "apply/other_members"}, {860, 888, 919}},
      {{"apply/program", "apply/program"}, {8909, 9230, 9389}},
      {{"apply/primary_backup", "apply/chain"}, {5751}},
      {{"apply/vertical_paxos", "apply/primary_backup"}, {7248, 8262, 8387}}};
  for (const auto& [deployments, seeds] : rows) {
    const SimulatedDeployment lab = changing_cluster(deployments, {.digest = false});
    for (const std::uint64_t seed : seeds) {
      const RunReport run = lab.simulator->run(plan, seed);
      EXPECT_FALSE(run.violation) << seed << ": " << run.violation->message;
    }
  }
}

TEST(NodeCoverageTest, DefaultSeedsCompactTransferAndCompareStates) {
  CampaignReport report;
  run_seeds({"../../configs/kv"}, default_plan(), 200, report);
  EXPECT_EQ(report.never_reached({"multi_paxos_compacted", "ado_install", "node_states_compared"}),
            Names{});
}

TEST(NodeCoverageTest, SubmittersOfAnotherObjectLeaveTheStoreItsClientsAndComparisons) {
  Plan plan = node_plan();
  plan.workloads.push_back({.asking = Asking::Submit, .object = "users"});
  CampaignReport report;
  run_seeds({"node/three"}, plan, 4, report);
  for (const std::string check : {"push_result", "compared_states", "restore_is_exact"}) {
    const auto tally = std::ranges::find(report.checks, check, &CheckTally::name);
    EXPECT_TRUE(tally != report.checks.end() && tally->evaluations > 0) << check;
  }
}

// In this seed, the leader still took a wiped member for removed just after it had added it again.
TEST(NodeCoverageTest, AMemberThatIsAddedAgainCountsAtOnce) {
  const Plan plan{
      .hurt_ticks = 10'000,
      .faults = {{.fault = FaultClass::CrashRestart,
                  .every_ticks = 3'000,
                  .lasts_ticks = {10, 3'000}}},
      .workloads = {{.asking = Asking::Call, .object = "kv", .clients = 2, .ticks = {0, 10'000}}},
      .has_operator = true};
  const RunReport run = changing_cluster({"../../configs/kv"}).simulator->run(plan, 19);
  EXPECT_FALSE(run.violation) << run.violation->message;
}

TEST(NodeCoverageTest, TheSeedChoosesTheSequenceOfPluginBuilds) {
  const SimulatedDeployment lab =
      changing_cluster({"node/three", "node/three"}, {.keeps_log = true});
  Plan plan = node_plan();
  plan.faults.clear();
  plan.workloads.resize(1);
  plan.hurt_ticks = plan.workloads.front().ticks.to = 1'000;
  Names sequences(4);
  for (std::uint64_t seed = 0; seed < sequences.size(); ++seed) {
    const RunReport run = lab.simulator->run(plan, seed);
    EXPECT_FALSE(run.violation) << seed << ": " << run.violation->message;
    for (const std::string& line : run.log) {
      if (line.contains("hosts get plugin build")) sequences[seed] += line.back();
    }
  }
  EXPECT_EQ(sequences, (Names{"1", "2", "12", "10"}));
}

TEST(NodeCoverageTest, ARunWithEveryWorkloadRepeatsExactly) {
  Deployment reloaded = changing_cluster({"node/program"}).simulator->tables().deployment;
  ++reloaded.key_epoch;
  const SimulatedDeployment lab =
      changing_cluster({"node/program", "node/program"}, {.reloads = {reloaded}});
  Plan plan = node_plan();
  plan.swarm = false;
  plan.faults.resize(2);
  const RunReport run = lab.simulator->run(plan, 1);
  EXPECT_FALSE(run.violation) << run.violation->message;
  EXPECT_GT(run.inputs_offered, 0U);
  EXPECT_TRUE(run.notes.contains("apply_plugin_upgraded"));
  EXPECT_EQ(run.digest, lab.simulator->run(plan, 1).digest);
}

}  // namespace
}  // namespace parley::node_coverage_test
