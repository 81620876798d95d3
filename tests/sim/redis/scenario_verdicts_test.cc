// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "apps/lab/matrix/scenarios.h"
#include "core/api/plugin.h"

namespace parley::matrix {
namespace {

TEST(ScenarioVerdictsTest, ARefusalMustMatchTheDeclaredGuarantees) {
  using enum Verdict;
  const auto verdict = [](Verdict observed, std::uint64_t guarantees) {
    return check_against_capabilities({observed}, Capability::Repair,
                                      {"mine", PARLEY_GUARANTEE_LOG | guarantees})
        .verdict;
  };
  EXPECT_EQ(verdict(Works, PARLEY_GUARANTEE_RECOVERS), Works);
  EXPECT_EQ(verdict(Refused, PARLEY_GUARANTEE_RECOVERS), Fails);
  EXPECT_EQ(verdict(Works, PARLEY_GUARANTEE_PARTITIONS), Wrong);
  EXPECT_EQ(verdict(Refused, PARLEY_GUARANTEE_PARTITIONS), Refused);
  EXPECT_EQ(verdict(Refused, 0), Fails);
  EXPECT_EQ(verdict(Fails, 0), Fails);
}

TEST(ScenarioVerdictsTest, AnIncompleteReplyIsLeftInItsBuffer) {
  std::string_view whole = "*2\r\n$4\r\na\r\nb\r\n:7\r\n";
  for (std::size_t size = 0; size < whole.size(); ++size) {
    std::string_view part = whole.substr(0, size);
    EXPECT_FALSE(resp::take_flat_reply(part));
    EXPECT_EQ(part.size(), size);
  }
  EXPECT_EQ(resp::take_flat_reply(whole).value().texts, (Words{"a\r\nb", "7"}));
  EXPECT_EQ(whole, "");
}

}  // namespace
}  // namespace parley::matrix
