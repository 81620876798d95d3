// SPDX-License-Identifier: Apache-2.0
//
// Byzantine nodes in simulation. Each behaviour alone exposes a seeded bug or a violated
// assumption, and the correct programs withstand all of them.
#include <unistd.h>

#include <fstream>
#include <iterator>

#include "apps/parley/campaign/plan_toml.h"
#include "apps/parley/campaign/trace_files.h"
#include "tests/fixtures/simulated_deployment.h"
#include "tests/support/repetitions.h"

namespace parley::byzantine_test {
namespace {

std::string text_of_file(const std::string& path) {
  std::ifstream in{source_root() + '/' + path};
  return {std::istreambuf_iterator<char>{in}, {}};
}

struct Variant {
  /// Replaces each occurrence of a text in broadcast.mommie.
  std::vector<std::pair<std::string, std::string>> edits{};
  std::string authentication = R"("hmac_sha256")";
  std::string non_repudiation = R"("ideal")";
};

/// broadcast.mommie on n1 to n4, with n1 as the sender. The notary runs no program.
std::unique_ptr<SimulatedDeployment> broadcast(const Variant& variant = {}) {
  std::string source = text_of_file("tests/sim/byzantine/broadcast.mommie");
  for (const auto& [old_text, new_text] : variant.edits) {
    std::size_t at = source.find(old_text);
    EXPECT_NE(at, std::string::npos) << old_text;
    for (; at != std::string::npos; at = source.find(old_text, at + new_text.size())) {
      source.replace(at, old_text.size(), new_text);
    }
  }
  const std::filesystem::path folder = std::filesystem::path{::testing::TempDir()} /
                                       ("parley_byzantine_" + std::to_string(::getpid()));
  std::filesystem::create_directories(folder);
  std::ofstream{folder / "broadcast.mommie"} << source;
  std::ofstream{folder / "broadcast.toml"} << R"(schema = 1
[deployment]
name = "broadcast"
data_dir = "var"
[principals]
n1 = { address = "127.0.0.1:7101" }
n2 = { address = "127.0.0.1:7102" }
n3 = { address = "127.0.0.1:7103" }
n4 = { address = "127.0.0.1:7104" }
notary = { address = "127.0.0.1:7105" }
[groups]
nodes = ["n1", "n2", "n3", "n4"]
[[program]]
name = "broadcast"
source = "broadcast.mommie"
constants = { N = "nodes", sender = "n1" }
store = "journal"
[[authentication]]
between = "* <-> *"
mechanisms = [)" << variant.authentication << R"(]
[[non_repudiation]]
between = "nodes <-> nodes"
mechanism = )" << variant.non_repudiation << '\n';
  auto lab = std::make_unique<SimulatedDeployment>((folder / "broadcast.toml").string());
  std::filesystem::remove_all(folder);
  return lab;
}

/// No other fault, so that a violation is the work of the behaviour.
Plan only(Behaviour behaviour, std::vector<std::string> among, std::uint32_t count = 1) {
  Plan plan;
  plan.swarm = false;
  plan.hurt_ticks = 40;
  plan.progress_ticks = 12'000;
  plan.byzantine = {count, std::move(among), std::vector{behaviour}};
  return plan;
}

/// tests/sim/byzantine/mistakes.py has the searches of full length.
constexpr std::uint32_t short_search = 1'000;

Plan plan_in(const std::string& file) {
  const std::string path = "tests/sim/byzantine/" + file;
  Plan plan = read_plan({path, text_of_file(path)}).plan.value();
  plan.byzantine.steer_steps = short_search;
  return plan;
}

/// Stops at the first violation.
CampaignReport campaign(const SimulatedDeployment& lab, const Plan& plan, std::uint64_t seeds) {
  CampaignReport report;
  if (lab.simulator == nullptr) return report;
  const Status fits = lab.simulator->check(plan);
  EXPECT_TRUE(fits.ok()) << fits.error().message;
  for (std::uint64_t seed = 1; fits.ok() && seed <= seeds && report.violations.empty(); ++seed) {
    report.add(lab.simulator->run(plan, seed));
  }
  return report;
}

std::string violated(const CampaignReport& report) {
  return report.violations.empty() ? "" : report.violations.front().violation.value().invariant;
}

std::string failure(const CampaignReport& report) {
  if (report.violations.empty()) return report.runs == 0 ? "nothing ran" : "";
  const RunReport& run = report.violations.front();
  return "seed " + std::to_string(run.seed) + ": " + run.violation.value().message;
}

/// The plan finds the seeded bug, and nothing in the same seeds of the correct program.
void expect_caught(const Variant& bug, const Plan& plan, const std::string& property) {
  const CampaignReport report = campaign(*broadcast(bug), plan, 400);
  EXPECT_EQ(violated(report), property) << failure(report);
  Variant correct = bug;
  correct.edits.clear();
  EXPECT_EQ(failure(campaign(*broadcast(correct), plan, report.runs)), "");
}

Variant small_echo_quorum() {
  return {.edits = {{"[N >= 3, ME, NOONE] Echo", "[N >= 2, ME, NOONE] Echo"},
                    {"[N >= 3, ME, NOONE] Ready", "[N >= 2, ME, NOONE] Ready"}}};
}

/// A node delivers on a quorum of echoes, which other nodes may never see.
Variant no_amplification() {
  return {.edits = {{"[N >= 3, ME, NOONE] Ready", "[N >= 3, ME, NOONE] Echo"}}};
}

TEST(ByzantineTest, EquivocationSplitsQuorumsThatAreTooSmall) {
  expect_caught(small_echo_quorum(), only(Behaviour::Equivocate, {"n1"}), "Agreement");
}

TEST(ByzantineTest, TwinsSplitQuorumsThatAreTooSmall) {
  expect_caught(small_echo_quorum(), only(Behaviour::Twins, {"n1"}), "Agreement");
}

TEST(ByzantineTest, AnInventedStatementDeceivesANodeThatTrustsOneIssuer) {
  expect_caught({.edits = {{"[N >= 2, ME, NOONE] Ready", "[N >= 1, ME, NOONE] Ready"}}},
                only(Behaviour::Invent, {"n2"}), "Integrity");
}

TEST(ByzantineTest, InventedNumbersAreExtreme) {
  expect_caught({.edits = {{"NOONE] Hello\n", "NOONE] Hello hello\n"},
                           {"greetings[n] <- 1;",
                            "greetings[ME] <- IF hello.round > 4000000000 THEN 2 ELSE 1;"}}},
                only(Behaviour::Invent, {"n2"}), "GreetedOnce");
}

TEST(ByzantineTest, ASmallCertificatePassesAProofTypeThatIsTooWeak) {
  expect_caught({.edits = {{"Settled = PROOF [N >= 3]", "Settled = PROOF [N >= 1]"},
                           {"WHEN PROOF [N >= 3]", "WHEN PROOF [N >= 1]"}}},
                only(Behaviour::ForgeCertificates, {"n2"}), "Agreement");
}

TEST(ByzantineTest, ForgedSignaturesInCertificatesAreRejected) {
  const CampaignReport report =
      campaign(*broadcast(), only(Behaviour::ForgeCertificates, {"nodes"}), 10);
  EXPECT_EQ(failure(report), "");
  EXPECT_TRUE(report.notes.contains("kernel_evidence_rejected"));
}

TEST(ByzantineTest, WithholdingStarvesANodeThatNobodyHelps) {
  expect_caught(no_amplification(), only(Behaviour::Withhold, {"n1"}), "Totality");
}

TEST(ByzantineTest, PartialMacVectorsStarveANodeThatNobodyHelps) {
  Variant bug = no_amplification();
  bug.authentication = R"("mac_vector")";
  expect_caught(bug, only(Behaviour::PartialMacs, {"n1"}), "Totality");
}

// Goal: every Hello is acknowledged long before the first crash, so only a replay repeats it.
TEST(ByzantineTest, AReplayedStatementLooksNewAfterARestart) {
  const Variant bug{.edits = {{"greetings[n] <- 1;", "greetings[n] <- 1 + restarts;"}},
                    .authentication = R"("mac_vector")"};
  Plan plan = only(Behaviour::Replay, {"n2"});
  plan.hurt_ticks = 1'500;
  plan.faults = {{.fault = FaultClass::CrashRestart, .ticks = {1'000, 1'500}}};
  expect_caught(bug, plan, "GreetedOnce");
  plan.byzantine.behaviours.emplace();
  EXPECT_EQ(failure(campaign(*broadcast(bug), plan, repetitions(10))), "");
}

// Goal: a node of a backend for crashes believes its peers about its own disk when it restarts.
TEST(ByzantineTest, CorruptRuntimeMessagesStopTheNodesOfABackendForCrashes) {
  const SimulatedDeployment lab{"byzantine/multi_paxos.toml"};
  Plan plan = only(Behaviour::CorruptRuntime, {});
  plan.workloads = {{.asking = Asking::Call, .clients = 1}};
  plan.faults = {{.fault = FaultClass::CrashRestart}};
  plan.hurt_ticks = 600;
  // Such a backend also believes a corrupted result, which an earlier seed may show.
  const auto stops = [&](std::uint64_t seed) {
    const RunReport run = lab.simulator->run(plan, seed);
    return run.violation && run.violation->invariant == "progress_after_heal";
  };
  std::uint32_t runs = 1;
  while (runs <= 100 && !stops(runs)) ++runs;
  EXPECT_LE(runs, 100U);
  plan.byzantine.behaviours.emplace();
  EXPECT_EQ(failure(campaign(lab, plan, runs)), "");
}

TEST(ByzantineTest, AByzantineNodeMayAlsoHostABackendThatWritesInTheBackground) {
  Plan plan = only(Behaviour::Replay, {});
  plan.workloads = {{.asking = Asking::Call, .clients = 1}};
  plan.expect_agreement = plan.expect_progress = false;
  plan.progress_ticks = 3'000;
  EXPECT_EQ(campaign(SimulatedDeployment{"steady.toml"}, plan, 1).callers_done, 1U);
}

TEST(ByzantineTest, ACompromisedThirdPartySpeaksForCorrectNodes) {
  const auto lab = broadcast({.non_repudiation = R"({ use = "ttp", party = "notary" })"});
  const CampaignReport report = campaign(*lab, only(Behaviour::ThirdParty, {}, 0), 50);
  ASSERT_EQ(violated(report), "Integrity") << failure(report);
  EXPECT_EQ(report.violations.front().byzantine, std::vector<std::string>{"notary"});
  EXPECT_EQ(failure(campaign(*lab, only(Behaviour::Equivocate, {"n1"}), 3)), "");
}

TEST(ByzantineTest, MoreThanFColludingNodesBreakACorrectProgram) {
  for (const Behaviour behaviour : {Behaviour::Equivocate, Behaviour::Twins}) {
    Plan plan = only(behaviour, {"n1", "n2"}, 2);
    plan.expect_progress = false;
    EXPECT_EQ(violated(campaign(*broadcast(), plan, 200)), "Agreement") << name_of(behaviour);
  }
}

Plan swarm() {
  Plan plan = default_plan();
  plan.byzantine.count = 1;
  plan.byzantine.steer_steps = short_search;
  return plan;
}

TEST(ByzantineTest, ACorrectProgramWithstandsEveryBehaviour) {
  const CampaignReport report = campaign(*broadcast(), swarm(), campaign_seeds(repetitions(200)));
  EXPECT_EQ(failure(report), "");
  EXPECT_EQ(report.behaviours.size(), behaviour_names.size() - 1);
  for (const auto& [behaviour, verdict] : report.behaviours) {
    EXPECT_GT(verdict.actions, 0U) << name_of(behaviour);
  }
}

TEST(ByzantineTest, ShrinkingKeepsOnlyTheBehaviourThatMatters) {
  const auto lab =
      broadcast({.edits = {{"[N >= 2, ME, NOONE] Ready", "[N >= 1, ME, NOONE] Ready"}}});
  Plan plan = only(Behaviour::Invent, {"n2"});
  plan.byzantine.behaviours = {Behaviour::Invent, Behaviour::Replay, Behaviour::CorruptRuntime};
  // Dropping a behaviour changes the schedule, so the same seed need not fail without it.
  bool alone = false;
  for (std::uint64_t seed = 1; seed <= 100 && !alone; ++seed) {
    const RunReport run = lab->simulator->run(plan, seed);
    if (!run.violation) continue;
    const Plan smaller = shrink(*lab->simulator, plan, seed, *run.violation);
    const auto left = smaller.byzantine.behaviours.value_or(std::vector<Behaviour>{});
    EXPECT_EQ(std::ranges::count(left, Behaviour::Invent), 1) << seed;
    alone = left.size() == 1;
  }
  EXPECT_TRUE(alone);
}

TEST(ByzantineTest, EqualSeedsGiveEqualRunsAndOnlyCorrectNodesAreTraced) {
  const auto lab = broadcast();
  ASSERT_NE(lab->simulator, nullptr);
  Plan plan = swarm();
  plan.byzantine.among = {"n1"};
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    TraceFiles traces{lab->simulator->tables()};
    const RunReport traced = lab->simulator->run(plan, seed, &traces);
    const RunReport again = lab->simulator->run(plan, seed);
    EXPECT_EQ(traced.digest, again.digest);
    EXPECT_EQ(traced.behaviours, again.behaviours);
    EXPECT_GE(traces.lives().size(), 4U);
    for (const TraceFiles::Life& life : traces.lives()) EXPECT_NE(life.node, PrincipalId{0});
  }
}

TEST(ByzantineTest, APlanThatDoesNotFitTheDeploymentIsRefused) {
  const auto refusal = [](const SimulatedDeployment& lab, const Plan& plan) {
    if (lab.simulator == nullptr) return std::string{};
    const Status fits = lab.simulator->check(plan);
    return fits.ok() ? std::string{} : fits.error().message;
  };
  const auto lab = broadcast();
  ASSERT_NE(lab->simulator, nullptr);
  const std::pair<Plan, std::string> cases[] = {
      {only(Behaviour::Twins, {"n9"}), "expected a principal or a group, found 'n9'"},
      {only(Behaviour::Twins, {"notary"}), "found 'notary'"},
      {only(Behaviour::Twins, {"n1"}, 2), "expected at most 1"},
      {only(Behaviour::ThirdParty, {}), "expected a mechanism with a trusted third party"},
  };
  for (const auto& [plan, text] : cases) {
    EXPECT_NE(refusal(*lab, plan).find(text), std::string::npos) << refusal(*lab, plan);
  }
  EXPECT_NE(refusal(SimulatedDeployment{"register.toml"}, swarm()).find(".mommie program"),
            std::string::npos);
  EXPECT_NE(refusal(SimulatedDeployment{"byzantine/pbft.toml"}, only(Behaviour::Twins, {"g1"}))
                .find("trusted clients"),
            std::string::npos);
}

class ByzantineBackendTest : public ::testing::TestWithParam<std::string> {
 protected:
  const SimulatedDeployment lab_{"byzantine/" + GetParam() + ".toml"};
  Plan plan_ = plan_in(GetParam() + "_plan.toml");
};

TEST_P(ByzantineBackendTest, ToleratesOneByzantineReplicaOfFour) {
  const CampaignReport report =
      campaign(lab_, plan_, std::max<std::uint64_t>(repetitions(100), 20));
  EXPECT_EQ(failure(report), "");
  EXPECT_EQ(report.callers_done, report.callers);
  for (const auto& [behaviour, verdict] : report.behaviours) {
    EXPECT_GT(verdict.actions, 0U) << name_of(behaviour);
  }
}

TEST_P(ByzantineBackendTest, LosesSafetyWithTwoByzantineReplicasOfFour) {
  plan_.byzantine.count = 2;
  plan_.expect_progress = false;
  plan_.progress_ticks = 1'000;
  EXPECT_NE(violated(campaign(lab_, plan_, 300)), "");
}

TEST_P(ByzantineBackendTest, StorageFaultsMakeAtMostOneReplicaOfFourForgetItsVotes) {
  plan_.byzantine = {};
  plan_.swarm = false;
  plan_.hurt_ticks = 750;
  plan_.faults = {{.fault = FaultClass::BitRot, .every_ticks = 50}};
  EXPECT_EQ(violated(campaign(lab_, plan_, 4)), "");
}

INSTANTIATE_TEST_SUITE_P(Backends, ByzantineBackendTest, ::testing::Values("pbft", "hotstuff"),
                         [](const auto& each) { return each.param; });

}  // namespace
}  // namespace parley::byzantine_test
