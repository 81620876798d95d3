// SPDX-License-Identifier: Apache-2.0
//
// The `checks` section: its syntax, its errors, and what a monitor makes of events.
#include "apps/lang/properties/checks/monitor.h"
#include "apps/lang/properties/fingerprint.h"
#include "apps/lang/properties/format.h"
#include "core/base/prng.h"
#include "tests/unit/lang/mommie/ebnf.h"
#include "tests/unit/lang/properties/sources.h"

namespace parley::checks_test {
namespace {

using mommie::Value;

/// The interface is all that checks see of a protocol.
std::string with_checks(const std::string& checks) {
  return R"(protocol P {
    interface { callback In(int m); Out(int m); bool Ok(int m); Pass(int m, address x); Tick(); }
    bindings { on In(m): if (Ok(m)) Out(m); else Tick(); }
    checks { )" +
         checks + " } }";
}

/// Three components, which are all running and full members unless a test changes that.
struct FakeStanding final : checks::Standing {
  std::set<std::uint32_t> down;
  std::set<std::uint32_t> candidates;
  std::array<std::uint64_t, 3> generations{1, 1, 1};
  std::array<std::uint64_t, 3> renewed{1, 1, 1};
  std::uint64_t root = 1;

  bool is_up(std::uint32_t component) const override { return !down.contains(component); }
  bool is_there(std::uint32_t component) const override { return is_up(component); }
  bool is_full(std::uint32_t component) const override {
    return is_up(component) && !candidates.contains(component);
  }
  bool is_full_for_good(std::uint32_t component) const override { return is_full(component); }
  std::uint64_t renewals(std::uint32_t component) const override { return renewed[component]; }
  std::uint64_t generation(std::uint32_t component) const override {
    return generations[component];
  }
  std::uint64_t root_generation() const override { return root; }
};

PrincipalSet three_components() {
  PrincipalSet members;
  for (std::uint32_t i = 0; i < 3; ++i) members.insert(PrincipalId{i});
  return members;
}

struct Watched {
  explicit Watched(const std::string& text)
      : monitor(properties::compiled(with_checks(text)).checks, three_components(),
                {"a", "b", "c"}) {}

  /// Returns the violated invariants with their messages, or "excused", or "".
  std::string call(std::uint32_t component, std::string_view method,
                   const std::vector<std::int64_t>& numbers = {}, bool refused = false) {
    checks::Call call{component, monitor.checks().method(method), {}, refused};
    for (const std::int64_t number : numbers) call.arguments.emplace_back(number);
    const checks::Outcome outcome = monitor.on_calls({&call, 1}, standing);
    std::string text = outcome.excused.empty() ? "" : "excused";
    for (const checks::Violated& one : outcome.violated) {
      text += (text.empty() ? "" : "; ") + one.invariant + ": " + one.message;
    }
    return text;
  }
  /// The value of the BOUND of the first test.
  bool bound() const {
    return monitor.value_of(monitor.checks().tests.at(0).bounds.at(0), standing).value().truth();
  }
  Bytes encoded() const {
    Bytes bytes;
    Writer out{bytes};
    monitor.encode(out);
    return bytes;
  }

  checks::Monitor monitor;
  FakeStanding standing;
};

TEST(ChecksMonitorTest, AnEventInvariantSeesTheHistoryBeforeTheCall) {
  Watched run{"INVARIANT once == WHEN OUTPUT Out(m) AT c : m NOT IN Component[c].Out;"};
  EXPECT_EQ(run.call(0, "Out", {1}), "");
  EXPECT_EQ(run.call(1, "Out", {1}), "");
  EXPECT_EQ(run.call(0, "Out", {1}), "once: at Out(1) of a, the invariant is false");
  run.monitor.on_started(1);
  EXPECT_EQ(run.call(1, "Out", {1}), "");
}

TEST(ChecksMonitorTest, AllViolatedInvariantsAreNamedWithTheirWitnesses) {
  Watched run{R"(
    DEFINE Everywhere(Nat m) == FORALL d IN Full : INPUT In(m) AT d;
    INVARIANT all == WHEN OUTPUT Out(m) AT c : Everywhere(m);
    INVARIANT small == FORALL d IN Up, m IN Component[d].Out : m < 7;)"};
  run.call(0, "In", {7});
  run.standing.candidates = {1};
  EXPECT_EQ(run.call(0, "Out", {7}),
            "all: at Out(7) of a, the invariant is false for d = c; "
            "small: after Out(7) of a, the invariant is false for d = a, m = 7");
}

TEST(ChecksMonitorTest, AnExpressionWithoutAValueIsAViolation) {
  Watched run{"INVARIANT i == WHEN OUTPUT Out(m) AT c : MAX(Component[c].In) >= 0;"};
  EXPECT_NE(run.call(0, "Out", {1}).find("has no value"), std::string::npos);
}

TEST(ChecksMonitorTest, EachViewHasItsOwnLifetime) {
  Watched run{R"(TEST t { BOUND LET a == NTH(Components, 0) IN
    Ever[a].Out == 1..4 AND Anywhere.Out == 1..5 AND Component[a].Out == 2..4 AND
    Member[a].Out == {3} AND Latest[a].Out == SOME(3) AND Component[a].joins == 2 AND
    Anywhere.In == {9} AND Component[a].In == {}; })"};
  run.call(0, "Out", {1});
  run.monitor.on_unacknowledged({0, run.monitor.checks().method("In"), {Value{9}}});
  run.monitor.on_started(0);
  run.call(0, "Out", {2});
  run.monitor.on_excluded(0);
  run.standing.candidates = {0};
  run.call(0, "Out", {4});
  run.standing.candidates = {};
  run.call(0, "Out", {3});
  EXPECT_FALSE(run.bound());
  run.call(1, "Out", {5});
  EXPECT_TRUE(run.bound());
  run.standing.down = {0};
  EXPECT_FALSE(run.bound()) << "a component that is down has no history";
}

TEST(ChecksMonitorTest, MethodsOfEveryShapeHaveHistories) {
  Watched run{R"(HISTORY Set<Nat> Doubled == WHEN OUTPUT Pass(m, x) AT c : {2 * m};
    TEST t { BOUND Anywhere.Ok == {1} AND Anywhere.Ok_false == {2} AND CARD(Anywhere.Tick) == 2 AND
      Anywhere.Pass == {Pass(3, NTH(Components, 2))} AND Anywhere.Doubled == {6}; })"};
  run.call(0, "Ok", {1});
  run.call(0, "Ok", {2}, true);
  run.call(0, "Tick");
  run.call(1, "Pass", {3, 2});
  EXPECT_FALSE(run.bound());
  run.call(1, "Tick");
  EXPECT_TRUE(run.bound());
}

TEST(ChecksMonitorTest, OnlyUnlessLossExcusesWhatALostRootDecided) {
  const std::string agree = "INVARIANT i == WHEN OUTPUT Out(m) AT c : Anywhere.Out SUBSETEQ {m}";
  Watched strict{agree + ";"};
  Watched run{agree + " UNLESS LOSS;"};
  for (Watched* one : {&strict, &run}) {
    EXPECT_EQ(one->call(0, "Out", {1}), "");
    Watched before_the_loss = *one;
    EXPECT_TRUE(before_the_loss.call(1, "Out", {2}).starts_with("i: "));
    one->standing.root = 2;
    one->standing.generations = {1, 2, 2};
  }
  EXPECT_TRUE(strict.call(1, "Out", {2}).starts_with("i: "));
  EXPECT_EQ(run.call(1, "Out", {2}), "excused");
  EXPECT_EQ(run.call(0, "Out", {1}), "excused") << "it still follows the lost root";
  EXPECT_TRUE(run.call(2, "Out", {3}).starts_with("i: ")) << "the new generation must agree";
}

TEST(ChecksMonitorTest, AComponentAnswersOnlyForNumbersOfItsTerm) {
  Watched run{R"(INVARIANT i == WHEN OUTPUT Out(m) AT c :
    FORALL d IN Full : INPUT In(m) AT d OR m <= Component[d].joined_after UNLESS LOSS;)"};
  run.standing.candidates = {2};
  for (const std::uint32_t component : {0U, 1U}) run.call(component, "In", {1});
  run.standing.candidates = {};
  for (const std::uint32_t component : {0U, 1U}) run.call(component, "In", {2});
  EXPECT_EQ(run.call(0, "Out", {1}), "");
  EXPECT_EQ(run.call(0, "Out", {2}), "i: at Out(2) of a, the invariant is false for d = c");
  ++run.standing.renewed[2];
  EXPECT_EQ(run.call(1, "Out", {2}), "excused");
}

// Goal: evaluating only the cases that a call can change gives the verdict of the whole invariant.
TEST(ChecksMonitorTest, APointwiseInvariantIsViolatedAtTheSameCall) {
  const Watched start{R"(INVARIANT i == FORALL a IN Full, m IN Component[a].Out : FORALL b IN Up :
    m IN Component[b].In OR CARD(Component[b].Out) < 2;)"};
  ASSERT_TRUE(start.monitor.checks().invariants[0].is_pointwise);
  EXPECT_FALSE(Watched{"INVARIANT i == FORALL a IN Up : Component[a].Out SUBSETEQ Anywhere.In;"}
                   .monitor.checks()
                   .invariants[0]
                   .is_pointwise);
  Prng prng{1};
  int violations = 0;
  for (int i = 0; i < 200; ++i) {
    Watched run = start;
    for (int step = 0; step < 20; ++step) {
      const bool is_found = !run.call(static_cast<std::uint32_t>(prng.below(3)),
                                      prng.below(3) == 0 ? "Out" : "In", {prng.between(1, 3)})
                                 .empty();
      ASSERT_EQ(is_found, !run.monitor.check_state(run.standing).empty());
      violations += is_found ? 1 : 0;
      if (is_found) break;
    }
  }
  EXPECT_GT(violations, 20);
}

TEST(ChecksMonitorTest, AnObligationIsOpenUntilItsConsequenceHolds) {
  Watched run{
      "PROPERTY p == INPUT In(m) AT c AND m IN Fresh LEADSTO FORALL d IN Up : "
      "OUTPUT Out(m) AT d;"};
  run.call(0, "In", {1});
  run.monitor.begin_fresh();
  for (const std::uint32_t component : {0U, 1U}) run.call(component, "In", {2});
  const std::vector<checks::Obligation> open = run.monitor.obligations(run.standing);
  ASSERT_EQ(open.size(), 1U);
  for (const std::uint32_t component : {0U, 2U}) run.call(component, "Out", {2});
  EXPECT_EQ(run.monitor.describe(open[0], run.standing),
            "p (m = 2): the consequence is false for d = b");
  EXPECT_FALSE(run.monitor.is_met(open[0], run.standing));
  run.standing.down = {1};
  EXPECT_TRUE(run.monitor.is_met(open[0], run.standing));
}

TEST(ChecksMonitorTest, TheEncodingDependsOnlyOnWhatTheChecksRead) {
  Watched one{"INVARIANT i == WHEN OUTPUT Out(m) AT c : m IN Component[c].In;"};
  Watched other = one;
  for (const std::int64_t number : {1, 2}) one.call(0, "In", {number});
  other.call(0, "In", {2});
  EXPECT_NE(one.encoded(), other.encoded());
  other.call(0, "Out", {2});
  other.call(0, "In", {1});
  EXPECT_EQ(one.encoded(), other.encoded());
}

TEST(ChecksCallsTest, ArgumentsOfEveryTypeSurviveTheirEncoding) {
  const auto all = properties::compiled(R"(#pragma pl ext
    protocol P {
      interface { callback Set(bool b, string s, intset i, addrset a, pair<int, address> IN); }
      checks { INVARIANT i == FORALL call IN Anywhere.Set_ : call.IN_.fst IN call.i; }
    })")
                       .checks;
  const Value two{Value::List{Value{0}, Value{2}}};
  const checks::Call call{
      1, 0, {Value::boolean(true), Value::text("x"), Value{Value::List{Value{4}}}, two, two}};
  const Bytes bytes = checks::write_arguments(*all, call);
  EXPECT_EQ(checks::read_calls(*all, 1, 0, false, bytes), std::vector{call});
  EXPECT_FALSE(checks::read_calls(*all, 1, 0, false, ByteView{bytes}.first(bytes.size() - 1)));
}

TEST(ChecksCallsTest, AHugeSetIsRefusedWithoutListingIt) {
  const Watched run{""};
  Bytes bytes;
  Writer out{bytes};
  IntegerSet::of(1, std::uint64_t{1} << 50).write(out);
  EXPECT_FALSE(checks::read_calls(run.monitor.checks(), 0, 0, true, bytes));
}

TEST(ChecksSourceTest, TheNewWordsRemainValidNames) {
  const std::string text = R"(protocol checks {
    interface { callback INVARIANT(int checks); TEST(int WORKLOAD); }
    properties { int checks; }
    bindings { on INVARIANT(m): { checks max= m; } on update checks(assign k): TEST(k); }
  } protocol Heir : checks { })";
  EXPECT_EQ(properties::compiled(text).checks, nullptr);
}

TEST(ChecksSourceTest, ChecksDoNotChangeTheFingerprint) {
  EXPECT_EQ(properties::fingerprint_of(properties::compiled(with_checks(""))),
            properties::fingerprint_of(properties::compiled(with_checks("INVARIANT i == TRUE;"))));
}

TEST(ChecksSourceTest, AnHeirInheritsChecksAndReplacesThemByName) {
  const auto heir =
      properties::compiled(
          with_checks(
              "INVARIANT kept == TRUE; INVARIANT changed == TRUE; WORKLOAD INPUT In AT ALL;") +
          "protocol Heir : P { checks { INVARIANT changed == FALSE; WORKLOAD INPUT In AT ONE; } }")
          .checks;
  ASSERT_EQ(heir->invariants.size(), 2U);
  ASSERT_EQ(heir->feeds.size(), 1U);
  EXPECT_EQ(heir->feeds[0].reach, checks::Feed::Reach::One);
  const auto violated =
      checks::Monitor{heir, three_components(), {"a", "b", "c"}}.check_state(FakeStanding{});
  ASSERT_EQ(violated.size(), 1U);
  EXPECT_EQ(violated[0].invariant, "changed");
}

TEST(ChecksSourceTest, EachMistakeHasOneErrorInsideTheSection) {
  const std::pair<const char*, const char*> mistakes[] = {
      {"INVARIANT i == WHEN OUTPUT Oot(m) AT c : TRUE;", "P0701"},
      {"INVARIANT i == WHEN OUTPUT Pass(m) AT c : TRUE;", "P0701"},
      {"INVARIANT i == WHEN OUTPUT Out(m) AT c : m;", "P0701"},
      {"INVARIANT i == WHEN OUTPUT Out(m) : TRUE;", "M0010"},
      {"INVARIANT i == TRUE UNLESS LOSS;", "M0010"},
      {"INVARIANT i == Anywhere.Oot == {1};", "M0127"},
      {"INVARIANT i == FAULTY == {};", "P0701"},
      {"INVARIANT i == TRUE; INVARIANT i == TRUE;", "P0116"},
      {"INVARIANT i == TRUE; PROPERTY i == SOMETIMES TRUE;", "P0116"},
      {"DEFINE Full == 1;", "M0101"},
      {"HISTORY Set<Nat> H == WHEN OUTPUT Out(m) AT c : {c};", "P0701"},
      {"HISTORY Set<Nat> Out == WHEN OUTPUT Out(m) AT c : {m};", "M0101"},
      {"WORKLOAD INPUT Out AT ALL;", "P0701"},
      {"WORKLOAD WHEN OUTPUT Out(m) AT c : INPUT In(c) AT c;", "M0105"},
      {"TEST t { FANOUT = 1; }", "P0701"},
      {"TEST t { CRASHES <= 1; }", "P0701"},
      {"TEST t { CRASH <= 1; CRASH <= 2; }", "P0701"},
      {"TEST t { INPUT In IN {TRUE}; }", "P0701"},
      {"ROLE R;", "M0010"},
  };
  for (const auto& [text, code] : mistakes) {
    Diagnostics diagnostics;
    properties::compile({"x.pf", with_checks(text)}, diagnostics);
    std::vector<Diagnostic> errors = diagnostics.sorted();
    std::erase_if(errors, [](const Diagnostic& one) { return one.severity != Severity::Error; });
    ASSERT_EQ(errors.size(), 1U) << properties::report_on({"x.pf", with_checks(text)});
    EXPECT_EQ(errors[0].code, code) << text;
    EXPECT_EQ(errors[0].primary.span.begin.line, 4U) << text;
  }
}

TEST(ChecksSourceTest, ATruncatedSourceIsAnError) {
  const std::string whole =
      properties::tree_file("apps/examples/state_machine/state_machine.pf").text;
  for (std::size_t size = whole.find("checks {"); size < whole.size() - 1; size += 3) {
    Diagnostics diagnostics;
    EXPECT_FALSE(properties::compile({"x.pf", whole.substr(0, size)}, diagnostics).ok) << size;
  }
}

std::string laid_out(const std::string& text) {
  Diagnostics diagnostics;
  const SourceText source{"x.pf", text};
  const std::optional<std::string> result = properties::format(source, diagnostics);
  EXPECT_TRUE(result) << render_diagnostics(diagnostics.sorted(), {&source, 1});
  return result.value_or("");
}

TEST(ChecksFormatTest, KeepsCommentsOfBothLanguages) {
  EXPECT_EQ(laid_out("protocol P { checks { // first }\r\nDEFINE a==1; -- one\n/* b */ DEFINE b==2;"
                     "} // end\n}"),
            "protocol P {\n"
            "  checks {\n"
            "    // first }\n"
            "    DEFINE a == 1;  -- one\n"
            "    /* b */\n"
            "    DEFINE b == 2;\n"
            "  }  // end\n"
            "}\n");
}

TEST(ChecksDocumentTest, TheExampleIsRightAndLaidOut) {
  const std::string block = mommie::documented("protocols/properties-checks.md", "pf").at(0);
  EXPECT_EQ(properties::report_on({"barrier.pf", block}), "");
  EXPECT_EQ(laid_out(block), block);
}

TEST(ChecksDocumentTest, TheGrammarIsThatOfTheParser) {
  const mommie::Ebnf grammar{mommie::documented("protocols/properties-checks.md", "ebnf").at(0) +
                             mommie::documented("protocols/mommie-grammar.md", "ebnf").at(0)};
  for (const SourceText& source : properties::good_sources()) {
    Diagnostics diagnostics;
    for (const auto& block : properties::tokenize(source, diagnostics).checks) {
      std::size_t reached = 0;
      EXPECT_TRUE(grammar.recognizes(block.list.tokens, reached)) << source.name;
    }
  }
  Prng prng{5};
  for (int i = 0; i < 500 && !HasFailure(); ++i) {
    const std::string text = with_checks(grammar.sentence(prng, 16));
    const std::string once = laid_out(text);
    EXPECT_EQ(laid_out(once), once);
    Diagnostics ignored;
    properties::compile({"x.pf", text}, ignored);
  }
}

}  // namespace
}  // namespace parley::checks_test
