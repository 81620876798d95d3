// SPDX-License-Identifier: Apache-2.0
//
// Proofs, digests, condition transitions and step properties in the model. Each program is checked
// without reductions, with them, and by the compositional search.
#include <gmock/gmock.h>

#include "apps/lab/check/assumptions.h"
#include "apps/lab/check/replay.h"
#include "tests/unit/lab/check/checked_program.h"

namespace parley::mommie::check::evidence_test {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;

Options compositional() {
  Options options;
  options.compositional_after = 0;
  return options;
}

std::string outcome_of(const Report& report) {
  if (report.violation) {
    return report.violation->property == nullptr ? "undefined" : report.violation->property->name;
  }
  if (!report.complete()) return "undecided";
  return report.never_happened.empty() ? "holds" : "never " + report.never_happened.front()->name;
}

void expect_outcome(const std::string& source, const std::string& expected) {
  SCOPED_TRACE(source);
  const CheckedProgram program{source};
  ASSERT_THAT(program.diagnostics(), ::testing::Not(HasSubstr("error[")));
  for (Options options : {unreduced(), Options{}, compositional()}) {
    options.states_max = 5'000;
    const Report report = program.run(options);
    EXPECT_EQ(outcome_of(report), expected);
    if (!report.violation) continue;
    EXPECT_TRUE(replay(program.instance(), recording_of(program.instance(), *report.violation, ""))
                    .violated);
  }
}

std::string ordering(const std::string& field) {
  return R"(PROGRAM Ordering;
CONSTANT Set<Principal> R;
CONSTANT Principal c;
RECORD Request { Bool bit; }
RECORD Order { )" +
         field + R"( request; }
ROLE Client : {c} {
  INPUT call();
  TRANSITION Call WHEN INPUT call() @@{ PUBLISH [ME, R, R] Request(TRUE); @@}
}
ROLE Replica : R {
  VAR Set<Request> ran = {};
  TRANSITION Relay WHEN PROOF [c] Request r @@{ PUBLISH [ME, R, R] Order(r); @@}
  TRANSITION Run WHEN [p: R == 1, ME, R] Order o @@{ ran <- ran UNION {o.request}; @@}
}
INVARIANT NoForgery == FORALL r IN R MINUS FAULTY :
  Replica[r].ran SUBSETEQ PUBLISHED SET OF [c] Request;
PROPERTY Passed == SOMETIMES EXISTS r IN R :
  Replica[r].ran != {} AND NOT PUBLISHED [R MINUS FAULTY >= 1] Order;
TEST t { R = {a, b}; c = client; INPUT call <= 1; BYZANTINE <= 1 IN R; })";
}

TEST(ProofModelTest, AByzantineMemberPassesOnAProofButCannotForgeOne) {
  expect_outcome(ordering("Request"), "NoForgery");
  expect_outcome(ordering("PROOF [c] Request"), "holds");
}

std::string auditing(const std::string& auditors, const std::string& relay) {
  return R"(PROGRAM Auditing;
CONSTANT Principal a, b, c, d;
RECORD Request { Bool bit; }
RECORD Order { Request m; }
ROLE Client : {c} {
  TRANSITION Call ON START @@{ PUBLISH [ME, a, )" +
         auditors + R"(] Request(TRUE); @@}
}
ROLE Primary : {a} {
  TRANSITION Relay WHEN [c, ME, NOONE] Request r @@{ PUBLISH [ME, )" +
         relay + R"(, NOONE] Order(r); @@}
}
ROLE Backup : {b, d} {
  VAR Bool convinced = FALSE;
  TRANSITION Run WHEN [c, ME, NOONE] Request @@{ convinced <- TRUE; @@}
}
PROPERTY Convinced == SOMETIMES Backup[b].convinced;
TEST t { a = n1; b = n2; c = n3; d = n4; })";
}

TEST(ProofModelTest, OnlyAnAuditorThatReceivesTheReferenceLearnsTheStatement) {
  expect_outcome(auditing("b", "b"), "holds");
  expect_outcome(auditing("d", "b"), "never Convinced");
  expect_outcome(auditing("b", "d"), "never Convinced");
}

/// A Byzantine member can prove 20 reports of its own, which have 2^20 subsets.
std::string gathering(const std::string& constraint) {
  return R"(PROGRAM Gathering;
CONSTANT Set<Principal> N;
RECORD Report { Principal from; 0..19 view; }
RECORD Summary { Set<PROOF [from IN N] Report> reports; }
ROLE Node : N {
  VAR Nat most = 0;
  TRANSITION Read WHEN [n: N == 1, ME, NOONE] Summary s WHERE most == 0 AND )" +
         constraint + R"(
  @@{ most <- CARD(s.reports); @@}
}
INVARIANT Few == FORALL n IN N : Node[n].most < 4;
TEST t { N = {a, b}; BYZANTINE <= 1 IN {a}; })";
}

TEST(ProofModelTest, ConstraintsLimitTheSetsThatAreGenerated) {
  expect_outcome(gathering("FORALL r IN s.reports : r.view < 3"), "holds");
  expect_outcome(gathering("FORALL r IN s.reports : r.view < 4"), "Few");
  expect_outcome(gathering("CARD(s.reports) <= 2"), "holds");
}

TEST(ProofModelTest, TooManySetsLeaveTheVerdictOpen) {
  const CheckedProgram program{gathering("CARD(s.reports) > 10")};
  for (const Options& options : {Options{}, compositional()}) {
    const Report report = program.run(options);
    EXPECT_EQ(outcome_of(report), "undecided");
    EXPECT_THAT(report.byzantine_incomplete, Contains("Summary"));
  }
}

TEST(ProofModelTest, AnEarlyRejectionDoesNotHideAnUndefinedConstraint) {
  expect_outcome(
      gathering("CARD(s.reports) <= 1 AND (FORALL r IN s.reports : 1 DIV r.view > 5) AND "
                "(FORALL r IN s.reports : r.view > 0)"),
      "undefined");
}

TEST(DigestModelTest, TheLimitsOnByzantineChainsAreNamed) {
  const CheckedProgram program = CheckedProgram::of_file("tests/tlc/programs/blocks.mommie");
  const std::vector<std::string> all = assumptions_of(program.instance(1));
  EXPECT_THAT(all, Contains(HasSubstr("extend a chain of digests only")));
  EXPECT_THAT(all, Contains(HasSubstr("sequences of at most 2")));
  EXPECT_THAT(all, Contains(HasSubstr("orders digests by their bytes")));
}

std::string nodes(const std::string& role, const std::string& properties,
                  const std::string& test = "N = {a, b}; SYMMETRIC N;") {
  return "PROGRAM Subject;\nCONSTANT Set<Principal> N;\nRECORD Ping { }\nROLE Node : N {\nVAR Nat "
         "x = 0;\nVAR Nat y = 0;\n" +
         role + "\n}\n" + properties + "\nTEST t { " + test + " }\n";
}

TEST(ConditionModelTest, ACycleLeavesAPendingLeadsToUndecided) {
  const std::string toggle = "TRANSITION Toggle WHERE y == 0 @@{ x <- 1 - x; @@}";
  const std::string source =
      nodes(toggle, "PROPERTY Ends == TRUE LEADSTO FORALL n IN N : Node[n].y == 1;");
  expect_outcome(source, "undecided");
  const CheckedProgram program{source};
  EXPECT_EQ(program.run().pending_in_cycle.size(), 1U);
  expect_outcome(nodes(toggle, "PROPERTY Stays == TRUE LEADSTO FORALL n IN N : Node[n].y == 0;"),
                 "holds");
}

TEST(ConditionModelTest, AStepThatChangesNothingIsNoProgress) {
  expect_outcome(nodes("TRANSITION Idle WHERE y == 0 @@{ x <- 1; @@}",
                       "PROPERTY Ends == TRUE LEADSTO FORALL n IN N : Node[n].y == 1;"),
                 "Ends");
}

TEST(ConditionModelTest, AnInvisibleCycleDoesNotPostponeTheOtherMembers) {
  expect_outcome(nodes("TRANSITION Toggle WHERE ME == NTH(N, 0) @@{ x <- 1 - x; @@}\n"
                       "TRANSITION Break WHERE ME == NTH(N, 1) AND y == 0 @@{ y <- 1; @@}",
                       "INVARIANT Zero == FORALL n IN N : Node[n].y == 0;", "N = {a, b};"),
                 "Zero");
}

TEST(ConditionModelTest, AnUnboundedRunIsUndecided) {
  expect_outcome(nodes("TRANSITION Count WHERE x >= 0 @@{ x <- x + 1; @@}", ""), "undecided");
}

TEST(StepPropertyTest, AStepBackToAKnownStateIsChecked) {
  const std::string grows = "INVARIANT Grows == FORALL n IN N : Node[n].x' >= Node[n].x;";
  expect_outcome(nodes("TRANSITION Toggle WHERE y == 0 @@{ x <- 1 - x; @@}", grows), "Grows");
  expect_outcome(nodes("TRANSITION Count WHERE x < 3 @@{ x <- x + 1; @@}", grows), "holds");
}

// Goal: partial-order reduction would take b's invisible step before a's, where it is harmless.
TEST(StepPropertyTest, AnInvisibleStepCanViolateIt) {
  expect_outcome(
      nodes("TRANSITION Mark WHERE ME == NTH(N, 0) AND x == 0 @@{ x <- 1; @@}\n"
            "TRANSITION Hidden ON START WHERE ME == NTH(N, 1) @@{ y <- 1; @@}",
            "INVARIANT Quiet == FORALL n IN N : Node[n].x == 0 OR Node[n].x' == 2;", "N = {a, b};"),
      "Quiet");
}

TEST(LocalUpdateModelTest, OnlyACommutativeAccumulatorKeepsSymmetry) {
  const auto asymmetry = [](const std::string& update) {
    return CheckedProgram{nodes("TRANSITION T ON START @@{ Nat s <- 0; FOR n IN N { s <- " +
                                    update + "; } x <- s; @@}",
                                "")}
        .run()
        .asymmetry;
  };
  EXPECT_EQ(asymmetry("s + (IF n == ME THEN 1 ELSE 0)"), "");
  EXPECT_THAT(asymmetry("2 * s + (IF n == ME THEN 1 ELSE 0)"), HasSubstr("order"));
}

// Goal: each node can hear the other before it speaks, and the pool with both statements has both
// of those states. No run reaches them together.
TEST(CompositionalSearchTest, ACombinationThatNoRunReachesIsIgnored) {
  const std::string role = R"(
    TRANSITION Speak WHERE y == 0 @@{ y <- 1; PUBLISH [ME, N, NOONE] Ping(); @@}
    TRANSITION Hear WHEN [n: N == 1, ME, NOONE] Ping WHERE y == 0 @@{ x <- 1; @@})";
  expect_outcome(nodes(role, "INVARIANT OneFirst == EXISTS n IN N : Node[n].x == 0;"), "holds");
  expect_outcome(nodes(role, "PROPERTY Both == SOMETIMES FORALL n IN N : Node[n].x == 1;"),
                 "never Both");
}

TEST(CompositionalSearchTest, ABindingStillFiresOnce) {
  const std::string role = R"(
    TRANSITION Speak ON START @@{ PUBLISH [ME, N, NOONE] Ping(); @@}
    TRANSITION Count WHEN [n: N == 1, ME, NOONE] Ping @@{ x <- x + 1; @@})";
  expect_outcome(nodes(role, "INVARIANT Two == FORALL n IN N : Node[n].x <= 2;"), "holds");
  expect_outcome(nodes(role, "INVARIANT One == FORALL n IN N : Node[n].x <= 1;"), "One");
}

TEST(CompositionalSearchTest, ABoundOnTwoMembersFallsBackToWholeStates) {
  const CheckedProgram program{nodes("TRANSITION Count WHERE x >= 0 @@{ x <- x + 1; @@}", "",
                                     "N = {a, b}; BOUND Node[a].x + Node[b].x < 3;")};
  const Report report = program.run(compositional());
  EXPECT_THAT(report.not_compositional, HasSubstr("several members"));
  EXPECT_EQ(report.states, 6U);
}

}  // namespace
}  // namespace parley::mommie::check::evidence_test
