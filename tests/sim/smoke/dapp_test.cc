// SPDX-License-Identifier: Apache-2.0
//
// The case studies of the .ado language under all faults, with each part on each of three backends,
// and wrong variants that the simulation must catch.
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <fstream>
#include <regex>

#include "apps/host/deployment/text_file.h"
#include "apps/parley/campaign/plan_toml.h"
#include "tests/fixtures/simulated_deployment.h"
#include "tests/support/repetitions.h"

namespace parley::dapp_simulation_test {
namespace {

namespace fs = std::filesystem;
using Edits = std::vector<std::pair<std::string, std::string>>;

const fs::path folder = source_root() + "/tests/sim/dapps";

std::string text_of_file(const fs::path& file) {
  const Result<std::string> text = read_text_file(file, 1 << 20);
  EXPECT_TRUE(text.ok()) << file;
  return text.ok() ? *text : "";
}

std::string edited(std::string text, const Edits& edits) {
  for (const auto& [from, to] : edits) {
    EXPECT_NE(text.find(from), std::string::npos) << from;
    for (std::size_t at = text.find(from); at != std::string::npos; at = text.find(from, at)) {
      text.replace(at, from.size(), to);
      at += to.size();
    }
  }
  return text;
}

/// A copy of a deployment of tests/sim/dapps and of its source. Each object takes the backend that
/// is `rotation` places after its own.
class Study {
 public:
  explicit Study(const std::string& name, std::size_t rotation = 0, const Edits& in_source = {},
                 const Edits& in_deployment = {}) {
    std::string text = edited(text_of_file(folder / (name + ".toml")), in_deployment);
    fs::create_directories(scratch_);
    std::smatch source;
    EXPECT_TRUE(std::regex_search(text, source, std::regex{R"re(source = "([^"]+\.ado)")re"}));
    const std::string path = source[1];
    std::ofstream{scratch_ / "study.ado"} << edited(text_of_file(folder / path), in_source);
    text = edited(text, {{path, "study.ado"}});
    const std::array<std::string, 3> backends{"multi_paxos", "chain", "vertical_paxos"};
    for (std::size_t i = 0; i < backends.size(); ++i) {
      text = std::regex_replace(text, std::regex{"use = \"" + backends[i]},
                                "use =  \"" + backends[(i + rotation) % backends.size()]);
    }
    std::ofstream{scratch_ / "study.toml"} << text;
    lab_ = std::make_unique<SimulatedDeployment>((scratch_ / "study.toml").string());
    fs::remove_all(scratch_);
  }

  const Simulator* simulator() const { return lab_->simulator.get(); }

  /// Stops at the first violation.
  CampaignReport run(const Plan& plan, std::uint64_t first_seed, std::uint64_t seeds) const {
    CampaignReport report;
    if (simulator() == nullptr) return report;
    EXPECT_TRUE(simulator()->check(plan).ok());
    for (std::uint64_t i = 0; i < seeds && report.violations.empty(); ++i) {
      report.add(simulator()->run(plan, first_seed + i));
    }
    return report;
  }

 private:
  fs::path scratch_ = fs::path{::testing::TempDir()} / ("dapp-" + std::to_string(::getpid()));
  std::unique_ptr<SimulatedDeployment> lab_;
};

std::string violation_of(const CampaignReport& report) {
  if (report.violations.empty()) return {};
  const RunReport& run = report.violations.front();
  const Violation violation = run.violation.value_or(Violation{});
  return violation.invariant + " in seed " + std::to_string(run.seed) + ": " + violation.message;
}

CheckTally check_named(const CampaignReport& report, const std::string& name) {
  for (const CheckTally& check : report.checks) {
    if (check.name == name && !check.instance.empty()) return check;
  }
  ADD_FAILURE() << "no check is named " << name;
  return {};
}

class DAppSimulation : public ::testing::TestWithParam<const char*> {};

TEST_P(DAppSimulation, HoldsWithEachPartOnEachBackend) {
  for (std::size_t rotation = 0; rotation < 3; ++rotation) {
    const CampaignReport report =
        Study{GetParam(), rotation}.run(default_plan(), 1 + 100 * rotation, 2 + repetitions(10));
    ASSERT_GT(report.runs, 0U);
    EXPECT_EQ(violation_of(report), "") << "rotation " << rotation;
    EXPECT_EQ(report.callers_done, report.callers);
    EXPECT_GT(check_named(report, "REFINES").evaluations, 0U);
    for (const CheckTally& check : report.checks) {
      EXPECT_EQ(check.runs_undecided, 0U) << check.name;
      EXPECT_TRUE(check.instance != "app" || check.evaluations > 0) << check.name;
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Studies, DAppSimulation,
                         ::testing::Values("kvlock", "kvlock_retry", "kvlock_free",
                                           "replicated_commit", "lease_lock", "branches"),
                         [](const auto& each) { return std::string{each.param}; });

TEST(DAppSimulationTest, APlanChoosesTheCalls) {
  const fs::path file = folder / "kvlock_free_plan.toml";
  const PlanReading reading = read_plan({file.string(), text_of_file(file)});
  ASSERT_TRUE(reading.plan.has_value());
  Plan plan = reading.plan.value_or(Plan{});
  const Study study{"kvlock_free"};
  CampaignReport report = study.run(plan, 1, 4);
  EXPECT_EQ(violation_of(report), "");
  EXPECT_GT(report.calls["app.getmeta"].ok, 0U);
  plan.workloads.front().methods = {"set(1)"};
  ASSERT_NE(study.simulator(), nullptr);
  EXPECT_FALSE(study.simulator()->check(plan).ok());
}

TEST(DAppSimulationTest, PullInvokeAndPushWorkOnABackendThatIsAProgram) {
  const std::string backend = source_root() + "/apps/examples/multi_paxos/multi_paxos.mommie";
  const Edits deployment{
      {R"(use = "multi_paxos", snapshot_after = "1KiB")", "source = \"" + backend + '"'},
      {"standby = \"r4\"\nbackend = { source", "backend = { source"}};
  CampaignReport report = Study{"branches", 0, {}, deployment}.run(default_plan(), 1, 3);
  EXPECT_EQ(violation_of(report), "");
  EXPECT_GT(report.calls["app.sum"].ok, 0U);
  EXPECT_GT(report.notes["dapp_forwarded"], 0U);
}

TEST(DAppSimulationTest, AnObjectAloneIsCheckedAgainstItsAdo) {
  Plan plan = default_plan();
  plan.workloads = {{.asking = Asking::Call, .object = "cell"}};
  const CampaignReport report = Study{"lease_lock"}.run(plan, 1, 3);
  EXPECT_EQ(violation_of(report), "");
  EXPECT_GT(check_named(report, "linearizable").evaluations, 0U);
  EXPECT_EQ(check_named(report, "REFINES").evaluations, 0U);
}

TEST(DAppSimulationTest, ARunThatRefusesEverythingChecksNoRefinement) {
  const Edits always_busy{{"if (now < expires)", "if (now >= 0)"},
                          {"return cell.peek()!;", "if (cell.peek()! == 0) { refuse; } return 1;"}};
  CampaignReport report = Study{"lease_lock", 0, always_busy}.run(default_plan(), 1, 2);
  EXPECT_EQ(report.calls["app.add"].ok, 0U);
  EXPECT_GT(report.calls["app.add"].refused, 0U);
  EXPECT_EQ(check_named(report, "REFINES").evaluations, 0U);
  EXPECT_EQ(check_named(report, "REFINES").why_not, "no call succeeded");
}

struct Mistake {
  const char* name;
  const char* study;
  Edits in_source;
  Edits in_deployment;
  std::string caught_by;
};

class WrongDAppSimulation : public ::testing::TestWithParam<Mistake> {};

TEST_P(WrongDAppSimulation, IsCaught) {
  const Mistake& mistake = GetParam();
  const Study study{mistake.study, 0, mistake.in_source, mistake.in_deployment};
  ASSERT_FALSE(HasFailure());
  const std::string found = violation_of(study.run(default_plan(), 1, 1'000));
  EXPECT_TRUE(found.starts_with(mistake.caught_by + ' ')) << found;
}

INSTANTIATE_TEST_SUITE_P(
    Variants, WrongDAppSimulation,
    ::testing::Values(
        Mistake{"RefusalIsAPlainReturn",
                "kvlock",
                {{"if (NOT ok) { refuse; }\n    write:", "if (NOT ok) { return; }\n    write:"}},
                {},
                "REFINES"},
        Mistake{"AbortLeaksTheLock", "kvlock", {}, {{"\"KVLock\"", "\"KVLockAbort\""}}, "NoLeak"},
        Mistake{
            "AFailedPrepareCountsAsYes",
            "replicated_commit",
            {{"if (vote == FAIL) { commit := FALSE; }", "if (vote == FAIL) { commit := TRUE; }"}},
            {},
            "Voted"},
        Mistake{"TheCellIgnoresTheFence",
                "lease_lock",
                {{"if (token < fence) { return FALSE; }", ""}},
                {},
                "REFINES"},
        Mistake{"AnExpressionIsUndefined",
                "lease_lock",
                {{"return before + amount;", "return before DIV (amount - amount);"}},
                {},
                "procedure_defined"}),
    [](const auto& each) { return std::string{each.param.name}; });

}  // namespace
}  // namespace parley::dapp_simulation_test
