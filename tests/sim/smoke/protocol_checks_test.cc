// SPDX-License-Identifier: Apache-2.0
//
// The simulator checks a .pf program by what its source says. The barrier is the one of
// docs/protocols/properties-checks.md.
#include <gtest/gtest.h>

#include <fstream>

#include "apps/parley/campaign/campaign.h"
#include "apps/parley/campaign/checks_report.h"
#include "tests/fixtures/mommie_sources.h"
#include "tests/fixtures/simulated_deployment.h"

namespace parley::protocol_checks_test {
namespace {

std::string replaced(std::string text, std::string_view from, std::string_view to) {
  const std::size_t at = text.find(from);
  EXPECT_NE(at, std::string::npos) << from;
  return at == std::string::npos ? text : text.replace(at, from.size(), to);
}

class ProtocolChecksTest : public testing::Test {
 protected:
  ~ProtocolChecksTest() override { std::filesystem::remove_all(directory_); }

  CampaignReport simulate(const std::string& source, std::uint32_t seeds = 4,
                          std::string_view more_keys = "") const {
    std::filesystem::create_directories(directory_);
    std::ofstream{directory_ / "barrier.pf"} << source;
    std::ofstream{directory_ / "barrier.toml"} << documented("toml") << more_keys;
    const SimulatedDeployment lab{directory_ / "barrier.toml"};
    if (lab.simulator == nullptr) return {};
    Plan plan = hierarchy_plan();
    plan.progress_ticks = 20'000;
    return run_campaign(*lab.simulator, plan, {.first_seed = 1, .seeds = seeds, .jobs = 1},
                        [](const CampaignReport&) {});
  }

  static std::string documented(const std::string& language) {
    return mommie::documented("protocols/properties-checks.md", language).at(0);
  }
  static std::string verdict(const CampaignReport& report) {
    return report.violations.empty() ? "none" : report.violations.front().violation->invariant;
  }
  static CheckTally tally(const CampaignReport& report, std::string_view name) {
    for (const CheckTally& check : report.checks) {
      if (check.instance == "barrier" && check.name == name) return check;
    }
    ADD_FAILURE() << "the report lacks '" << name << "':\n" << checks_text(report.checks);
    return {};
  }

  const std::string barrier_ = documented("pf");
  const std::string hasty_ = replaced(barrier_, "children(min)", "children(max)");
  const std::filesystem::path directory_ =
      std::filesystem::path{build_root()} / "protocol_checks" /
      testing::UnitTest::GetInstance()->current_test_info()->name();
};

TEST_F(ProtocolChecksTest, TheBarrierPassesAndItsChecksAreListed) {
  const CampaignReport report = simulate(barrier_);
  EXPECT_EQ(verdict(report), "none");
  EXPECT_GT(tally(report, "all_arrived").evaluations, 0U);
  EXPECT_EQ(tally(report, "opens").runs_reached, 4U);
}

TEST_F(ProtocolChecksTest, AWrongBarrierFailsUnderAnyName) {
  for (const char* name : {"protocol Barrier", "protocol Cleanup", "protocol CoordinatedPhases"}) {
    EXPECT_EQ(verdict(simulate(replaced(hasty_, "protocol Barrier", name), 2)), "all_arrived");
  }
}

TEST_F(ProtocolChecksTest, AnHeirIsHeldToTheChecksOfItsBase) {
  EXPECT_EQ(verdict(simulate(hasty_ + "protocol Heir : Barrier {}", 2)), "all_arrived");
}

TEST_F(ProtocolChecksTest, RandomInputsAreCheckedWithoutAWorkload) {
  EXPECT_EQ(verdict(simulate(replaced(hasty_, "WORKLOAD INPUT Arrive AT ALL;", ""), 10)),
            "all_arrived");
}

TEST_F(ProtocolChecksTest, ABarrierThatNeverOpensViolatesItsProperty) {
  const CampaignReport report =
      simulate(replaced(barrier_, "on update Open(assign k): Release(k);", ""), 1);
  EXPECT_EQ(verdict(report), "opens");
  EXPECT_EQ(tally(report, "all_arrived").evaluations, 0U);
}

TEST_F(ProtocolChecksTest, AProtocolWithoutChecksIsNotJudgedByItsName) {
  const CampaignReport report = simulate(R"(protocol Cleanup {
    interface { callback Receive(int m); Cleanup(int m); }
    properties { intset Have; }
    bindings { on Receive(m): Have += m; on update Have(add A): foreach (m in A) Cleanup(m); }
    rules { Have ∪= children(∪).Have; }
  })");
  EXPECT_EQ(verdict(report), "none");
  EXPECT_NE(tally(report, "").why_not.find("nothing about its outputs was checked"),
            std::string::npos);
}

TEST_F(ProtocolChecksTest, AnswersAreNotCheckedWhereNoComponentGivesThem) {
  const CampaignReport report =
      simulate(mommie::file_content(source_root() + "/apps/examples/two_phase_commit_tokens/"
                                                    "two_phase_commit_tokens.pf"),
               1, "\nstore = 'journal'\n");
  EXPECT_EQ(verdict(report), "none");
  EXPECT_NE(tally(report, "").why_not.find("no `component`"), std::string::npos);
}

TEST_F(ProtocolChecksTest, ACallThatIsTooLargeLeavesTheRunUndecided) {
  const CampaignReport report = simulate(
      replaced(barrier_, "Release(k);", "foreach (m in {1..k * 1000000000}) Release(m);"), 1);
  EXPECT_EQ(tally(report, "all_arrived").runs_undecided, 1U);
}

}  // namespace
}  // namespace parley::protocol_checks_test
