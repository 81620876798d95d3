// SPDX-License-Identifier: Apache-2.0
//
// References by digest, and evidence, under every fault class.
#include <gtest/gtest.h>

#include "apps/lab/world/keys.h"
#include "core/kernel/evidence.h"
#include "core/kernel/kernel_notes.h"
#include "tests/fixtures/simulated_deployment.h"

namespace parley {
namespace {

/// Judges whatever a node finds out, with the keys of another.
class Judge final : public StepListener {
 public:
  explicit Judge(const Tables& tables) : tables_(tables), keys_(tables) {}

  void on_step(PrincipalId node, Duration /*at*/, const NodeInput& /*input*/,
               const std::vector<std::uint64_t>& /*chosen*/, const NodeOutput& output) override {
    for (const NodeOutput::Told& told : output.outputs) {
      if (told.port != port_evidence) continue;
      const std::optional<Evidence> evidence = decode_evidence(told.value);
      ASSERT_TRUE(evidence.has_value());
      const PrincipalId other{(node.value + 1) % 3};
      const Judgement judgement = judge(*evidence, tables_, keys_.of(other));
      EXPECT_EQ(judgement.verdict, Judgement::Verdict::Convicts) << judgement.reason;
      // Who follows the program makes claims, and takes each oath once, whatever happens to it.
      EXPECT_EQ(evidence->audit, "OneClaim");
      ++convictions;
    }
  }

  int convictions = 0;

 private:
  const Tables& tables_;
  SimulatedKeys keys_;
};

TEST(StatementsSimulation, LiarsAreConvictedAndNobodyElse) {
  const SimulatedDeployment lab{"letters.toml"};
  ASSERT_NE(lab.simulator, nullptr);
  Judge judge{lab.simulator->tables()};
  std::uint64_t demanded = 0;
  // The input `lie` violates an AUDIT on purpose, which would end the run.
  Plan plan = default_plan();
  plan.varies_inputs = false;
  EXPECT_EQ(lab.simulator->run(plan, 1).violation.value_or(Violation{}).invariant, "OneClaim");
  plan.expect_agreement = false;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const RunReport run = lab.simulator->run(plan, seed, &judge);
    EXPECT_FALSE(run.violation.has_value()) << seed << ": " << run.violation->message;
    const auto found = run.notes.find(kernel_notes::demanded.name);
    if (found != run.notes.end()) demanded += found->second;
  }
  EXPECT_GT(judge.convictions, 0);
  EXPECT_GT(demanded, 0u);
}

}  // namespace
}  // namespace parley
