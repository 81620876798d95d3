// SPDX-License-Identifier: Apache-2.0
#include "core/objects/standing.h"

#include <gtest/gtest.h>

#include "core/api/refinement.h"

namespace parley::standing_test {
namespace {

constexpr PrincipalId me{2};
constexpr PrincipalId other{5};

TEST(StandingTest, WhoIsElectedOwnsTheTimeUntilItPromisesALaterOne) {
  Standing standing;
  standing.on_note(me, Note{&ado_notes::promise, {10, me.value, 0, 0, 0}});
  EXPECT_FALSE(standing.owner) << "a candidate is no owner";
  standing.on_note(me, Note{&ado_notes::elected, {10, 0, 0, 0}});
  standing.on_note(me, Note{&ado_notes::append, {10, 1, 0}});
  standing.on_note(me, Note{&ado_notes::commit_claim, {10, 1, 0}});
  EXPECT_EQ(standing.time, 10u);
  EXPECT_EQ(standing.owner, me);
  EXPECT_EQ(standing.log, (Position{10, 1}));
  EXPECT_EQ(standing.committed, (Position{10, 1}));
  standing.on_note(me, Note{&ado_notes::promise, {20, other.value, 10, 1, 0}});
  EXPECT_FALSE(standing.owner);
}

TEST(StandingTest, WhoVotesKnowsTheOwnerFromTheFirstEntryOn) {
  Standing standing;
  standing.on_note(me, Note{&ado_notes::promise, {20, other.value, 10, 1, 0}});
  standing.on_note(me, Note{&ado_notes::accept, {20, 1, 0}});
  EXPECT_EQ(standing.owner, other);
  standing.on_note(me, Note{&ado_notes::install, {30, 20, 7, 0}});
  EXPECT_FALSE(standing.owner) << "it had no vote in this time";
  EXPECT_EQ(standing.log, (Position{20, 7}));
  standing.on_owner(other);
  EXPECT_EQ(standing.owner, other);
}

TEST(StandingTest, AfterARestartTheLogReachesAtLeastWhatIsCommitted) {
  Standing standing;
  standing.on_owner(other);
  standing.on_note(me, Note{&ado_notes::commit_claim, {20, 7, 0}});
  EXPECT_EQ(standing.time, 20u);
  EXPECT_EQ(standing.owner, other);
  EXPECT_EQ(standing.log, (Position{20, 7}));
  standing.on_note(me, Note{&ado_notes::accept, {20, 9, 0}});
  standing.on_note(me, Note{&ado_notes::commit_claim, {20, 8, 0}});
  EXPECT_EQ(standing.log, (Position{20, 9}));
}

TEST(StandingTest, PartitionsHaveNoOneStanding) {
  Standing standing;
  standing.on_note(me, Note{&ado_notes::elected, {10, 0, 0, 99}});
  standing.on_note(me, Note{&ado_notes::append, {10, 1, 99}});
  standing.on_note(me, Note{&ado_notes::commit_claim, {10, 1, 99}});
  EXPECT_EQ(standing.time, 0u);
  EXPECT_FALSE(standing.owner);
  EXPECT_EQ(standing.log, Position{});
}

}  // namespace
}  // namespace parley::standing_test
