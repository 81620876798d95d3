// SPDX-License-Identifier: Apache-2.0
#include "apps/control/health/condition.h"

#include <gtest/gtest.h>

namespace parley {
namespace {

TEST(ConditionTest, EveryKindFindsItsRule) {
  for (const ConditionRule& rule : condition_rules()) EXPECT_EQ(&rule_of(rule.kind), &rule);
}

}  // namespace
}  // namespace parley
