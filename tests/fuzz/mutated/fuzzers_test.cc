// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <set>

#include "core/base/digest.h"
#include "tests/fuzz/expect_to_hold.h"

namespace parley::fuzz {
namespace {

class FuzzerTest : public ::testing::TestWithParam<Fuzzer> {};

TEST_P(FuzzerTest, HoldsForItsSeedsAndTheirMutants) {
  expect_to_hold(GetParam());
}

INSTANTIATE_TEST_SUITE_P(Server, FuzzerTest, ::testing::ValuesIn(server_fuzzers()),
                         ::testing::PrintToStringParamName());

// Goal: a harness that finds nothing is itself found out.
TEST(CanaryTest, ThePlantedBugIsFound) {
  for (const Bytes& bytes : canary().seeds()) ASSERT_EQ(canary().run(bytes), accepted);
  const auto broken = run_mutated(canary(), mutation_seed);
  EXPECT_TRUE(broken);
}

TEST(MutationTest, EqualSeedsGiveEqualMutants) {
  const auto mutants = [](std::uint64_t from) {
    Prng prng(from);
    Bytes bytes = to_bytes("an example of some length");
    Fingerprint sum;
    for (int i = 0; i < 1000; ++i) {
      mutate(bytes, view_of("another"), prng);
      sum.add(bytes);
    }
    return sum.value();
  };
  EXPECT_EQ(mutants(1), mutants(1));
  EXPECT_NE(mutants(1), mutants(2));
}

TEST(MutationTest, AlmostEveryMutantIsNew) {
  Prng prng(mutation_seed);
  std::set<Bytes> seen;
  for (int i = 0; i < 1000; ++i) {
    Bytes bytes = to_bytes("an example of some length");
    mutate(bytes, view_of("another"), prng);
    seen.insert(bytes);
  }
  EXPECT_GT(seen.size(), 500u);
}

}  // namespace
}  // namespace parley::fuzz
