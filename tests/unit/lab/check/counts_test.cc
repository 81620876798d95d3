// SPDX-License-Identifier: Apache-2.0
//
// Programs so small that their states can be counted by hand, as docs/protocols/mommie-model.md
// says what a state is.
#include "tests/unit/lab/check/checked_program.h"

namespace parley::mommie::check {
namespace {

TEST(CheckCountsTest, EachMemberSeesAnInputAsOftenAsItsBudget) {
  const CheckedProgram program{R"(
PROGRAM Counter;
CONSTANT Set<Principal> N;
ROLE Node : N {
  VAR Nat x = 0;
  INPUT go();
  TRANSITION Go
  WHEN INPUT go()
  @@{ x <- x + 1; @@}
}
TEST two { N = {a, b}; INPUT go <= 2; }
)"};
  const Report report = program.run(unreduced());
  EXPECT_TRUE(report.complete());
  EXPECT_EQ(report.states, 9u);  // 0, 1 or 2 at each.
  EXPECT_EQ(report.steps, 12u);
  EXPECT_EQ(report.depth, 4u);
  EXPECT_EQ(report.ends, 1u);
}

TEST(CheckCountsTest, EveryValueOfAnInputIsAStateOfItsOwn) {
  const CheckedProgram program{R"(
PROGRAM Choice;
CONSTANT Set<Principal> N;
ROLE Node : N {
  VAR Bytes last = "";
  INPUT put(Bytes value);
  TRANSITION Put
  WHEN INPUT put(value)
  @@{ last <- value; @@}
}
TEST one { N = {a}; Bytes = {"x", "y", "z"}; INPUT put <= 1; }
)"};
  EXPECT_EQ(program.run(unreduced()).states, 4u);
}

TEST(CheckCountsTest, AQuorumFiresOnceWhoeverIsInIt) {
  const CheckedProgram program{R"(
PROGRAM Votes;
CONSTANT Set<Principal> V;
CONSTANT Principal c;
RECORD Vote { Bool yes; }
ROLE Voter : V {
  TRANSITION Say
  ON START
  @@{ PUBLISH [ME, {c}, NOONE] Vote(TRUE); @@}
}
ROLE Collector : {c} {
  VAR Bool done = FALSE;
  TRANSITION Collect
  WHEN [V >= 2, ME, NOONE] Vote vote
  @@{ done <- vote.yes; @@}
}
TEST three { V = {v1, v2, v3}; c = c1; }
)"};
  const Report report = program.run(unreduced());
  EXPECT_EQ(report.states, 12u);  // 8 sets of votes, and 4 of them are enough.
  EXPECT_EQ(report.depth, 4u);
  EXPECT_EQ(report.ends, 1u);
}

TEST(CheckCountsTest, ACrashTakesWhatIsVolatile) {
  const CheckedProgram program{R"(
PROGRAM Fragile;
CONSTANT Set<Principal> N;
ROLE Node : N {
  VOLATILE VAR Nat x = 0;
  INPUT go();
  TRANSITION Go
  WHEN INPUT go()
  @@{ x <- 1; @@}
}
TEST one { N = {a}; INPUT go <= 1; CRASH <= 1; }
)"};
  // x, inputs, lives: 000, 110, 001, 011, and 111 after a crash before the input.
  EXPECT_EQ(program.run(unreduced()).states, 5u);
}

TEST(CheckCountsTest, OnRecoverComesBeforeAllElse) {
  const CheckedProgram program{R"(
PROGRAM Careful;
CONSTANT Set<Principal> N;
ROLE Node : N {
  VAR Nat lives = 0;
  INPUT go();
  TRANSITION Back
  ON RECOVER
  @@{ lives <- lives + 1; @@}
  TRANSITION Go
  WHEN INPUT go()
  @@{ lives <- lives; @@}
}
TEST one { N = {a}; INPUT go <= 1; CRASH <= 1; }
)"};
  // Crashes, recoveries and inputs: 000, 001, 100, 101, 110, 111; from 100 only to 110.
  const Report report = program.run(unreduced());
  EXPECT_EQ(report.states, 6u);
  EXPECT_EQ(report.steps, 6u);
}

TEST(CheckCountsTest, ATimeoutNeedsARunningTimer) {
  const CheckedProgram program{R"(
PROGRAM Clock;
CONSTANT Set<Principal> N;
ROLE Node : N {
  VAR Nat x = 0;
  TIMER t;
  TRANSITION Begin
  ON START
  @@{ START t AFTER 1 s; @@}
  TRANSITION Tick
  WHEN TIMEOUT t
  @@{ x <- x + 1; START t AFTER 1 s; @@}
}
TEST one { N = {a}; TIMEOUT t <= 3; }
)"};
  EXPECT_EQ(program.run(unreduced()).states, 5u);
}

TEST(CheckCountsTest, WhatCanBeMissedIsDelivered) {
  const CheckedProgram program{R"(
PROGRAM Absence;
CONSTANT Principal a;
CONSTANT Principal b;
RECORD Halt { Bool now; }
ROLE Sayer : {a} {
  TRANSITION Say
  ON START
  @@{ PUBLISH [ME, {b}, NOONE] Halt(TRUE); @@}
}
ROLE Doer : {b} {
  VAR Nat x = 0;
  INPUT go();
  TRANSITION Go
  WHEN INPUT go()
  UNLESS KNOWN [a, ME, NOONE] Halt BECAUSE "it may still come"
  @@{ x <- x + 1; @@}
}
TEST one { a = p; b = q; INPUT go <= 1; }
)"};
  // Said, known and done: 000, 100, 110, 001, 101, 111.
  const Report report = program.run(unreduced());
  EXPECT_EQ(report.states, 6u);
  EXPECT_EQ(report.ends, 2u);  // Known before it was done, or afterwards.
}

TEST(CheckCountsTest, ChooseTakesEveryValue) {
  const CheckedProgram program{R"(
PROGRAM Dice;
CONSTANT Set<Principal> N;
ROLE Node : N {
  VAR Nat sum = 0;
  TRANSITION Throw
  ON START
  @@{
    Nat first <- CHOOSE x IN 1 .. 2;
    Nat second <- CHOOSE y IN 1 .. first;
    sum <- 10 * first + second;
  @@}
}
TEST one { N = {a}; }
)"};
  EXPECT_EQ(program.run(unreduced()).states, 4u);  // Before, 11, 21 and 22.
}

TEST(CheckCountsTest, StatesBeyondABoundAreNotCounted) {
  const CheckedProgram program{R"(
PROGRAM Counter;
CONSTANT Set<Principal> N;
ROLE Node : N {
  VAR Nat x = 0;
  INPUT go();
  TRANSITION Go
  WHEN INPUT go()
  @@{ x <- x + 1; @@}
}
TEST one { N = {a}; INPUT go <= 9; BOUND FORALL n IN N : Node[n].x <= 3; }
)"};
  const Report report = program.run(unreduced());
  EXPECT_EQ(report.states, 4u);
  EXPECT_EQ(report.beyond, 1u);
}

}  // namespace
}  // namespace parley::mommie::check
