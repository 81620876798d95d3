// SPDX-License-Identifier: Apache-2.0
//
// Small programs on which a careless reduction or shortcut gives a wrong verdict, and what the
// checker reports about the invariants that fail.
#include "apps/lab/check/replay.h"
#include "tests/unit/lab/check/checked_program.h"

namespace parley::mommie::check::soundness_test {
namespace {

/// A program in which each node runs `body` once, with the variables that `declarations` adds.
std::string once(const std::string& declarations, const std::string& body,
                 const std::string& rest) {
  return "PROGRAM P; CONSTANT Set<Principal> N; TYPE Color = {Red, Green, Blank};\n"
         "RECORD Hello { }\nROLE Node : N { VAR Bool done = FALSE; INPUT go(); " +
         declarations + "\nTRANSITION Go WHEN INPUT go() @@{ done <- TRUE; " + body + " @@} }\n" +
         rest;
}

std::string two_nodes(const std::string& settings = "") {
  return "\nTEST t { N = {a, b}; INPUT go <= 1; SYMMETRIC N; " + settings + " }";
}

/// Expects the same counterexample length with and without reductions, and returns the former.
Report expect_violation(const CheckedProgram& program, std::size_t steps) {
  Report report;
  for (const Options& options : {unreduced(), Options{}}) {
    report = program.run(options);
    EXPECT_TRUE(report.violation.has_value());
    if (!report.violation) continue;
    EXPECT_EQ(report.violation->story.size(), steps);
    const Recording recording = recording_of(program.instance(), *report.violation, "p.mommie");
    EXPECT_TRUE(replay(program.instance(), recording).violated);
  }
  return report;
}

TEST(CheckSoundnessTest, AnInvariantIsEvaluatedForEveryRenamingOfAState) {
  const std::string hears =
      "VAR Bool heard = FALSE; TRANSITION Hear WHEN [n: N == 1, ME, NOONE] Hello "
      "WHERE NOT done @@{ heard <- TRUE; @@}";
  const CheckedProgram program{
      once(hears, "PUBLISH [ME, N, NOONE] Hello();",
           "INVARIANT I == FORALL u IN N, v IN N : u != v AND Node[u].done => NOT Node[v].heard;" +
               two_nodes())};
  EXPECT_EQ(expect_violation(program, 2).ways_to_exchange, 2U);
}

TEST(CheckSoundnessTest, TheFirstPrincipalAndEnumeratorAreRenamedLikeTheOthers) {
  const CheckedProgram program{once(
      "VAR Principal owner = ME; VAR Color color = Blank;",
      "Color chosen <- CHOOSE c IN COLORS; color <- chosen;",
      "CONSTANT Set<Color> COLORS;" + two_nodes("COLORS = {Red, Green}; SYMMETRIC {Red, Green};"))};
  const Report report = program.run({.reduction = false});
  EXPECT_EQ(report.ways_to_exchange, 4U) << report.asymmetry;
  EXPECT_EQ(report.states, 4U);
  EXPECT_EQ(report.states_unreduced, 9U);
}

TEST(CheckSoundnessTest, OverlappingSymmetricSetsAreJoined) {
  const CheckedProgram program{
      once("", "", "TEST t { N = {a, b, c}; INPUT go <= 1; SYMMETRIC {a, b}; SYMMETRIC {b, c}; }")};
  const Report report = program.run();
  EXPECT_EQ(report.ways_to_exchange, 6U);
  EXPECT_EQ(report.states_unreduced, 8U);
}

TEST(CheckSoundnessTest, SymmetryIsRefusedWhereTheOrderOfPrincipalsShows) {
  const auto asymmetry = [](const std::string& body, const std::string& more = "") {
    const std::string declarations =
        "VAR Map<Principal, Nat> m = [n IN N -> 0]; TIMER timer; DEFINE MINE == m[ME]; "
        "VAR Bytes word = \"\"; FUNCTION Bytes hash(Principal who) EXTERNAL;";
    return CheckedProgram{once(declarations, body, more + two_nodes())}.run().asymmetry;
  };
  EXPECT_EQ(asymmetry("FOR n IN N { m[n] <- m[n] + 1; }"), "");
  EXPECT_NE(asymmetry("FOR n IN N { m[ME] <- IF n == ME THEN 1 ELSE 2; }"), "");
  EXPECT_NE(asymmetry("FOR n IN N { m[n] <- m[ME] + 1; }"), "");
  EXPECT_NE(asymmetry("FOR n IN N { m[n] <- MINE + 1; }"), "");
  EXPECT_NE(asymmetry("FOR n IN N { IF n == ME { START timer AFTER 1 s; } ELSE { STOP timer; } }"),
            "");
  EXPECT_NE(asymmetry("word <- NTH({hash(n) : n IN N}, 0);"), "");
  EXPECT_NE(asymmetry("", "ROLE First : {NTH(N, 0)} { VAR Bool first = TRUE; }"), "");
}

TEST(CheckSoundnessTest, TooManyPermutationsAreReported) {
  const CheckedProgram program{
      once("", "", "TEST t { N = {a, b, c, d, e, f, g, h}; SYMMETRIC N; }")};
  EXPECT_NE(program.run().asymmetry.find("5040 permutations"), std::string::npos);
}

TEST(CheckSoundnessTest, AQuantifierThatIsUndefinedInOneOrderIsFound) {
  // Each variant is undefined for only one of the two nodes that may go first.
  for (const std::string sign : {"", "NOT "}) {
    const CheckedProgram program{
        once("VAR Option<Bool> none = NONE;", "",
             "INVARIANT I == CARD({n IN N : Node[n].done}) != 1 OR EXISTS n IN N : " + sign +
                 "Node[n].done OR GET(Node[n].none);" + two_nodes())};
    EXPECT_NE(expect_violation(program, 1).asymmetry, "");
  }
}

TEST(CheckSoundnessTest, AnUndefinedBoundOrSometimesIsAnError) {
  const std::string empties = "VAR Option<Bool> full = SOME(TRUE);";
  const std::string all_full = "FORALL n IN N : GET(Node[n].full);";
  const CheckedProgram bound{once(empties, "full <- NONE;", two_nodes("BOUND " + all_full))};
  EXPECT_TRUE(expect_violation(bound, 1).violation.value_or(Violation{}).in_bound);
  expect_violation(CheckedProgram{once(empties, "full <- NONE;",
                                       "PROPERTY S == SOMETIMES " + all_full + two_nodes())},
                   1);
}

TEST(CheckSoundnessTest, AQuantifierOverAnUndefinedSetDoesNotHold) {
  expect_violation(
      CheckedProgram{once("", "", "INVARIANT I == FORALL i IN {1 DIV 0} : i < 5;" + two_nodes())},
      0);
  const CheckedProgram huge{
      once("", "", "INVARIANT I == FORALL i IN 0..1000000000000 : i < 0;" + two_nodes())};
  EXPECT_EQ(huge.run().limits_hit, std::vector<std::string>{"range size"});
}

TEST(CheckSoundnessTest, AStatementThatEnablesOnStartIsNotTakenFirst) {
  // Once Hello is published, the node must run Begin, and so cannot go before it.
  const CheckedProgram program{
      once("VAR Bool begun = FALSE; VAR Bool early = FALSE; TRANSITION Begin ON START "
           "ANDWHEN [c: C == 1, ME, NOONE] Hello @@{ begun <- TRUE; @@}",
           "early <- NOT begun;",
           "CONSTANT Set<Principal> C;\n"
           "ROLE Client : C { TRANSITION Greet ON START @@{ PUBLISH [ME, N, NOONE] Hello(); @@} }\n"
           "INVARIANT I == FORALL n IN N : NOT Node[n].early;" +
               two_nodes("C = {c1};"))};
  expect_violation(program, 1);
}

TEST(CheckSoundnessTest, AnEndlessInvisibleMemberDoesNotHideTheOthers) {
  const CheckedProgram program{
      once("", "",
           "CONSTANT Set<Principal> C;\n"
           "ROLE Clock : C { TIMER tick; TRANSITION Begin ON START @@{ START tick AFTER 1 s; @@}\n"
           "TRANSITION Tick WHEN TIMEOUT tick @@{ START tick AFTER 1 s; @@} }\n"
           "INVARIANT I == FORALL n IN N : NOT Node[n].done;" +
               two_nodes("C = {c1}; TIMEOUT tick <= 1000000;"))};
  const Report report = program.run({.states_max = 1'000, .shorten = false});
  ASSERT_TRUE(report.violation.has_value());
  EXPECT_FALSE(report.violation->is_shortest);
  EXPECT_TRUE(expect_violation(program, 1).violation.value_or(Violation{}).is_shortest);
}

TEST(CheckSoundnessTest, EveryFailedInvariantIsNamedWithItsConjunctAndWitness) {
  const CheckedProgram program{
      once("", "",
           "DEFINE IDLE(Principal who) == NOT Node[who].done;\n"
           "INVARIANT Both == FORALL n IN N : n IN N AND\nNode[n].done == FALSE;\n"
           "INVARIANT Holds == CARD(N) == 2;\n"
           "INVARIANT Negated == NOT EXISTS u IN N, v IN N :\nu != v AND Node[v].done;\n"
           "INVARIANT Called == FORALL n IN N : IDLE(n);" +
               two_nodes())};
  const Report report = program.run();
  ASSERT_TRUE(report.violation.has_value());
  std::string text;
  for (const FailedInvariant& failure : report.violation->invariants) {
    text += failure.property->name + " in line " + std::to_string(failure.part.begin.line) +
            (failure.value ? " is true" : " is false");
    for (const std::string& binding : failure.witness) text += ", " + binding;
    text += '\n';
  }
  EXPECT_EQ(text,
            "Both in line 7 is false, n = a\n"
            "Negated in line 10 is true, u = b, v = a\n"
            "Called in line 5 is true, n = a, who = a\n");
}

}  // namespace
}  // namespace parley::mommie::check::soundness_test
