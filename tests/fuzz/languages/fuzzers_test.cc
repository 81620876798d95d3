// SPDX-License-Identifier: Apache-2.0
#include "tests/fuzz/expect_to_hold.h"

namespace parley::fuzz {
namespace {

class LanguageFuzzerTest : public ::testing::TestWithParam<Fuzzer> {};

TEST_P(LanguageFuzzerTest, HoldsForItsSeedsAndTheirMutants) {
  expect_to_hold(GetParam());
}

INSTANTIATE_TEST_SUITE_P(Languages, LanguageFuzzerTest, ::testing::ValuesIn(language_fuzzers()),
                         ::testing::PrintToStringParamName());

}  // namespace
}  // namespace parley::fuzz
