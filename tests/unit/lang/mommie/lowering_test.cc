// SPDX-License-Identifier: Apache-2.0
//
// Procedures, nested updates and timers, which the analyzer rewrites. The bodies are run, so the
// tests depend on what the result does rather than on its form.
#include <gtest/gtest.h>

#include "apps/lang/mommie/execute.h"
#include "apps/lang/mommie/format.h"
#include "apps/lang/mommie/walk.h"
#include "apps/lang/mommie/words.h"
#include "tests/fixtures/mommie_sources.h"
#include "tests/unit/lang/mommie/compiled.h"

namespace parley::mommie::lowering_test {
namespace {

std::string with_role(const std::string& members, const std::string& rest = "") {
  return "PROGRAM P; CONSTANT Set<Principal> N; RECORD E { Nat a; Seq<Nat> q; }\n"
         "ROLE Node : N { " +
         members + " }\n" + rest;
}

std::string codes(const std::string& text) {
  return error_codes({"p.mommie", text});
}

class Timers final : public Deeds {
 public:
  void publish(const Statement&, PrincipalSet, PrincipalSet, Value) override {}
  void output(std::uint32_t, Value::List) override {}
  void forget(const Statement&, PrincipalSet, Value::List) override {}
  void stop(std::uint32_t, const std::optional<Value>&) override {}
  void start(std::uint32_t, const std::optional<Value>&, Duration min, Duration max) override {
    words += " start " + std::to_string(min.count()) + ".." + std::to_string(max.count());
  }
  std::string words;
};

/// The variables after the first transition, followed by the timers that it started.
std::string after(const std::string& members) {
  const Program program = compiled(with_role(members));
  if (::testing::Test::HasFailure()) return {};
  const Role& role = program.roles[0];
  const std::vector<Value> constants{Value{Value::List{}}};
  Evaluator evaluator{program, constants};
  std::vector<Value> variables;
  evaluator.become(PrincipalId{0}, &variables);
  for (const Variable& one : role.variables)
    variables.push_back(evaluator.evaluate_alone(one.first));
  evaluator.enter(role.transitions[0].frame);
  Timers timers;
  execute(role.transitions[0].body, 0, evaluator, variables, timers);
  std::string words = evaluator.take_undefined() ? "undefined" : "";
  for (std::size_t i = 0; i < variables.size(); ++i) {
    words.append(words.empty() ? "" : " ")
        .append(words_of({program, {}}, role.variables[i].type, variables[i]));
  }
  return words + timers.words;
}

std::size_t count_of(Op op, const std::string& members) {
  std::size_t count = 0;
  const Program program = compiled(with_role(members));
  for_each_expression(program.roles[0].transitions[0],
                      [&](const Expr& part) { count += part.op == op ? 1 : 0; });
  return count;
}

TEST(LoweringTest, ANestedUpdateChangesOnePart) {
  const std::string map = "VAR Map<Nat, E> m = [k IN 0..1 -> E(k, <<1, 2>>)]; ON START ";
  EXPECT_EQ(after(map + "@@{ m[1].q[0] <- 9; m[0].a <- m[1].a + 4; @@}"),
            "[0 -> E(5, <<1, 2>>), 1 -> E(1, <<9, 2>>)]");
  EXPECT_EQ(after("VAR E e = E(0, <<>>); ON START @@{ E x <- E(1, <<7>>); x.q[0] <- 3; e <- x; "
                  "e.a <- 2; @@}"),
            "E(2, <<3>>)");
  EXPECT_EQ(after("VAR Map<Nat, Map<Nat, Nat>> m = {}; ON START @@{ m[0] <- {}; m[0][4] <- 5; @@}"),
            "[0 -> [4 -> 5]]");
  EXPECT_TRUE(after(map + "@@{ m[2].a <- 1; @@}").starts_with("undefined"));
  EXPECT_TRUE(after(map + "@@{ m[0].q[2] <- 1; @@}").starts_with("undefined"));
}

TEST(LoweringTest, KeysArgumentsAndDelaysAreEvaluatedOnce) {
  const std::string members =
      "VAR Map<Nat, E> m = {}; TIMER t; FUNCTION Nat f() EXTERNAL; "
      "PROCEDURE p(Nat n) { m[n] <- E(n, <<n>>); } ON START ";
  for (const std::string body : {"m[f()].q[0] <- 1;", "p(f());", "START t AFTER f() ms;"}) {
    EXPECT_EQ(
        count_of(Op::External, std::string{members}.append("@@{ ").append(body).append(" @@}")), 1u)
        << body;
  }
}

TEST(LoweringTest, ALocalAccumulates) {
  EXPECT_EQ(
      after("VAR Nat s = 0; ON START @@{ Nat t <- 0; FOR i IN 1..3 { t <- t + i; } s <- t; @@}"),
      "6");
  EXPECT_EQ(codes(with_role("ON START @@{ FOR i IN 1..3 { i <- 0; } @@}")), "M0160");
}

TEST(LoweringTest, AProcedureHasNamesOfItsOwn) {
  EXPECT_EQ(after(R"(VAR Seq<Nat> log = <<>>;
      ON START @@{ Nat a <- 1; Nat b <- 2; both(b, a); both(a, b); note(a); @@}
      PROCEDURE both(Nat a, Nat b) { a <- a * 10; note(a + b); }
      PROCEDURE note(Nat a) { log <- log + <<a>>; })"),
            "<<21, 12, 1>>");
  EXPECT_EQ(codes(with_role("VAR Nat x = 0; PROCEDURE p() { x <- mine; } "
                            "ON START @@{ Nat mine <- 1; p(); p(); @@}")),
            "M0123");
  EXPECT_EQ(codes(with_role("PROCEDURE p() { q(); } PROCEDURE q() { p(); } ON START @@{ p(); @@}")),
            "M0218");
}

TEST(LoweringTest, WhatAProcedureDoesCountsForItsCaller) {
  const Program program = compiled(
      with_role("VAR Nat x = 0; PROCEDURE p() { x <- CHOOSE y IN 0..1; } ON START @@{ p(); @@} "
                "TRANSITION T WHERE x == 0 @@{ p(); @@}"));
  for (const Transition& one : program.roles[0].transitions)
    EXPECT_TRUE(one.durable && one.chooses);
  EXPECT_EQ(program.roles[0].transitions[1].trigger, TriggerForm::Condition);
}

TEST(LoweringTest, DelaysHaveTheirUnits) {
  const std::string members = "VAR Nat v = 3; TIMER t; ON START @@{ START t AFTER ";
  EXPECT_EQ(after(members + "2 us .. 1 ms; @@}"), "3 start 2000..1000000");
  EXPECT_EQ(after(members + "(100 * v) us; @@}"), "3 start 300000..300000");
  EXPECT_EQ(after(members + "5 ns .. v us; @@}"), "3 start 5..3000");
  EXPECT_EQ(after(members + "(999999999999) h; @@}"), "3 start 86400000000000..86400000000000");
  EXPECT_EQ(codes(with_role(members + "999999999999 h; @@}")), "M0023");
}

TEST(LoweringTest, ATimerTakesTheTypeOfItsKeyFromItsFirstStart) {
  const Program program =
      compiled(with_role("TIMER t, u; WHEN TIMEOUT u[k] @@{ STOP t[k]; @@} WHEN TIMEOUT t @@{ @@} "
                         "ON START @@{ START u[ME] AFTER 1 s; @@}"));
  const Role& role = program.roles[0];
  for (std::size_t i = 0; i < 2; ++i) {
    EXPECT_EQ(role.timer_keys[i].value_or(Type{}).kind, TypeKind::Principal);
    EXPECT_EQ(role.transitions[i].parameters.size(), 1u);
  }
  EXPECT_EQ(codes(with_role("TIMER t; WHEN TIMEOUT t[k] @@{ START t[k] AFTER 1 s; @@}")), "M0214");
  EXPECT_EQ(codes(with_role("TIMER t; WHEN TIMEOUT t[k] @@{ @@}")), "M0214");
}

TEST(LoweringTest, APrimeMakesAnInvariantAPropertyOfSteps) {
  const auto property = [](const std::string& condition) {
    return with_role("VAR Nat x = 0;", "INVARIANT I == FORALL n IN N : " + condition + ';');
  };
  EXPECT_EQ(compiled(property("Node[n].x' >= Node[n].x")).properties[0].kind, PropertyKind::Step);
  EXPECT_EQ(compiled(property("Node[n].x >= 0")).properties[0].kind, PropertyKind::Invariant);
  EXPECT_EQ(codes(property("(Node[n].x')' > 0")), "M0216");
  EXPECT_EQ(codes(property("LET y == Node[n].x IN y' >= y")), "M0216");
}

TEST(ContextualWordsTest, ProgramsMayUseTheNewWordsAsNames) {
  const std::string text = R"(PROGRAM IMPORT;

CONSTANT Set<Principal> CALLS;
TYPE Digest = Bytes;
TYPE PROCEDURE = Nat;
RECORD CHAIN { Digest Digest; Nat IMPORT; }
DEFINE SUBSEQ(Nat PROOF) == PROOF + 1;

ROLE Node : CALLS {
  VAR Map<Nat, Nat> PROOF = {};
  VAR Nat ANCESTOR = 0;
  FUNCTION Digest DIGEST(CHAIN c) EXTERNAL;

  TRANSITION PROCEDURE
  WHEN [n: CALLS == 1, ME, NOONE] CHAIN PROCEDURE {{ IMPORT > 0; }}
  @@{
    PROCEDURE Digest <- SUBSEQ(PROCEDURE.IMPORT);
    PROOF[Digest] <- PROOF[0] + ANCESTOR;
    IF Digest < 3 AND ANCESTOR > 2 { Digest d <- DIGEST(CHAIN("a", 1)); }
  @@}
}
)";
  const Program program = compiled(text);
  EXPECT_TRUE(program.proofs.empty());
  for_each_expression(program.roles[0].transitions[0], [](const Expr& part) {
    EXPECT_TRUE(part.op != Op::DigestOf && part.op != Op::Slice && part.op != Op::Chain);
  });
  Diagnostics diagnostics;
  EXPECT_EQ(format({"p.mommie", text}, diagnostics), text);
}

}  // namespace
}  // namespace parley::mommie::lowering_test
