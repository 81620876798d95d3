// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/check/replay.h"
#include "tests/unit/lab/check/checked_program.h"

namespace parley::mommie::check {
namespace {

/// A node takes the first value that it hears from the leader.
std::string hearsay(const std::string& test) {
  return R"(
PROGRAM Hearsay;
CONSTANT Set<Principal> N;
CONSTANT Principal leader;
RECORD Value { Bytes value; }
ROLE Node : N {
  VAR Bytes taken = "";
  INPUT say(Bytes value);
  TRANSITION Say
  WHEN INPUT say(value)
  WHERE ME == leader
  @@{ PUBLISH [ME, N, NOONE] Value(value); @@}
  TRANSITION Take
  WHEN [leader, ME, NOONE] Value heard
  WHERE taken == ""
  @@{ taken <- heard.value; @@}
}
INVARIANT Agreement ==
  FORALL a IN N, b IN N :
    Node[a].taken == "" OR Node[b].taken == "" OR Node[a].taken == Node[b].taken;
)" + test;
}

TEST(CheckVerdictsTest, AnInvariantHoldsWithinTheBounds) {
  const CheckedProgram program{
      hearsay("TEST t { N = {a, b, c}; leader = a; Bytes = {\"x\", \"y\"}; INPUT say <= 1; }")};
  const Report report = program.run();
  EXPECT_TRUE(report.complete()) << program.diagnostics();
}

TEST(CheckVerdictsTest, ACounterexampleIsShortest) {
  const CheckedProgram program{
      hearsay("TEST t { N = {a, b, c}; leader = a; Bytes = {\"x\", \"y\"}; INPUT say <= 2; }")};
  const Report report = program.run();
  ASSERT_TRUE(report.violation.has_value());
  EXPECT_EQ(report.violation->fault, Fault::Property);
  EXPECT_EQ(report.violation->property->name, "Agreement");
  const std::vector<StoryStep>& story = report.violation->story;
  ASSERT_EQ(story.size(), 4u);  // Two are said, two are taken.
  EXPECT_EQ(story[0].title.substr(0, 16), "Node.Say on say(");
  EXPECT_EQ(story[3].title, "Node.Take");
  ASSERT_EQ(story[3].heard.size(), 1u);
  EXPECT_EQ(story[3].heard[0].issuers, std::vector<std::string>{"a"});
  ASSERT_EQ(story[3].changes.size(), 1u);
}

TEST(CheckVerdictsTest, AByzantineMemberSaysDifferentThings) {
  const std::string setting = "N = {a, b, c}; leader = a; Bytes = {\"x\", \"y\"}; ";
  const CheckedProgram honest{hearsay("TEST t { " + setting + "}")};
  EXPECT_TRUE(honest.run().complete());
  const CheckedProgram program{hearsay("TEST t { " + setting + "BYZANTINE <= 1 IN {a}; }")};
  const Report report = program.run();
  ASSERT_TRUE(report.violation.has_value());
  EXPECT_EQ(report.violation->faulty, std::vector<std::string>{"a"});
  EXPECT_EQ(report.violation->story.size(), 2u);
}

TEST(CheckVerdictsTest, TheSearchGoesOnAfterManyTerminalStates) {
  const CheckedProgram program{R"(
PROGRAM Needle;
CONSTANT Set<Principal> N;
ROLE Node : N {
  VAR Nat picked = 0;
  VAR Bool found = FALSE;
  INPUT pick(1..2000 number);
  INPUT look();
  TRANSITION Pick WHEN INPUT pick(number) @@{ picked <- number; @@}
  TRANSITION Look WHEN INPUT look() WHERE picked == 2000 @@{ found <- TRUE; @@}
}
INVARIANT Hidden == FORALL n IN N : NOT Node[n].found;
TEST t { N = {a}; INPUT pick <= 1; INPUT look <= 1; }
)"};
  EXPECT_TRUE(program.run().violation.has_value()) << program.diagnostics();
}

TEST(CheckVerdictsTest, WhatNeverHappensIsReported) {
  const std::string setting = "N = {a, b}; leader = a; Bytes = {\"x\"}; INPUT say <= 1; }";
  const CheckedProgram program{
      hearsay("PROPERTY Taken == SOMETIMES EXISTS n IN N : Node[n].taken == \"x\";\n"
              "PROPERTY Wrong == SOMETIMES EXISTS n IN N : Node[n].taken == \"z\";\n"
              "TEST t { " +
              setting)};
  const Report report = program.run();
  EXPECT_TRUE(report.complete());
  ASSERT_EQ(report.never_happened.size(), 1u);
  EXPECT_EQ(report.never_happened[0]->name, "Wrong");
}

TEST(CheckVerdictsTest, LimitsLeaveTheQuestionOpen) {
  const CheckedProgram program{
      hearsay("TEST t { N = {a, b, c}; leader = a; Bytes = {\"x\"}; INPUT say <= 1; }")};
  Options options;
  options.states_max = 3;
  const Report report = program.run(options);
  EXPECT_FALSE(report.complete());
  EXPECT_EQ(report.limits_hit, std::vector<std::string>{"states"});
}

/// A server that answers what it is asked, while `guard` holds.
std::string service(const std::string& guard, const std::string& rest) {
  return R"(
PROGRAM Service;
CONSTANT Set<Principal> C;
CONSTANT Principal s;
RECORD Question { Nat n; }
RECORD Answer { Nat n; }
ROLE Server : {s} {
  VAR Nat count = 0;
  TRANSITION Reply
  WHEN [c: C == 1, ME, NOONE] Question q
  WHERE )" +
         guard + R"(
  @@{ count <- count + 1; PUBLISH [ME, c, NOONE] Answer(q.n); @@}
}
ROLE Client : C {
  VAR Nat phase = 0;
  INPUT ask();
  OUTPUT answered(Nat n);
  TRANSITION Ask
  WHEN INPUT ask()
  @@{ phase <- 1; PUBLISH [ME, {s}, NOONE] Question(7); @@}
  TRANSITION Hear
  WHEN [s, ME, NOONE] Answer a
  @@{ phase <- 2; OUTPUT answered(a.n); @@}
}
)" + rest +
         "\nTEST t { C = {c, d}; s = server; INPUT ask <= 1; }\n";
}

constexpr const char* answered =
    "PROPERTY Answered == INPUT ask AT c LEADSTO OUTPUT answered AT c;";

TEST(CheckVerdictsTest, APromiseIsKeptAtLast) {
  const CheckedProgram program{service("TRUE", answered)};
  const Report report = program.run();
  EXPECT_TRUE(report.complete()) << program.diagnostics();
}

TEST(CheckVerdictsTest, APromiseIsBrokenWhereNothingMoreHappens) {
  const CheckedProgram program{service("count < 1", answered)};
  const Report report = program.run();
  ASSERT_TRUE(report.violation.has_value());
  EXPECT_EQ(report.violation->fault, Fault::Promise);
  EXPECT_EQ(report.violation->property->name, "Answered");
  // Two ask, one is answered and hears it; whoever was not is owed an answer.
  EXPECT_EQ(report.violation->story.size(), 4u);
}

TEST(CheckVerdictsTest, NoPromiseRestsOnWhatACrashCanTake) {
  const auto verdict = [](const std::string& record, const std::string& crash) {
    const CheckedProgram program{R"(
PROGRAM Rumour;
CONSTANT Set<Principal> N;
)" + record + R"( Word { }
ROLE Node : N {
  VAR Bool said = FALSE;
  INPUT say();
  OUTPUT heard();
  TRANSITION Say
  WHEN INPUT say()
  @@{ said <- TRUE; PUBLISH [ME, N, NOONE] Word(); @@}
  TRANSITION Hear
  WHEN [n: N == 1, ME, NOONE] Word
  @@{ said <- said; OUTPUT heard(); @@}
}
PROPERTY Heard == INPUT say AT n LEADSTO OUTPUT heard AT n;
TEST t { N = {a, b}; INPUT say <= 1; )" +
                                 crash + " }"};
    EXPECT_EQ(program.diagnostics(), "");
    return program.run().complete();
  };
  EXPECT_TRUE(verdict("VOLATILE RECORD", ""));
  EXPECT_TRUE(verdict("RECORD", "CRASH <= 1;"));
  EXPECT_FALSE(verdict("VOLATILE RECORD", "CRASH <= 1;"));
}

/// A clock that ticks three times.
std::string clock(const std::string& property) {
  return R"(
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
  @@{ x <- x + 1; IF x < 3 { START t AFTER 1 s; } @@}
}
)" + property +
         "\nTEST t { N = {a, b}; TIMEOUT t <= 3; SYMMETRIC N; }\n";
}

TEST(CheckVerdictsTest, APromiseMayBeKeptForAWhileOnly) {
  // In the end x is 3 everywhere: what counts is the way there.
  const CheckedProgram kept{
      clock("PROPERTY Rises == EXISTS n IN N : Node[n].x == 1 LEADSTO "
            "EXISTS n IN N : Node[n].x == 2;")};
  EXPECT_TRUE(kept.run().complete()) << kept.diagnostics();
  const CheckedProgram broken{
      clock("PROPERTY Falls == FORALL n IN N : Node[n].x == 2 LEADSTO "
            "EXISTS n IN N : Node[n].x == 1;")};
  const Report report = broken.run();
  ASSERT_TRUE(report.violation.has_value()) << broken.diagnostics();
  EXPECT_EQ(report.violation->fault, Fault::Promise);
  EXPECT_EQ(report.violation->story.size(), 8u);  // Both begin and tick three times.
}

TEST(CheckVerdictsTest, WhatIsTrueForEverIsPromisedForEver) {
  // The input stays one that came, so the promise is owed again when phase 1 is over.
  const CheckedProgram program{
      service("TRUE", "PROPERTY Asks == INPUT ask AT c LEADSTO Client[c].phase == 1;")};
  const Report report = program.run();
  ASSERT_TRUE(report.violation.has_value()) << program.diagnostics();
  EXPECT_EQ(report.violation->fault, Fault::Promise);
}

/// News that one node may have made up; `told_on` is what each does who hears of it.
std::string rumour(const std::string& told_on) {
  return R"(
PROGRAM Rumour;
CONSTANT Set<Principal> N;
RECORD News { }
ROLE Node : N {
  VAR Bool knows = FALSE;
  TRANSITION Hear
  WHEN [n: N == 1, ME, NOONE] News
  WHERE NOT knows
  @@{ knows <- TRUE; )" +
         told_on + R"( @@}
}
PROPERTY Spreads ==
  EXISTS a IN N : Node[a].knows LEADSTO FORALL n IN N MINUS FAULTY : Node[n].knows;
TEST t { N = {a, b, c}; BYZANTINE <= 1 IN {c}; }
)";
}

TEST(CheckVerdictsTest, WhatALiarSaysNeedNotArriveEverywhere) {
  const CheckedProgram program{rumour("")};
  const Report report = program.run();
  ASSERT_TRUE(report.violation.has_value()) << program.diagnostics();
  EXPECT_EQ(report.violation->fault, Fault::Promise);
  EXPECT_EQ(report.violation->faulty, std::vector<std::string>{"c"});
  EXPECT_EQ(report.violation->story.size(), 1u);  // One of the others was told.
  EXPECT_TRUE(
      replay(program.instance(), recording_of(program.instance(), *report.violation, "")).violated);
}

TEST(CheckVerdictsTest, WhatACorrectMemberRepeatsArrives) {
  const CheckedProgram program{rumour("PUBLISH [ME, N, NOONE] News();")};
  for (const Options& options : {Options{}, unreduced()}) {
    EXPECT_TRUE(program.run(options).complete()) << program.diagnostics();
  }
}

TEST(CheckVerdictsTest, AQuorumThatNeedsALiarMayNeverBeHeard) {
  // Two say it in the end, and the liar may keep back what he says to one of them.
  const auto counted = [](const std::string& enough) {
    return CheckedProgram{R"(
PROGRAM Count;
CONSTANT Set<Principal> N;
RECORD Hello { }
ROLE Node : N {
  VAR Bool begun = FALSE;
  VAR Bool met = FALSE;
  TRANSITION Greet
  ON START
  @@{ begun <- TRUE; PUBLISH [ME, N, NOONE] Hello(); @@}
  TRANSITION Meet
  WHEN [N >= )" + enough + R"(, ME, NOONE] Hello
  @@{ met <- TRUE; @@}
}
PROPERTY Meets == FORALL n IN N MINUS FAULTY : Node[n].begun LEADSTO
  FORALL n IN N MINUS FAULTY : Node[n].met;
TEST t { N = {a, b, c}; BYZANTINE <= 1 IN {c}; }
)"};
  };
  EXPECT_TRUE(counted("2").run().complete());
  const Report report = counted("3").run();
  ASSERT_TRUE(report.violation.has_value());
  EXPECT_EQ(report.violation->fault, Fault::Promise);
  EXPECT_EQ(report.violation->faulty, std::vector<std::string>{"c"});
}

TEST(CheckVerdictsTest, WhatHasNoValueIsAFault) {
  const CheckedProgram program{R"(
PROGRAM Partial;
CONSTANT Set<Principal> N;
ROLE Node : N {
  VAR Map<Nat, Nat> log = {};
  VAR Nat x = 0;
  INPUT get(Nat key);
  INPUT put(Nat key);
  TRANSITION Put
  WHEN INPUT put(key)
  @@{ log[key] <- 1; @@}
  TRANSITION Get
  WHEN INPUT get(key)
  @@{ x <- log[key]; @@}
}
TEST one { N = {a}; Nat = 0..1; INPUT get <= 1; INPUT put <= 1; }
)"};
  const Report report = program.run();
  ASSERT_TRUE(report.violation.has_value()) << program.diagnostics();
  EXPECT_EQ(report.violation->fault, Fault::Undefined);
  ASSERT_EQ(report.violation->story.size(), 1u);
  EXPECT_TRUE(report.violation->story[0].undefined);
}

// Goal: an invariant that holds because nothing happens does not look like one that was tried.
TEST(CheckVerdictsTest, WhatWasNeverPossibleIsReported) {
  const std::string setting = "N = {a, b}; leader = a; Bytes = {\"x\"}; ";
  const CheckedProgram idle{hearsay("TEST t { " + setting + "}")};
  EXPECT_EQ(idle.run().never_fired, (std::vector<std::string>{"Node.Say", "Node.Take"}));
  const CheckedProgram busy{hearsay("TEST t { " + setting + "INPUT say <= 1; }")};
  EXPECT_TRUE(busy.run().never_fired.empty());
}

TEST(CheckVerdictsTest, AMisspeltPrincipalIsAStranger) {
  const CheckedProgram program{
      hearsay("TEST t { N = {node1, node2}; leader = nod1; Bytes = {\"x\"}; INPUT say <= 1; }")};
  const std::string& said = program.diagnostics();
  EXPECT_NE(said.find("M0203"), std::string::npos) << said;
  EXPECT_NE(said.find("did you mean 'node1'?"), std::string::npos) << said;
}

TEST(CheckVerdictsTest, ConstantsAndInitialValuesMustHaveValuesOfTheirTypes) {
  const auto is_refused = [](const std::string& first, const std::string& constant) {
    const CheckedProgram program{
        "PROGRAM First; CONSTANT Set<Principal> N; CONSTANT Nat K;\n"
        "ROLE Node : N { VAR Nat x = " +
        first +
        "; TRANSITION Go ON START @@{ x <- x + K; @@} }\n"
        "TEST t { N = {a}; K = " +
        constant + "; }"};
    return program.diagnostics().find("M0201") != std::string::npos;
  };
  EXPECT_FALSE(is_refused("K - 1", "1"));
  EXPECT_TRUE(is_refused("K - 1", "0"));
  EXPECT_TRUE(is_refused("4 DIV K", "0"));
  EXPECT_TRUE(is_refused("0", "1 - 2"));
}

TEST(CheckVerdictsTest, ATestMustSayWhatInputsDrawFrom) {
  const CheckedProgram program{hearsay("TEST t { N = {a}; leader = a; INPUT say <= 1; }")};
  EXPECT_NE(program.diagnostics().find("M0202"), std::string::npos) << program.diagnostics();
}

}  // namespace
}  // namespace parley::mommie::check
