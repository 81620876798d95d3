// SPDX-License-Identifier: Apache-2.0
#include "apps/control/health/condition.h"

#include <gtest/gtest.h>

#include <fstream>

#include "tests/support/directories.h"

namespace parley {
namespace {

TEST(ConditionTest, TheManualListsEveryConditionWithItsEffect) {
  std::ifstream file{source_root() + "/docs/operating/health.md"};
  const std::string manual{std::istreambuf_iterator<char>{file}, {}};
  for (const ConditionRule& rule : condition_rules()) {
    std::string row = std::string{"\n| `"} + rule.name + "` | ";
    if (rule.effect != ConditionEffect::Unready) row.append("`").append(effect_name(rule.effect));
    EXPECT_NE(manual.find(row), std::string::npos) << row;
    EXPECT_EQ(&rule_of(rule.kind), &rule);
  }
}

}  // namespace
}  // namespace parley
