// SPDX-License-Identifier: Apache-2.0
//
// A few seeds of `parley simulate --apply` between the deployments in tests/sim/apply, and the
// seeded bugs that it must find. `./dev campaign apply` runs every pair of them.
#include <gtest/gtest.h>

#include <iostream>

#include "apps/lab/apply/step_faults.h"
#include "apps/service/capabilities.h"
#include "core/api/managed_object.h"
#include "tests/sim/node/changing_cluster.h"

namespace parley::apply_test {
namespace {

using Names = std::vector<std::string>;

/// Starts with the first deployment, and applies the others.
SimulatedDeployment changing(Names names, HandoverMutation mutation = {}) {
  for (std::string& name : names) name.insert(0, "apply/");
  return changing_cluster(names, {}, mutation);
}

/// These faults happen only at the steps of the change.
Plan aimed(const std::vector<FaultClass>& faults) {
  Plan plan{
      .hurt_ticks = 1, .progress_ticks = 40'000, .swarm = false, .workloads = {WorkloadPlan{}}};
  for (const FaultClass fault : faults) plan.faults.push_back({.fault = fault});
  return plan;
}

CampaignReport run_seeds(const Names& names, const Plan& plan, std::uint64_t seeds) {
  const SimulatedDeployment lab = changing(names);
  CampaignReport report;
  EXPECT_TRUE(lab.simulator->check(plan).ok());
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) report.add(lab.simulator->run(plan, seed));
  for (const RunReport& run : report.violations)
    ADD_FAILURE() << testing::PrintToString(names) << ", seed " << run.seed << ": "
                  << run.violation->message;
  return report;
}

std::uint64_t evaluations(const CampaignReport& report, const std::string& check) {
  const auto tally = std::ranges::find(report.checks, check, &CheckTally::name);
  return tally == report.checks.end() ? 0 : tally->evaluations;
}

TEST(ApplySimulationTest, EveryBackendIsASourceAndASuccessor) {
  const Names tour{"multi_paxos", "chain",    "pbft",           "primary_backup",
                   "program",     "hotstuff", "vertical_paxos", "multi_paxos"};
  for (std::size_t i = 1; i < tour.size(); ++i) {
    const CampaignReport report = run_seeds({tour[i - 1], tour[i]}, changes::change_plan(), 2);
    EXPECT_GE(evaluations(report, "opened_equals_sealed"), 2U) << tour[i];
    EXPECT_GT(evaluations(report, "request_id_kept"), 0U) << tour[i];
  }
}

TEST(ApplySimulationTest, AChangeSurvivesACrashAtEveryStep) {
  const Names steps = changes::StepFaults::declared_notes();
  const CampaignReport report =
      run_seeds({"multi_paxos", "chain"}, aimed({FaultClass::CrashRestart}), 2 * steps.size());
  EXPECT_EQ(report.never_reached(steps), Names{});
  EXPECT_GT(evaluations(report, "cancel_is_final"), 0U);
}

TEST(ApplySimulationTest, ADAppWaitsWhileAnAbandonedChangeHasMovedOnlySomeParts) {
  const CampaignReport report =
      run_seeds({"../dapps/gears", "../dapps/gears_changed"}, changes::change_plan(), 10);
  EXPECT_EQ(report.never_reached({"apply_dapp_left_mixed"}), Names{});
  EXPECT_GT(evaluations(report, "dapp_parts_match"), 0U);
  EXPECT_GT(evaluations(report, "carried_invariants"), 0U);
}

TEST(ApplySimulationTest, AHierarchyGainsAndLosesNodesAndKeepsItsState) {
  const Names names{"hierarchy", "hierarchy_grown", "hierarchy"};
  EXPECT_GT(evaluations(run_seeds(names, changes::change_plan(), 3), "one_value"), 0U);
}

TEST(ApplySimulationTest, NodesOfFullDomainsAreReplacedAndTheHierarchyKeepsItsState) {
  const Names names{"domains", "domains_opened", "domains_joined"};
  EXPECT_GT(evaluations(run_seeds(names, changes::change_plan(), 3), "one_value"), 0U);
}

TEST(ApplySimulationTest, DomainsCloseWithTheirLastNodesAndTheHierarchyKeepsItsState) {
  const Names names{"domains", "domains_opened", "domains_closed"};
  const CampaignReport report = run_seeds(names, changes::change_plan(), 2);
  EXPECT_GT(evaluations(report, "one_value"), 0U);
}

TEST(ApplySimulationTest, TheRemovalOfTheLastFullMemberIsReported) {
  const Names names{"domains", "domains_opened", "domains_deserted"};
  const CampaignReport report = run_seeds(names, changes::change_plan(), 4);
  EXPECT_EQ(report.never_reached({"apply_removed_last_full_member"}), Names{});
}

TEST(ApplySimulationTest, ADomainWhoseOracleHasLostAMemberIsPlannedWithAWarningAndIsNotHealthy) {
  const Names names{"domains", "domains_opened"};
  const SimulatedDeployment lab = changing(names);
  const changes::ChangeFiles& files = *lab.simulator->options().changes;
  const auto original = files.read({.content = files.first});
  ASSERT_TRUE(original.ok());
  const auto current = revision::first_revision(original->deployment, files.first);
  revision::Survey survey{current.present(), current.present()};
  for (const PrincipalId node : current.present().members()) survey.local[node];
  const auto plan = plan_change(current, {files.applied.front()}, survey, files.read);
  ASSERT_TRUE(plan.ok());
  const std::string text = testing::PrintToString(plan->warnings);
  EXPECT_EQ(text.find("oracle_1"), std::string::npos) << text;
  for (const char* const warning :
       {"oracle_2 will have only 2 nodes, so its Oracle tolerates no failure, and the cluster",
        "oracle_3 will have only 1 node, so its Oracle tolerates no failure;"})
    EXPECT_NE(text.find(warning), std::string::npos) << text;

  // With an operator, the run checks that a "healthy" cluster has no such domain.
  Plan operated = aimed({});
  operated.has_operator = true;
  EXPECT_EQ(run_seeds(names, operated, 1).never_reached({"condition_member_missing"}), Names{});
}

TEST(ApplySimulationTest, APlanRefusesNodesForWhichAHierarchyHasNoRoom) {
  const SimulatedDeployment lab = changing({"hierarchy", "hierarchy_grown"});
  const changes::ChangeFiles& files = *lab.simulator->options().changes;
  const auto original = files.read({.content = files.first});
  ASSERT_TRUE(original.ok());
  struct Row {
    std::size_t nodes;  ///< With removed ones. The change adds c5, c6 and c7.
    std::uint32_t levels;
    bool is_accepted;
    bool names_c7;
  };
  for (const Row& row : {Row{61, 1, true, false}, Row{62, 1, false, true}, Row{62, 2, true, false},
                         Row{62, 0, true, true}}) {
    auto current = revision::first_revision(original->deployment, files.first);
    current.nodes.resize(row.nodes, {"gone", revision::NodeStage::Removed});
    current.documents.back().principals = current.principal_names();
    revision::Survey survey{current.present(), current.present()};
    for (const PrincipalId node : current.present().members()) {
      for (const revision::InstanceRecord& each : current.instances)
        survey.local[node].hierarchy_levels[each.id] = row.levels;
    }
    const auto plan = plan_change(current, {files.applied.front()}, survey, files.read);
    const std::string text =
        plan.ok() ? testing::PrintToString(plan->warnings) : plan.error().message;
    EXPECT_EQ(plan.ok(), row.is_accepted) << text;
    EXPECT_EQ(text.contains("no room for c7:"), row.names_c7) << text;
  }
}

/// The least that a backend must do: it applies what is pushed, and has no optional interface.
class MinimalBackend : public Machine {
 public:
  explicit MinimalBackend(const Object& initial) : state_(initial.clone()) {}

  void step(const Input& input, Effects& effects) override {
    const auto* const call = std::get_if<Submit>(&input);
    if (call == nullptr) return;
    Outcome outcome{.branch = 1};
    if (call->port == port_invoke) method_ = decode_invoke(call->value).value().method;
    if (call->port == port_push) outcome.value = state_->apply(method_);
    effects.push_back(Reply{call->request, SharedBytes{encode_outcome(outcome)}});
  }
  void encode(StateWriter& out) const override { out.bytes(method_); }
  std::unique_ptr<Machine> clone() const override {
    return std::make_unique<MinimalBackend>(*state_);
  }
  const Object& state() const { return *state_; }

 private:
  std::unique_ptr<Object> state_;
  Bytes method_;
};

struct BackendWithState final : MinimalBackend, ObservableBackend {
  using MinimalBackend::MinimalBackend;
  const Object* committed_state() const override { return &state(); }
};

/// It has the interface, but keeps the default that shows nothing.
struct BackendWithoutState final : MinimalBackend, ObservableBackend {
  using MinimalBackend::MinimalBackend;
};

template <class Backend>
struct MinimalFactory final : BackendFactory {
  std::uint32_t invokes_per_pull_max() const override { return 1; }
  std::unique_ptr<Machine> create(const BackendSpec& spec) const override {
    return std::make_unique<Backend>(spec.initial);
  }
};

/// The ids of the capabilities that a plan warns of.
Names lost_capabilities(const changes::ChangeFiles& files, const revision::DocumentReader& read) {
  const auto first =
      revision::first_revision(read({.content = files.first})->deployment, files.first);
  const auto plan =
      plan_change(first, {files.applied.front()}, {first.present(), first.present()}, read);
  if (!plan) return {plan.error().message};
  Names lost;
  for (const CapabilityName& each : capability_names()) {
    const std::string warning = "kv loses a capability: " + std::string{each.description} + " are";
    for (const std::string& line : plan->warnings) {
      if (line.starts_with(warning)) lost.emplace_back(each.id);
    }
  }
  return lost;
}

TEST(ApplySimulationTest, APlanNamesTheCapabilitiesThatABundledBackendLacks) {
  const std::map<std::string, Names> rows{{"chain", {}},
                                          {"primary_backup", {}},
                                          {"vertical_paxos", {}},
                                          {"program", {}},
                                          {"pbft", {"scripts", "sync", "recover"}}};
  for (const auto& [backend, lost] : rows) {
    const SimulatedDeployment lab = changing({"multi_paxos", backend});
    const changes::ChangeFiles& files = *lab.simulator->options().changes;
    EXPECT_EQ(lost_capabilities(files, files.read), lost) << backend;
  }
}

TEST(ApplySimulationTest, APlanNamesWhatABackendLacksWhateverItDeclares) {
  const SimulatedDeployment lab = changing({"multi_paxos", "program"});
  const changes::ChangeFiles& files = *lab.simulator->options().changes;
  const parley_plugin descriptor = [] {
    parley_plugin minimal{};
    minimal.kind = PARLEY_KIND_BACKEND;
    minimal.name = "minimal";
    minimal.version = "1.0.0";
    minimal.guarantees = PARLEY_GUARANTEE_LINEARIZABLE | PARLEY_GUARANTEE_LOG;
    return minimal;
  }();
  const auto lost_with = [&](const std::shared_ptr<BackendFactory>& factory) {
    return lost_capabilities(files, [&](revision::Document document) {
      const bool is_changed = std::exchange(document.content, files.first) != files.first;
      Result<revision::Contents> contents = files.read(document);
      if (!contents || !is_changed) return contents;
      const auto catalogue = std::make_shared<Catalogue>(*contents->catalogue);
      catalogue->add({&descriptor, factory});
      contents->catalogue = catalogue;
      contents->deployment.objects.front().backend = {"minimal"};
      return contents;
    });
  };
  const Names all{"scripts",        "events",         "tracking",
                  "sync",           "backup",         "recover",
                  "memory_metrics", "leader_reports", "leadership_transfer"};
  EXPECT_EQ(lost_with(std::make_shared<MinimalFactory<MinimalBackend>>()), all);
  EXPECT_EQ(lost_with(std::make_shared<MinimalFactory<BackendWithoutState>>()), all);
  EXPECT_EQ(lost_with(std::make_shared<MinimalFactory<BackendWithState>>()),
            (Names{"scripts", "recover", "leader_reports", "leadership_transfer"}));
}

TEST(ApplySimulationTest, AFileThatForbidsFoundingWaitsUntilTheStoreIsFounded) {
  const SimulatedDeployment lab = changing({"multi_paxos", "five_members"});
  const changes::ChangeFiles& files = *lab.simulator->options().changes;
  const auto first = revision::first_revision(lab.simulator->tables().deployment, files.first);
  using enum Deployment::FoundingRule;
  const auto plan = [&](Deployment::FoundingRule applied, bool awaits_founding) {
    const auto read = [&](const revision::Document& document) {
      Result<revision::Contents> contents = files.read(document);
      if (contents) contents->deployment.founding = document.content == files.first ? All : applied;
      return contents;
    };
    const revision::Survey survey{
        .live = first.present(), .voters = first.present(), .awaits_founding = awaits_founding};
    return plan_change(first, {files.applied.front()}, survey, read);
  };
  EXPECT_TRUE(plan(All, true).ok());
  EXPECT_TRUE(plan(Never, false).ok());
  const auto refused = plan(Never, true);
  ASSERT_FALSE(refused.ok());
  EXPECT_EQ(refused.error().code, ErrorCode::Unavailable);
}

TEST(ApplySimulationTest, AnOracleShrinksOnlyIfAskedAndALowerToleranceGetsAWarning) {
  struct Row {
    Names files;  ///< Of tests/sim/past. The plan of the last one is checked.
    std::size_t oracle_members;
    std::string warning;
  };
  const std::string lower = "kv will tolerate no failure instead of 1, because it will depend on ";
  const Row rows[] = {{{"chain", "chain_program"}, 3, ""},
                      {{"program", "chain_program"}, 3, ""},
                      {{"chain", "chain_program", "program"}, 3, ""},
                      {{"chain_small_oracle", "chain_program"}, 3, ""},
                      {{"three", "program"}, 1, ""},
                      {{"one", "three"}, 0, ""},
                      {{"three", "one"}, 0, lower + "1 member on multi_paxos"},
                      {{"chain", "chain_small_oracle"},
                       1,
                       lower + "the object oracle, which has 1 member on multi_paxos"},
                      {{"three", "chain_small_oracle"},
                       1,
                       lower + "the object oracle, which has 1 member on multi_paxos"}};
  for (Row row : rows) {
    SCOPED_TRACE(testing::PrintToString(row.files));
    for (std::string& name : row.files) name.insert(0, "past/");
    const SimulatedDeployment lab = changing_cluster(row.files);
    const changes::ChangeFiles& files = *lab.simulator->options().changes;
    auto current = revision::first_revision(lab.simulator->tables().deployment, files.first);
    std::string warning;
    for (const std::string& file : files.applied) {
      const revision::Survey survey{.live = current.present(), .voters = current.present()};
      const auto plan = plan_change(current, {file}, survey, files.read);
      ASSERT_TRUE(plan.ok()) << plan.error().message;
      warning.clear();
      for (const std::string& each : plan->warnings) {
        if (each.starts_with("kv will tolerate")) warning += each;
      }
      for (current = plan->next; current.step() != nullptr;) current = after_step(current);
    }
    EXPECT_EQ(warning, row.warning);
    const revision::InstanceRecord* const oracle = current.current("oracle");
    EXPECT_EQ(oracle == nullptr ? 0 : oracle->members.size(), row.oracle_members);
  }
}

TEST(ApplySimulationTest, NodesLeaveAndReturnAndTheRunRepeatsExactly) {
  const Names names{"multi_paxos", "other_members", "chain"};
  EXPECT_EQ(run_seeds(names, changes::change_plan(), 2).digest,
            run_seeds(names, changes::change_plan(), 2).digest);
}

TEST(ApplySimulationTest, AChangeThatWasCancelledAtAnyStepCanBeRepeated) {
  const SimulatedDeployment lab = changing({"chain", "multi_paxos"});
  const changes::ChangeFiles& files = *lab.simulator->options().changes;
  const auto first = revision::first_revision(lab.simulator->tables().deployment, files.first);
  const auto plan = [&](const revision::Revision& current) {
    return plan_change(current, {files.applied.front()}, {first.present(), first.present()},
                       files.read);
  };
  ASSERT_TRUE(plan(first).ok());
  for (revision::Revision next = plan(first)->next; next.step() != nullptr;
       next = after_step(next)) {
    if (next.step()->kind == revision::StepKind::Retire) continue;  // It is never cancelled.
    EXPECT_TRUE(plan(after_failure(next, "cancelled")).ok()) << next.step()->text;
  }
}

TEST(ApplySimulationTest, AHandoverWithABrokenInstanceIsCancelledOrSuperseded) {
  const SimulatedDeployment lab = changing({"multi_paxos", "multi_paxos"});
  CampaignReport report;
  for (std::uint64_t seed = 5; seed <= 100; seed += 5)  // These seeds break an instance.
    report.add(lab.simulator->run(aimed({FaultClass::CrashRestart}), seed));
  for (const RunReport& run : report.violations)
    ADD_FAILURE() << "seed " << run.seed << ": " << run.violation->message;
  EXPECT_GT(report.notes["apply_superseded"], 0U);
  EXPECT_GT(report.notes["apply_abandoned_broken"], report.notes["apply_superseded"]);
}

TEST(ApplySimulationTest, AReleaseWithoutAuthorizationIsFound) {
  const SimulatedDeployment correct = changing({"multi_paxos", "multi_paxos"});
  SimulateOptions options = correct.simulator->options();
  auto files = std::make_shared<changes::ChangeFiles>(*options.changes);
  files->releases_unauthorized = true;
  options.changes = files;
  const SimulatedDeployment mutant{files->first, {}, options};
  const Plan plan = aimed({FaultClass::Duplicate});
  std::optional<Violation> found;
  std::uint64_t seed = 0;
  while (seed < 200 && !found) found = mutant.simulator->run(plan, ++seed).violation;
  ASSERT_TRUE(found);
  EXPECT_EQ(found->invariant, "cancel_is_final") << found->message;
  EXPECT_FALSE(correct.simulator->run(plan, seed).violation);
}

TEST(ApplySimulationTest, NodesKeepTheirOwnPathsAndSettings) {
  const CampaignReport report = run_seeds({"multi_paxos", "../byzantine/pbft"}, aimed({}), 1);
  EXPECT_EQ(evaluations(report, "opened_equals_sealed"), 1U);
}

TEST(ApplySimulationTest, AMemberOfAProgramThatLosesItsDiskIsRenewed) {
  EXPECT_TRUE(run_seeds({"multi_paxos", "program"}, aimed({FaultClass::Wiped}), 4)
                  .notes.contains("node_renewal_begun"));
}

TEST(ApplySimulationTest, AByzantineReplicaCannotChangeTheCopy) {
  Plan plan = aimed({});
  plan.byzantine.count = 1;
  CampaignReport report = run_seeds({"pbft", "pbft"}, plan, 2);
  EXPECT_EQ(evaluations(report, "opened_equals_sealed"), 2U);
  EXPECT_GT(report.behaviours[Behaviour::Equivocate].actions, 0U);
}

TEST(ApplySimulationTest, RedisClientsFollowTheStore) {
  Plan plan = changes::change_plan();
  plan.workloads = {{.asking = Asking::Redis, .clients = 2}};
  const CampaignReport report = run_seeds({"multi_paxos", "pbft", "chain"}, plan, 4);
  for (const std::string check : {"redis_watch", "redis_job_kept", "redis_message_order"})
    EXPECT_GT(evaluations(report, check), 0U) << check;
}

TEST(ApplySimulationTest, ALeavingNodeWithRedisClientsDoesNotHostTheSuccessor) {
  Plan plan = changes::change_plan();
  plan.workloads = {{.asking = Asking::Redis, .clients = 2}};
  EXPECT_GT(evaluations(run_seeds({"other_members", "pbft"}, plan, 2), "opened_equals_sealed"), 0U);
}

// These are the wrong variants of apps/examples/handover, except for the one about split objects.
TEST(ApplySimulationTest, EachSeededBugIsFound) {
  using enum HandoverMutation;
  using enum FaultClass;
  const Names names{"multi_paxos", "multi_paxos"};
  const SimulatedDeployment correct = changing(names);
  for (int number = 1; number <= static_cast<int>(OnlyOneMover); ++number) {
    const auto mutation = static_cast<HandoverMutation>(number);
    Plan plan = aimed({mutation == OnlyOneMover ? CrashRestart : Duplicate});
    if (mutation == ReadsAfterRelease || mutation == MovedBeforeSessionLookup) {
      plan = aimed({OneWayLink});
      plan.workloads = {{.methods = {"incr n", "incr n", "get n"}, .clients = 8}};
    }
    plan.progress_ticks = 20'000;
    const SimulatedDeployment mutant = changing(names, mutation);
    std::optional<Violation> found;
    std::uint64_t seed = 0;
    while (seed < 200 && !found) found = mutant.simulator->run(plan, ++seed).violation;
    // The campaign shows how soon each one is found.
    std::cout << "mutation " << number << ", seed " << seed << ": "
              << (found ? found->invariant : "not found") << '\n';
    EXPECT_TRUE(found) << number;
    EXPECT_FALSE(correct.simulator->run(plan, seed).violation) << number;
  }
}

}  // namespace
}  // namespace parley::apply_test
