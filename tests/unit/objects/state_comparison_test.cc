// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "apps/service/comparison/comparison_result.h"
#include "apps/service/comparison/comparison_schedule.h"
#include "core/objects/session_object.h"
#include "tests/fixtures/counter_object.h"

namespace parley::state_comparison_test {
namespace {

TEST(StateComparisonTest, OnlyAProvenDifferenceFromAMajorityMakesAMinority) {
  using enum ComparisonOutcome;
  struct Row {
    const char* what;
    bool is_canonical;
    std::vector<StateDigest> digests;
    ComparisonOutcome outcome;
    bool last_is_out = false;
  };
  const StateDigest usual{.snapshot = 1, .results_since = 7};
  const Row rows[] = {
      {"alone", true, {usual}, NotCompared},
      {"one is silent", true, {usual, usual}, Partial},
      {"equal", true, {usual, usual, usual}, Equal},
      {"one differs", true, {usual, usual, {2}}, Different, true},
      {"a tie", true, {usual, {2}}, Different},
      {"all differ", true, {usual, {2}, {3}}, Different},
      {"another version", true, {usual, usual, {.snapshot = 2, .code = 1}}, Incomparable},
      {"another order", false, {usual, usual, {2}}, Incomparable},
      {"other bytes", false, {usual, usual, {.snapshot = 2, .content = 1}}, Suspect},
      {"other reads", false, {usual, {3}, {.snapshot = 2, .reads = 1}}, Different, true},
      {"other results",
       false,
       {usual, usual, {.snapshot = 2, .results_since = 7, .results = 1}},
       Different,
       true},
      {"results of another span",
       false,
       {usual, usual, {.snapshot = 2, .results_since = 6, .results = 1}},
       Incomparable}};
  const PrincipalId last{2};
  const Membership membership{.members = {PrincipalId{0}, PrincipalId{1}, last}};
  for (const Row& row : rows) {
    std::map<PrincipalId, StateDigest> digests;
    for (std::uint32_t node = 0; node < row.digests.size(); ++node)
      digests[PrincipalId{node}] = row.digests[node];
    const ComparisonResult result = compare_digests(digests, membership, row.is_canonical);
    EXPECT_STREQ(word_of(result.outcome), word_of(row.outcome)) << row.what;
    EXPECT_EQ(result.minority, row.last_is_out ? PrincipalSet{last} : PrincipalSet{}) << row.what;
  }
}

Bytes snapshot_of(const Object& object) {
  Bytes bytes;
  object.snapshot(bytes);
  return bytes;
}

TEST(StateComparisonTest, AMarkChangesNothingAndOnlyADecidedOneKeepsItsState) {
  const auto marks = std::make_shared<StateMarks>(StateMarks{.is_watched = true});
  const auto state = SessionObject{std::make_unique<testing::CounterObject>()}.reporting_to(marks);
  state->clone()->apply(mark_method(5));
  state->apply(plain_method(view_of("add")));
  marks->on_decide(1, plain_method(view_of("add")));
  EXPECT_EQ(marks->decided.state, nullptr);
  const Bytes at_mark = snapshot_of(*state);
  state->apply(mark_method(5));
  EXPECT_EQ(snapshot_of(*state), at_mark);
  state->apply(plain_method(view_of("add")));
  marks->on_decide(2, mark_method(5));
  ASSERT_NE(marks->decided.state, nullptr);
  EXPECT_EQ(snapshot_of(*marks->decided.state), at_mark);
}

TEST(StateComparisonTest, TheScheduleFollowsWritesCostRestartsAndBranches) {
  struct Row {
    ComparisonSchedule::Situation situation;
    Duration due;
    bool has_branch = false;
  };
  const Row rows[] = {{{.interval = 20s, .has_writes = true}, 20s},
                      {{.interval = 20s, .cost = 1s, .has_writes = true}, 100s},
                      {{.interval = 20s}, 3600s},
                      {{.interval = 20s, .unchecked = {PrincipalId{1}}}, 2s},
                      {{.interval = 20s, .has_writes = true, .yield = 4s}, 24s},
                      {{.interval = 20s, .has_writes = true}, 50s, true},
                      {{.has_writes = true, .unchecked = {PrincipalId{1}}}, 4000s}};
  for (const Row& row : rows) {
    ComparisonSchedule schedule;
    Duration now{};
    for (; now < 4000s && !schedule.is_due(now, row.situation); now += 1s)
      schedule.on_branch(now, row.has_branch);
    EXPECT_EQ(now, row.due);
  }
}

}  // namespace
}  // namespace parley::state_comparison_test
