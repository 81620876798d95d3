// SPDX-License-Identifier: Apache-2.0
//
// Faults of releases 0.3.0 and 0.4.0 that random seeds must find. A row names only fault classes:
// each seed draws the nodes, the times and the order. apps/lab/README.md describes the faults.
#include <gtest/gtest.h>

#include <iostream>
#include <regex>

#include "tests/sim/node/changing_cluster.h"

namespace parley::known_faults_test {
namespace {

struct KnownFault {
  std::string name;
  std::vector<std::string> deployments;
  std::vector<FaultClass> faults;
  std::string violation;            ///< A pattern for the check's name and its message.
  std::vector<std::string> events;  ///< The run's log must also have these, in this order.
  /// It brings back the fault.
  OperatorMutation mutation = OperatorMutation::None;
  std::uint32_t every_ticks = 6'000;
  std::string mutant{};  ///< In place of `mutation`: a backend in tests/mutations.
  ServiceMutation service_mutation = ServiceMutation::None;  ///< Likewise.
  std::uint32_t first_tick = 0;  ///< Earlier faults would keep the cluster from getting that far.
};

constexpr std::uint32_t seldom = 1'000'000;  // Most faults then come at the steps of a change.

std::vector<KnownFault> faults_of_repairs() {
  using enum FaultClass;
  const std::string store = "apply/multi_paxos";
  return {
      {"old_directory_erases_restored_cluster",
       {store, store},
       {WrongDirectory},
       "^copy_kept",
       {"from another cluster"},
       OperatorMutation::UnguardedRevision},
      {"one_lost_disk_after_handover",
       {store, store},
       {Wiped, LongAbsence, PowerFailure},
       "^one_(history|store_serves): instance [2-9]",
       {"stays away", "is applied", "keeps 0 of"},
       OperatorMutation::UnguardedRevision,
       seldom},
      {"grow_founds_second_store",
       {"node/one", "node/three"},
       {WrongFile, Partition},
       "^one_(history|store_serves): instance 1",
       {},
       OperatorMutation::AnyNodeFounds},
      {"node_down_while_peers_replaced",
       {store, store, "apply/five_members", "apply/other_members"},
       {LongAbsence},
       "r3 runs an earlier revision",
       {"r3: fault: it stays away", "has removed this node"},
       OperatorMutation::AsksOnlyKnownPeers,
       seldom},
      {"rebuilt_plugin_changes_result",
       {"node/three", "node/chain"},
       {RebuiltPlugin},
       "^one_state_per_position",
       {"is applied", "are rebuilt"},
       OperatorMutation::TrustsVersions},
      {"wiped_disk_and_torn_append",
       {store},
       {BeyondMinority, LongAbsence},
       "^agreement",
       {"stays away", "keeps 0 of", "shows damage", "voting again"},
       OperatorMutation::None,
       6'000,
       "RecoveryTrustsTornLog/multi_paxos.so"},
      {"restarts_hide_rollback",
       {"apply/program"},
       {RolledBack, CrashRestart, Partition},
       "votes with a damaged disk",
       {},
       OperatorMutation::EarlierGuard},
      {"program_backend_cuts_synced_vote",
       {"apply/program", "apply/program"},
       {TruncatedFile, PowerFailure, LongAbsence},
       "^agreement",
       {"shows damage"},
       OperatorMutation::EarlierGuard},
      {"pbft_serves_after_known_loss",
       {"apply/pbft"},
       {BeyondMinority},
       "^agreement|^linearizable",
       {"keeps 0 of"},
       OperatorMutation::UnguardedRevision},
      {"second_cluster_shares_backup",
       {"node/three"},
       {RestoreDrill},
       "^restore_is_exact.*lacks the acknowledged key",
       {"a second cluster starts"},
       OperatorMutation::IgnoresBackupCluster},
  };
}

std::vector<KnownFault> faults_of_defaults() {
  using enum FaultClass;
  const std::string store = "apply/multi_paxos";
  return {
      {.name = "empty_majority_serves",
       .deployments = {store},
       .faults = {BeyondMinority},
       .violation = "^one_store_serves",
       .events = {"keeps 0 of", "keeps 0 of"},
       .mutation = OperatorMutation::FoundsByMajority,
       .first_tick = 1'000},
      {.name = "reinstalled_minority_splits",
       .deployments = {store, "apply/five_members"},
       .faults = {BeyondMinority},
       .violation = "^one_store_serves",
       .events = {"is applied", "first bundle", "first bundle"},
       .mutation = OperatorMutation::FoundsByMajority,
       .first_tick = 7'000},
      {"torn_append_and_dead_machine",
       {store},
       {FailedMinority},
       "^majority_serves",
       {"stays off", "recovering"},
       OperatorMutation::WaitsAfterTornAppend},
      {"blocked_log_freezes_node",
       {store},
       {FailedMinority},
       "^majority_serves",
       {"nobody reads its log"},
       OperatorMutation::LogBlocksNode},
      {.name = "one_full_disk_stops_writes",
       .deployments = {store},
       .faults = {FailedMinority},
       .violation = "^majority_serves",
       .events = {"stays full"},
       .service_mutation = ServiceMutation::AnyReplicaVetoes},
  };
}

std::vector<KnownFault> known_faults() {
  std::vector<KnownFault> all = faults_of_repairs();
  std::ranges::move(faults_of_defaults(), std::back_inserter(all));
  return all;
}

bool shows(const RunReport& run, const KnownFault& fault) {
  if (!run.violation || !std::regex_search(run.violation->invariant + ": " + run.violation->message,
                                           std::regex{fault.violation}))
    return false;
  auto event = fault.events.begin();
  for (const std::string& line : run.log) {
    if (event != fault.events.end() && line.contains(*event)) ++event;
  }
  return event == fault.events.end();
}

class KnownFaultTest : public ::testing::TestWithParam<std::size_t> {};

TEST_P(KnownFaultTest, IsFound) {
  constexpr std::uint64_t seeds_max = 3'000;
  const KnownFault fault = known_faults().at(GetParam());
  // The check of the ADO model would end some runs before a client could see the damage.
  SimulateOptions options{.refinement = false,
                          .digest = false,
                          .service_mutation = fault.service_mutation,
                          .operator_mutation = fault.mutation,
                          .properties = false,
                          .keeps_log = true};
  const std::string module =
      fault.mutant.empty() ? "" : build_root() + "/tests/mutations/" + fault.mutant;
  const SimulatedDeployment lab = changing_cluster(fault.deployments, options, {}, module);
  Plan plan{.hurt_ticks = 10'000, .progress_ticks = 30'000, .swarm = false};
  plan.workloads = {{.asking = Asking::Call, .object = "kv", .methods = {}, .clients = 2}};
  for (const FaultClass each : fault.faults)
    plan.faults.push_back({.fault = each,
                           .ticks = {fault.first_tick, 0},
                           .every_ticks = fault.every_ticks,
                           .lasts_ticks = {10, 3'000}});
  ASSERT_TRUE(lab.simulator->check(plan).ok());
  std::uint64_t seed = 1;
  while (seed <= seeds_max && !shows(lab.simulator->run(plan, seed), fault)) ++seed;
  ASSERT_LE(seed, seeds_max);
  std::cout << fault.name << ": found at seed " << seed << '\n';
  options.operator_mutation = {};
  options.service_mutation = {};
  const SimulatedDeployment fixed = changing_cluster(fault.deployments, options);
  for (seed = std::max<std::uint64_t>(seed, 20); seed > 0; --seed) {
    const RunReport run = fixed.simulator->run(plan, seed);
    EXPECT_FALSE(run.violation) << "seed " << seed << ": " << run.violation->message;
  }
}

INSTANTIATE_TEST_SUITE_P(Release, KnownFaultTest,
                         ::testing::Range<std::size_t>(0, known_faults().size()),
                         [](const auto& row) { return known_faults().at(row.param).name; });

}  // namespace
}  // namespace parley::known_faults_test
