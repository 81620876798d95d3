// SPDX-License-Identifier: Apache-2.0
//
// single_paxos refines the ADO model in every behaviour within bounds: what it notes
// is a part of the states, hence there are more of them than without.
#include "tests/explore/backends/explored_register.h"
#include "tests/support/directories.h"

namespace parley::testing::single_paxos_refinement_test {
namespace {

const std::string plugin = build_root() + "/plugins/backend/single_paxos.so";

TEST(SinglePaxosRefinementTest, ThreeAcceptorsAndTwoProposersRefine) {
  const ExploredRegister deployed{plugin, 3};
  ExploreOptions options = deployed.options({"put a", "put b"});
  options.refinement = true;
  const Exploration found = explore(deployed.system(), options);
  EXPECT_TRUE(found.exhausted());
  EXPECT_EQ(found.states, 691'026u);
}

TEST(SinglePaxosRefinementTest, AProposerMayCrashAnywhereAndTryAgain) {
  const ExploredRegister deployed{plugin, 3};
  ExploreOptions options = deployed.options({"put a"});
  options.crashes = 1;
  options.attempts = 2;
  options.duplicates = true;
  options.refinement = true;
  const Exploration found = explore(deployed.system(), options);
  EXPECT_TRUE(found.exhausted());
  EXPECT_EQ(found.states, 115'722u);
}

TEST(SinglePaxosRefinementTest, NamesOfPrincipalsAreNotExchanged) {
  const ExploredRegister deployed{plugin, 3};
  ExploreOptions options = deployed.options({"put a"});
  options.refinement = true;
  options.symmetric = {PrincipalId{1}, PrincipalId{2}};
  EXPECT_TRUE(options_fault(deployed.system(), options));
}

// Goal: a mistake is found where it is made, long before anybody decides differently.
TEST(SinglePaxosRefinementTest, AForgottenPromiseIsFoundInFourSteps) {
  const ExploredRegister deployed{build_root() + "/tests/mutations/ForgetsPromise/single_paxos.so",
                                  3};
  ExploreOptions options = deployed.options({"put a", "put b"});
  options.crashes = 1;
  options.refinement = true;
  const Exploration found = explore(deployed.system(), options);
  ASSERT_TRUE(found.counterexample);
  EXPECT_EQ(found.counterexample->violation.invariant, "I9_monotone_times");
  EXPECT_EQ(found.counterexample->steps.size(), 4u);
}

}  // namespace
}  // namespace parley::testing::single_paxos_refinement_test
