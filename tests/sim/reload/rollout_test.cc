// SPDX-License-Identifier: Apache-2.0
//
// Simulated clusters change their mechanism, dissemination and key epoch node by node.
#include <gtest/gtest.h>

#include "apps/host/deployment/read_deployment.h"
#include "apps/lab/conformance/default_config.h"
#include "apps/parley/campaign/campaign.h"
#include "core/loader/loader.h"
#include "core/loader/sha256.h"
#include "tests/fixtures/finished_callers.h"
#include "tests/support/directories.h"
#include "tests/support/repetitions.h"

namespace parley {
namespace {

/// Counts what the nodes of a run take in.
class InputCounts final : public StepListener {
 public:
  void on_step(PrincipalId /*node*/, Duration /*at*/, const NodeInput& input,
               const std::vector<std::uint64_t>& /*chosen*/,
               const NodeOutput& /*output*/) override {
    reloads += std::holds_alternative<Reload>(input) ? 1u : 0u;
    dropped += std::holds_alternative<Dropped>(input) ? 1u : 0u;
  }
  void on_deployed(PrincipalId /*node*/, const Deployment& /*deployment*/) override { ++deployed; }

  std::size_t reloads = 0;
  std::size_t deployed = 0;
  std::size_t dropped = 0;
};

class RolloutTest : public ::testing::TestWithParam<const char*> {
 protected:
  void SetUp() override {
    const std::vector<std::filesystem::path> directories{build_root() + "/plugins"};
    const PluginScan scan = scan_plugins(directories);
    const DeploymentReading reading =
        read_deployment(std::filesystem::path{source_root()} / GetParam(), schemas_of(scan));
    ASSERT_TRUE(reading.ok()) << reading.report();
    catalogue_ = load_plugins(scan).catalogue;
    for (const auto& program : reading.programs) {
      if (program) catalogue_.add(*program);
    }
    first_ = *reading.deployment;
  }

  PluginUse use(parley_kind kind, const std::string& name) const {
    return {name, default_config(*catalogue_.find(kind, name)->descriptor)};
  }

  Deployment version(const std::vector<std::string>& mechanisms, std::uint64_t epoch,
                     bool staged) const {
    Deployment next = first_;
    next.key_epoch = epoch;
    for (AuthenticationRule& rule : next.authentication) {
      rule.mechanisms.clear();
      for (const std::string& name : mechanisms) {
        rule.mechanisms.push_back(use(PARLEY_KIND_AUTHENTICATOR, name));
      }
    }
    next.dissemination.clear();
    if (staged) {
      next.dissemination.push_back({next.authentication.front().scope,
                                    {{use(PARLEY_KIND_DISSEMINATOR, "optimistic_quorum"), 10ms}}});
    }
    return next;
  }

  /// To signatures and back, with three key rotations.
  std::vector<Deployment> versions() const {
    return {version({"hmac_sha256"}, 2, true), version({"hmac_sha256", "ed25519"}, 2, false),
            version({"ed25519"}, 3, true), version({"hmac_sha256", "ed25519"}, 3, true),
            version({"hmac_sha256"}, 4, false)};
  }

  Result<std::shared_ptr<const Simulator>> simulator(std::vector<Deployment> reloads) const {
    return Simulator::make(first_, catalogue_, &sha256, {.reloads = std::move(reloads)});
  }

  Catalogue catalogue_;
  Deployment first_;
};

TEST_P(RolloutTest, InvariantsAndProgressHoldUnderEveryFaultClass) {
  const auto made = simulator(versions());
  ASSERT_TRUE(made.ok()) << made.error().message;
  const std::uint64_t seeds = campaign_seeds(repetitions(300));
  const CampaignReport report =
      run_campaign(**made, default_plan(), {.first_seed = 1, .seeds = seeds, .jobs = 2},
                   [](const CampaignReport&) {});
  for (const RunReport& run : report.violations) {
    ADD_FAILURE() << "seed " << run.seed << ": " << run.violation->invariant << ": "
                  << run.violation->message;
  }
  EXPECT_EQ(report.runs, seeds);
  expect_finished_callers(report);
}

TEST_P(RolloutTest, WithoutFaultsEveryNodeReloadsAndNoFrameIsRejected) {
  const auto made = simulator(versions());
  ASSERT_TRUE(made.ok()) << made.error().message;
  Plan plan = default_plan();
  plan.faults.clear();
  plan.hurt_ticks = 3'000;  // Each version outlasts the delay of a frame.
  for (std::uint64_t seed = 1; seed <= 2; ++seed) {
    InputCounts counts;
    const RunReport run = (*made)->run(plan, seed, &counts);
    EXPECT_FALSE(run.violation) << seed;
    EXPECT_EQ(counts.reloads, versions().size() * first_.principals.size());
    EXPECT_EQ(counts.deployed, counts.reloads);
    EXPECT_EQ(counts.dropped, 0u);
    EXPECT_EQ((*made)->run(plan, seed).digest, run.digest);
  }
}

TEST_P(RolloutTest, AVersionThatANodeWouldRefuseIsRefused) {
  const auto made = simulator({version({"ed25519"}, 1, false)});
  ASSERT_FALSE(made.ok());
  EXPECT_NE(made.error().message.find("takes two steps"), std::string::npos);
}

INSTANTIATE_TEST_SUITE_P(Deployments, RolloutTest,
                         ::testing::Values("configs/kv.toml", "configs/register.toml",
                                           "configs/reliable_broadcast.toml"),
                         [](const auto& row) {
                           return std::filesystem::path{row.param}.stem().string();
                         });

}  // namespace
}  // namespace parley
