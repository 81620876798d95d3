// SPDX-License-Identifier: Apache-2.0
//
// The model of an .ado TEST: what each remote step can do, and the built-in properties.
#include "apps/lab/check/application.h"

#include <gtest/gtest.h>

#include "apps/lab/check/replay.h"
#include "apps/lang/ado/compile.h"

namespace parley::mommie::check::application_test {
namespace {

using Words = std::vector<std::string>;
using Verdict = PropertyResult::Verdict;

constexpr const char* cell = R"(
ADO Cell {
  shared Nat n := 0;
  method Nat add(Nat k) { n := n + k; return n; }
  method put(Nat k) { n := k; }
  method Nat get() { return n; }
}
)";

/// The first TEST of a source.
class Checked {
 public:
  explicit Checked(const std::string& text, const Options& options = {})
      : source_{"test.ado", cell + text} {
    Diagnostics diagnostics;
    compiled_ = ado::compile(source_, diagnostics);
    if (compiled_.ok) test = ApplicationTest::open(compiled_.module, 0, diagnostics);
    if (test) report = test->search(options);
    if (diagnostics.has_errors()) errors = render_diagnostics(diagnostics.sorted(), {&source_, 1});
  }

  Words with(Verdict verdict) const {
    EXPECT_EQ(errors, "");
    Words names;
    for (const PropertyResult& property : report.properties) {
      if (property.verdict == verdict) names.push_back(property.name);
    }
    return names;
  }
  /// Requires a complete search.
  Words violated() const {
    EXPECT_EQ(with(Verdict::Undecided), Words{});
    return with(Verdict::Violated);
  }
  Words story() const {
    EXPECT_EQ(errors, "");
    Words lines;
    if (report.violations.empty()) return lines;
    for (const StoryStep& step : report.violations.front().story) lines.push_back(step.line());
    return lines;
  }
  bool is_undefined() const {
    EXPECT_EQ(errors, "");
    return report.violation && report.violation->fault == Fault::Undefined;
  }

  std::unique_ptr<ApplicationTest> test;
  Report report;
  std::string errors;

 private:
  SourceText source_;
  ado::CompiledSource compiled_;
};

/// A DApp over the cells x and y. Client a calls `p`, and client b calls `q` if there is one.
std::string dapp(const std::string& members, const std::string& settings = "") {
  const bool has_b = members.contains("proc q(");
  return "DApp D(x: Cell, y: Cell) {\n" + members + "\n}\nTEST t OF D { a: p(); " +
         (has_b ? "b: q(); " : "") + settings + " }\n";
}

TEST(ApplicationTest, AnExactlyOnceCallIsAppliedOnceWhateverFails) {
  const Checked checked{dapp(R"(proc p() { x.add(1)!; }
    INVARIANT Once == x.n <= 1;)",
                             "FAIL <= 3;")};
  EXPECT_EQ(checked.violated(), Words{});
  EXPECT_EQ(checked.report.states, 3U);
}

TEST(ApplicationTest, EachFailureOfAnAtLeastOnceCallAddsOneCopy) {
  const std::string members = R"(proc p() { x.add(1)+; }
    INVARIANT One == x.n <= 1;  INVARIANT Two == x.n <= 2;  INVARIANT Three == x.n <= 3;)";
  EXPECT_EQ(Checked{dapp(members)}.violated(), Words{});
  EXPECT_EQ(Checked{dapp(members, "FAIL <= 1;")}.violated(), Words{"One"});
  EXPECT_EQ(Checked{dapp(members, "FAIL <= 2;")}.violated(), (Words{"One", "Two"}));
}

TEST(ApplicationTest, AnUnknownCallCanCommitAfterLaterCallsOfItsClient) {
  const Checked checked{dapp(R"(proc p() { x.put(1)?; x.put(2)!; y.put(1)!; }
    INVARIANT Last == y.n == 1 => x.n == 2;)",
                             "FAIL <= 1;")};
  EXPECT_EQ(checked.story(), (Words{"a calls p()", "a x.put(1)? Unknown", "a x.put(2)! Ok",
                                    "a y.put(1)! Ok", "x commits late: put(1) of \"a\""}));
  EXPECT_EQ(checked.report.violations.front().story.back().changes, Words{"x.n: 2 -> 1"});
}

TEST(ApplicationTest, ACallThatWasNotAppliedNeverCommits) {
  const Checked checked{
      dapp(R"(proc p() { r := x.add(1)?; if (r.status == NotApplied) { y.put(1)!; } }
    INVARIANT Never == y.n == 1 => x.n == 0;  SOMETIMES Seen == y.n == 1;)",
           "FAIL <= 2;")};
  EXPECT_EQ(checked.violated(), Words{});
}

TEST(ApplicationTest, LosingARaceNeedsNoFailure) {
  const std::string p = R"(proc p() { if (x.add(1)? == FAIL) { y.put(1)!; } }
    INVARIANT Wins == y.n == 0;)";
  EXPECT_EQ(Checked{dapp(p)}.violated(), Words{});
  EXPECT_EQ(Checked{dapp("proc q() { y.get()!; }" + p)}.violated(), Words{});
  EXPECT_EQ(Checked{dapp("proc q() { x.add(1)!; }" + p)}.violated(), Words{"Wins"});
}

TEST(ApplicationTest, TheCallOfACrashedClientCanCommitLate) {
  for (const std::string mode : {"!", "+", "?"}) {
    const Checked checked{dapp("proc p() { sending: { x.put(1)" + mode + R"(; } }
      INVARIANT Quiet == x.n == 1 => CARD(AT sending) == 0;)",
                               "CRASH <= 1;")};
    EXPECT_EQ(checked.story(), (Words{"a calls p()", "a crashes or times out in x.put(1)" + mode,
                                      "x commits late: put(1) of \"a\""}));
  }
}

TEST(ApplicationTest, ThePushOfACrashedClientCanCommitLate) {
  const Checked checked{dapp(R"(proc p() { x.pull(); x.put(1); sending: { x.push(); } }
    INVARIANT Quiet == x.n == 1 => CARD(AT sending) == 0;)",
                             "CRASH <= 1;")};
  EXPECT_EQ(checked.violated(), Words{"Quiet"});
}

TEST(ApplicationTest, ACrashedClientIsNotIdle) {
  const Checked checked{dapp(R"(proc p() { x.put(1)!; x.put(0)!; }
    INVARIANT Tidy == "a" IN IDLE => x.n == 0;)",
                             "CRASH <= 1;")};
  EXPECT_EQ(checked.violated(), Words{});
}

TEST(ApplicationTest, OfTwoBranchesOnOneStateOnlyOneCommits) {
  const std::string body =
      "{ x.pull(); v := x.get(); x.put(v + 1); if (x.push() != FAIL) { y.add(1)!; } }";
  const Checked checked{dapp("proc p() " + body + " proc q() " + body + R"(
    INVARIANT NoLostUpdate == y.n <= x.n;  SOMETIMES Both == y.n == 2;)",
                             "FAIL <= 2; CRASH <= 1;")};
  EXPECT_EQ(checked.violated(), Words{});
}

TEST(ApplicationTest, AnUnknownPushCanCommitInPart) {
  const std::string members = R"(proc p() { x.pull(); x.add(1); x.add(1); x.push(); }
    INVARIANT Even == x.n != 1;)";
  EXPECT_EQ(Checked{dapp(members)}.violated(), Words{});
  EXPECT_EQ(Checked{dapp(members, "FAIL <= 1;")}.violated(), Words{"Even"});
}

TEST(ApplicationTest, AWriteEndsTheDoubtAboutAPushAndAReadDoesNot) {
  const auto after = [](const std::string& call) {
    return dapp("proc p() { x.pull(); x.put(1); x.push(); v := " + call + R"(;
      if (v == 0) { y.put(1)!; } }
      INVARIANT Settled == y.n == 1 => x.n == 0;)",
                "FAIL <= 1;");
  };
  EXPECT_EQ(Checked{after("x.add(0)!")}.violated(), Words{});
  EXPECT_EQ(Checked{after("x.get()!")}.violated(), Words{"Settled"});
}

TEST(ApplicationTest, ASpeculativeResultCountsOnlyAfterItsPush) {
  const auto reader = [](const std::string& condition) {
    return dapp(R"(proc p() { x.pull(); x.put(1); x.push(); }
      proc q() { x.pull(); v := x.get(); if ()" +
                    condition + R"() { y.put(v)!; } }
      INVARIANT Committed == y.n <= x.n;  SOMETIMES Seen == y.n == 1;)",
                "FAIL <= 1;");
  };
  EXPECT_EQ(Checked{reader("TRUE")}.violated(), Words{"Committed"});
  EXPECT_EQ(Checked{reader("x.push() != FAIL")}.violated(), Words{});
}

TEST(ApplicationTest, ThePushOfAReadSucceedsOnlyIfTheValueIsStillCurrent) {
  const Checked checked{dapp(R"(proc p() { x.put(1)!; }
    proc q() { x.pull(); x.get(); before := x.get()!; r := x.push();
               if (r != FAIL) { y.put(1 + before - r.value)!; } }
    INVARIANT Current == y.n <= 1;  SOMETIMES Succeeds == y.n == 1;)")};
  EXPECT_EQ(checked.violated(), Words{});
}

TEST(ApplicationTest, StatesDoNotDifferInDeadLocals) {
  const auto states = [](const std::string& last) {
    const Checked checked{
        dapp("proc q() { x.put(1)!; } proc p() { v := x.get()!; y.get()!; " + last + " }")};
    EXPECT_EQ(checked.violated(), Words{});
    return checked.report.states;
  };
  // Each client has a position, and nothing else varies. A live v adds its two values at two steps.
  EXPECT_EQ(states("y.put(0)!;"), 5U * 3U);
  EXPECT_EQ(states("y.put(v - v)!;"), 5U * 3U + 1U);
}

TEST(ApplicationTest, LocalsSurviveLoopsWithAndWithoutRemoteSteps) {
  const Checked checked{dapp(R"(proc p() {
      Nat sum := 0;
      for i in 1..3 { v := x.add(i)!; sum := sum + v; }
      Nat j := 0;
      while (j < 4) { j := j + 1; sum := sum + 100; }
      y.put(sum)!;
    }
    INVARIANT Sum == y.n IN {0, 410};  SOMETIMES Done == y.n == 410;)")};
  EXPECT_EQ(checked.violated(), Words{});
}

TEST(ApplicationTest, EndsAllowsWaitingForAnotherClientUnlessThatCanCrash) {
  const std::string members = R"(proc q() { x.put(1)!; }
    proc p() { Nat v := 0; while (v == 0) { v := x.get()!; } })";
  EXPECT_EQ(Checked{dapp(members, "FAIL <= 1;")}.violated(), Words{});
  const Checked crashing{dapp(members, "CRASH <= 1;")};
  ASSERT_EQ(crashing.violated(), Words{"ENDS"});
  EXPECT_EQ(crashing.report.violations.front().described.front().second,
            "ENDS does not hold: from the last state on, a repeats line 10 for ever");
}

TEST(ApplicationTest, NeitherACrashNorAFailureCountsAsAWayToEnd) {
  EXPECT_EQ(Checked{dapp("proc p() { while (TRUE) { } }", "CRASH <= 1;")}.violated(),
            Words{"ENDS"});
  EXPECT_EQ(Checked{dapp("proc p() { while (x.get()? != FAIL) { } }", "FAIL <= 1;")}.violated(),
            Words{"ENDS"});
  EXPECT_EQ(Checked{dapp("proc p() { while (x.get()? == FAIL) { } }", "FAIL <= 1;")}.violated(),
            Words{});
}

std::string refining(const std::string& add, const std::string& test,
                     const std::string& get = "v := x.get()!; return v;") {
  return "DApp D(x: Cell, y: Cell) REFINES Cell {\n proc Nat add(Nat k) { " + add +
         " }\n proc Nat get() { " + get + " }\n}\nTEST t OF D { " + test + " }";
}

TEST(ApplicationTest, RefinesAcceptsEveryOrderOfConcurrentCalls) {
  const Checked checked{refining("v := x.add(k)!; y.get()!; return v;",
                                 "a: add(1); b: add(2); c: add(4), get(); CRASH <= 1;")};
  EXPECT_EQ(checked.violated(), Words{});
  EXPECT_EQ(checked.with(Verdict::Holds), (Words{"REFINES", "ENDS"}));
}

TEST(ApplicationTest, RefinesFindsALostUpdate) {
  const std::string add = "v := x.get()!; x.put(v + k)!; return v + k;";
  EXPECT_EQ(Checked{refining(add, "a: add(1), add(2);")}.violated(), Words{});
  EXPECT_EQ(Checked{refining(add, "a: add(1); b: add(2);")}.violated(), Words{"REFINES"});
}

TEST(ApplicationTest, RefinesRespectsTheOrderOfCallsThatDoNotOverlap) {
  const Checked checked{refining("v := x.add(k)!; return v;", "a: add(1); b: get();", "return 0;")};
  EXPECT_EQ(checked.violated(), Words{"REFINES"});
  EXPECT_EQ(checked.story(), (Words{"a calls add(1)", "a x.add(k)! Ok", "b calls get()"}));
}

TEST(ApplicationTest, ARefusalMustHaveNoEffect) {
  const std::string add = "r := x.add(k)?; if (r == FAIL) { refuse; } return r.value;";
  EXPECT_EQ(Checked{refining(add, "a: add(1); b: get();")}.violated(), Words{});
  EXPECT_EQ(Checked{refining(add, "a: add(1); b: get(); FAIL <= 1;")}.violated(), Words{"REFINES"});
  const std::string undone = "x.add(k)!; x.put(0)!; refuse;";
  EXPECT_EQ(Checked{refining(undone, "a: add(1), get();")}.violated(), Words{});
  EXPECT_EQ(Checked{refining(undone, "a: add(1); b: get();")}.violated(), Words{"REFINES"});
}

TEST(ApplicationTest, AnExpectedViolationHidesNoOther) {
  const std::string members = R"(proc p() { x.put(1)!; y.put(1)!; }
    INVARIANT First == x.n == 0;  INVARIANT Second == y.n == 0;  INVARIANT Third == y.n <= x.n;)";
  const Checked one{dapp(members, "EXPECT First;")};
  EXPECT_EQ(one.violated(), (Words{"First", "Second"}));
  ASSERT_TRUE(one.report.violation);
  EXPECT_EQ(one.report.violation->property->name, "Second");
  EXPECT_EQ(one.report.violation->invariants.size(), 1U);
  const Checked both{dapp(members, "EXPECT First; EXPECT Second;")};
  EXPECT_FALSE(both.report.violation);
  EXPECT_EQ(both.with(Verdict::Holds), (Words{"Third", "ENDS"}));
}

TEST(ApplicationTest, NothingHoldsIfALimitCutsTheSearch) {
  const Checked checked{dapp(R"(proc p() { while (TRUE) { x.add(1)!; } }
    INVARIANT Natural == x.n >= 0;  INVARIANT Small == x.n < 5;  SOMETIMES Huge == x.n == 999;)"),
                        {.states_max = 100}};
  EXPECT_EQ(checked.report.limits_hit, Words{"states"});
  EXPECT_EQ(checked.with(Verdict::Violated), Words{"Small"});
  EXPECT_EQ(checked.with(Verdict::Undecided), (Words{"Natural", "Huge", "ENDS"}));
}

TEST(ApplicationTest, ASometimesThatNeverHappensIsViolatedAndUnreachedStepsAreNamed) {
  const Checked checked{dapp(R"(proc p() { if (x.add(1)? == FAIL) { y.put(1)!; } }
    SOMETIMES Fails == y.n == 1;)")};
  EXPECT_EQ(checked.violated(), Words{"Fails"});
  EXPECT_EQ(checked.report.never_fired, Words{"y.put(1)! (line 9)"});
}

TEST(ApplicationTest, UndefinedExpressionsAreReported) {
  const std::string failed_value = "proc p() { r := x.get()?; y.put(r.value)!; }";
  EXPECT_FALSE(Checked{dapp(failed_value)}.is_undefined());
  EXPECT_TRUE(Checked{dapp(failed_value, "FAIL <= 1;")}.is_undefined());
  EXPECT_TRUE(Checked{dapp("proc p() { v := x.get()!; y.put(v - 1)!; }")}.is_undefined());
  EXPECT_TRUE(Checked{dapp("proc p() { v := x.get()!; v := v - 1; }")}.is_undefined());
  EXPECT_TRUE(Checked{dapp("proc p() { x.put(1)!; } INVARIANT I == <<0>>[x.n] == 0;", "EXPECT I;")}
                  .is_undefined());
  const Checked shared{R"(ADO A { shared Nat n := 0; method m() { n := n - 1; n := n + 1; } }
    TEST t OF A { a: m(); })"};
  ASSERT_TRUE(shared.is_undefined());
  EXPECT_EQ(shared.report.violation->undefined_at.begin.line, 8U);
}

TEST(ApplicationTest, EachObjectOfAListHasItsOwnState) {
  const auto list = [](const std::string& call) {
    return R"(DApp D(cells: Cell*) {
        proc p(Nat i) { cells[i].add(1)!; for c in cells { c.add(10)!; } }
        SOMETIMES Done == cells[0].n == 10 AND cells[1].n == 11;
      }
      TEST t OF D { cells = 2; a: )" +
           call + "; }";
  };
  EXPECT_EQ(Checked{list("p(1)")}.violated(), Words{});
  EXPECT_EQ(Checked{list("p(0)")}.violated(), Words{"Done"});
  EXPECT_TRUE(Checked{list("p(2)")}.is_undefined());
}

TEST(ApplicationTest, TheInvariantOfAnAdoIsCheckedForEveryPart) {
  const Checked checked{
      R"(ADO A { shared Nat n := 0; method m() { n := 1; } INVARIANT Zero == n == 0; }
    DApp D(x: A, y: A) { proc p() { y.m()!; } }
    TEST t OF D { a: p(); })"};
  ASSERT_EQ(checked.violated().size(), 1U);
  const Instance& instance = checked.test->instance();
  EXPECT_TRUE(replay(instance, recording_of(instance, checked.report.violations[0], "")).violated);
}

TEST(ApplicationTest, ACounterexampleToEndsCanBeReplayed) {
  const auto waiting = [](const std::string& value) {
    return dapp("proc p() { Nat v := 1; while (v != " + value + ") { v := x.get()!; } }");
  };
  const Checked wrong{waiting("2")};
  ASSERT_EQ(wrong.violated(), Words{"ENDS"});
  const Recording recording =
      recording_of(wrong.test->instance(), wrong.report.violations.front(), "");
  EXPECT_TRUE(replay(wrong.test->instance(), recording).violated);
  EXPECT_FALSE(replay(Checked{waiting("0")}.test->instance(), recording).violated);
}

TEST(ApplicationTest, ATestThatIsTooLargeIsRefused) {
  std::string clients;
  for (char name = 'a'; name <= 'q'; ++name) clients.append({'c', name}).append(": get(); ");
  std::string calls;
  for (int i = 0; i < 40; ++i) calls += "cells[0].get()!; ";
  const std::string long_list =
      "DApp D(cells: Cell*) { proc p() { " + calls + "} } TEST t OF D { cells = 64; a: p(); }";
  for (const std::string& source : {"TEST t OF Cell { " + clients + "}", long_list}) {
    const Checked checked{source};
    EXPECT_EQ(checked.test, nullptr);
    EXPECT_NE(checked.errors.find("M0204"), std::string::npos) << checked.errors;
  }
}

}  // namespace
}  // namespace parley::mommie::check::application_test
