// SPDX-License-Identifier: Apache-2.0
#include "apps/control/status/lasting_conditions.h"

#include <gtest/gtest.h>

namespace parley::lasting_conditions_test {
namespace {

using Conditions = std::vector<dashboard::ConditionView>;
using Lines = std::vector<std::string>;

const Conditions change{{.name = "change_unfinished", .effect = "warning", .remedy = "Wait."}};
const Conditions outage{
    {.name = "no_quorum", .effect = "unready", .instance = "kv", .remedy = "Go."}};

/// The lines of all polls in that time.
Lines logged_in(Duration time, LastingConditions& lasting, const Conditions& conditions,
                bool is_change_running = false) {
  Lines all;
  for (; time > 0s; time -= LastingConditions::poll_interval) {
    const LastingConditions::Lines lines = lasting.poll(conditions, is_change_running);
    all.insert(all.end(), lines.begun.begin(), lines.begun.end());
    all.insert(all.end(), lines.cleared.begin(), lines.cleared.end());
  }
  return all;
}

TEST(LastingConditionsTest, AConditionIsLoggedOnceIfItLasts) {
  LastingConditions lasting;
  EXPECT_EQ(logged_in(4s, lasting, outage), Lines{});
  EXPECT_EQ(logged_in(2s, lasting, {}), Lines{});
  EXPECT_EQ(logged_in(4s, lasting, outage, true), Lines{});
  EXPECT_EQ(logged_in(2s, lasting, outage, true), Lines{"condition no_quorum of kv: Go."});
  EXPECT_EQ(logged_in(60s, lasting, outage), Lines{});
  EXPECT_EQ(logged_in(60s, lasting, {}), Lines{"condition no_quorum of kv has cleared"});
}

TEST(LastingConditionsTest, AChangeThatSucceedsLeavesNoWarning) {
  LastingConditions lasting;
  EXPECT_EQ(logged_in(300s, lasting, change, true), Lines{});
  EXPECT_EQ(logged_in(60s, lasting, {}), Lines{});
}

TEST(LastingConditionsTest, AChangeThatIsStuckOrAbandonedIsLogged) {
  const Lines warning{"condition change_unfinished: Wait."};
  LastingConditions stuck;
  EXPECT_EQ(logged_in(600s, stuck, change, true), warning);
  LastingConditions abandoned;
  EXPECT_EQ(logged_in(60s, abandoned, change, true), Lines{});
  EXPECT_EQ(logged_in(2s, abandoned, change), warning);
}

TEST(LastingConditionsTest, ANodeThatCannotServeClearsNoLesserCondition) {
  LastingConditions lasting;
  ASSERT_EQ(logged_in(6s, lasting, change).size(), 1U);
  EXPECT_EQ(logged_in(4s, lasting, outage), Lines{});
  EXPECT_EQ(logged_in(2s, lasting, {}), Lines{"condition change_unfinished has cleared"});
}

}  // namespace
}  // namespace parley::lasting_conditions_test
