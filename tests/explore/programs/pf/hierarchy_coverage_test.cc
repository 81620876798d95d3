// SPDX-License-Identifier: Apache-2.0
//
// Compares the model of a .pf protocol with runs on real topologies. See following.h.
#include "apps/lab/hierarchy_check/search.h"
#include "apps/lang/properties/compile.h"
#include "apps/lang/properties/dataflow.h"
#include "tests/explore/programs/pf/hierarchy_follower.h"
#include "tests/fuzz/programs/random_protocol.h"
#include "tests/fuzz/programs/random_text.h"

namespace parley::testing::hierarchy_coverage_test {
namespace {

constexpr std::array<const char*, hierarchy_check::Step::kinds> step_names = {
    "input", "reaction", "announce", "learn", "finish",  "tick",   "promote", "configure",
    "crash", "remove",   "restart",  "start", "exclude", "rejoin", "reset"};

/// A source with a protocol named Subject, to which it adds checks.
struct Subject {
  explicit Subject(const std::string& text, const std::string& checks = "")
      : source{"random.pf", text + "protocol Checked : Subject { checks { " + checks + " } }\n"} {
    Diagnostics diagnostics;
    compiled = properties::compile(source, diagnostics);
    if (!compiled.ok) errors = render_diagnostics(diagnostics.sorted(), {&source, 1});
  }
  const properties::Protocol& protocol() const { return compiled.analysis.unit.protocols.back(); }
  /// If not, `parley check` never says "holds".
  bool is_modelled() const {
    return !properties::reads_now(protocol()) &&
           std::ranges::none_of(protocol().rules, properties::counts_its_runs);
  }

  SourceText source;
  properties::CompiledSource compiled;
  std::string errors;
};

checks::Test random_test(std::uint64_t seed) {
  Prng prng{~seed};
  const auto below = [&](std::uint32_t end) { return static_cast<std::uint32_t>(prng.below(end)); };
  return {.components = 2 + below(3),
          .fanout = 2 + below(2),
          .crashes = below(3),
          .restarts = below(3),
          .exclusions = below(2),
          .joins = below(2),
          .backlog = hierarchy_check::components_max,
          .inputs = {{.method = 0, .limit = 2}}};
}

std::string story_of(const HierarchyRun& run, std::size_t last) {
  std::ostringstream text;
  text << "on " << run.topology() << ", the model does not allow the last step of";
  for (const HierarchyEvent& event : std::span{run.events}.first(last + 1)) {
    text << "\n  c" << event.component + 1 << ' '
         << step_names[static_cast<std::size_t>(event.kind)] << " at level " << event.level << ", "
         << event.calls.size() << " calls:";
    for (const Bytes& level : event.levels) text << ' ' << to_hex(level);
  }
  return text.str();
}

/// Returns what the model does not allow; empty if there is nothing.
std::string compare(const Subject& modelled, const Subject& running, std::uint64_t seed,
                    Counts& counts) {
  const checks::Test test = random_test(seed);
  HierarchyRun run{running.protocol(), test, seed};
  run.wander(std::size_t{50} * test.components, true);
  const ExplainedRun found = HierarchyFollower{modelled.protocol(), test}.follow(run);
  ++counts["runs"];
  ++counts[found.verdict == Followed::TooManyStates ? "abandoned" : run.topology()];
  for (std::size_t i = 0; i < found.furthest.events; ++i)
    ++counts[step_names[static_cast<std::size_t>(run.events[i].kind)]];
  return found.verdict == Followed::Impossible ? story_of(run, found.furthest.events) : "";
}

TEST(HierarchyCoverageTest, RunsOfRandomProtocolsAreBehavioursOfTheModel) {
  const mommie::Ebnf grammar{documented_grammar("properties-grammar.md")};
  std::set<std::string> unused = grammar.constructs();
  // The parser accepts these only for the sake of a clear error.
  for (const char* construct : {R"(unary: "-")", R"(update: "/")"}) unused.erase(construct);
  const fuzz::RandomText pipelines{"pf"};
  Counts counts;
  for (const std::uint64_t seed : program_seeds(40)) {
    for (const std::string& text : {pipelines(seed), fuzz::random_protocol("Subject", seed)}) {
      const Subject subject{text};
      if (!subject.errors.empty() || !subject.is_modelled()) {
        ++counts[subject.errors.empty() ? "not modelled" : "invalid"];
        continue;
      }
      const std::string difference = compare(subject, subject, seed, counts);
      EXPECT_TRUE(difference.empty()) << "seed " << seed << ' ' << difference << '\n' << text;
      grammar.erase_used(subject.compiled.tokens.tokens, unused);
    }
  }
  print_counts(counts);
  expect_all_used(unused);
  EXPECT_LT((counts["invalid"] + counts["not modelled"]) * 2, counts["runs"]);
  EXPECT_LT(counts["abandoned"] * 8, counts["runs"]);
  for (const char* name : {"token_ring", "tree", "star", "sst", "gossip", "promote", "remove",
                           "restart", "start", "rejoin"}) {
    EXPECT_GT(counts[name], 0U) << name;
  }
}

TEST(HierarchyCoverageTest, TooManyAnswersAtTheStartLeaveTheResultUndecided) {
  const Subject subject{R"(protocol Subject {
    interface { bool Ok(int m); Got(int m); }
    bindings { on initialization: foreach (m in {1..7}) if (Ok(m)) Got(m); }
  })"};
  ASSERT_EQ(subject.errors, "");
  const auto report = hierarchy_check::search(subject.protocol(), {.components = 6, .fanout = 6});
  EXPECT_EQ(report.limits_hit,
            std::vector<std::string>{"4,096 combinations of answers at the start"});
}

std::string without(std::string text, const std::string& part) {
  const std::size_t at = text.find(part);
  return at == std::string::npos ? text : text.erase(at, part.size());
}

TEST(HierarchyCoverageTest, AModelThatIgnoresAnAttributeIsNoticed) {
  const fuzz::RandomText pipelines{"pf"};
  for (const char* attribute : {"[durable]", "[delay(2rounds)]", "[strict]", "[once]"}) {
    Counts counts;
    std::string difference;
    for (std::uint64_t seed = 1; seed <= 200 && difference.empty(); ++seed) {
      const std::string text = pipelines(seed);
      if (!text.contains(attribute)) continue;
      const Subject modelled{without(text, attribute)};
      ASSERT_EQ(modelled.errors, "");
      difference = compare(modelled, Subject{text}, seed, counts);
    }
    EXPECT_NE(difference, "") << attribute;
  }
}

/// Whether every component outputs Got(number) in a run without faults.
bool all_get(const Subject& subject, const checks::Test& test, std::uint64_t seed,
             std::int64_t number) {
  HierarchyRun run{subject.protocol(), test, seed};
  run.wander(30, false);
  run.run_fairly(40);
  const std::uint32_t got = subject.protocol().checks->method("Got");
  std::set<std::uint32_t> components;
  for (const HierarchyEvent& event : run.events) {
    const checks::Call wanted{event.component, got, {mommie::Value{number}}};
    if (std::ranges::contains(event.calls, wanted)) components.insert(event.component);
  }
  return components.size() == test.components;
}

TEST(HierarchyCoverageTest, WhatMustEventuallyHappenHappensWithoutFaults) {
  const fuzz::RandomText pipelines{"pf"};
  Counts counts;
  for (const std::uint64_t seed : program_seeds(48)) {
    const checks::Test test{.components = seed % 4 == 0 ? 3U : 2U,
                            .inputs = {{.method = 0, .limit = seed % 4 == 1 ? 2U : 1U}}};
    const std::string text = pipelines(seed);
    const Subject subject{text, R"(WORKLOAD INPUT Put AT ALL;
      PROPERTY arrives == TRUE LEADSTO FORALL c IN Up : 1 IN Component[c].Got;)"};
    ASSERT_EQ(subject.errors, "") << text;
    const auto report = hierarchy_check::search(subject.protocol(), test, {.states_max = 3'000});
    ++counts[report.complete() ? "holds" : report.violation ? "violated" : "undecided"];
    if (!report.complete()) continue;
    for (std::uint64_t run = 0; run < 3; ++run)
      EXPECT_TRUE(all_get(subject, test, seed * 3 + run, 1)) << "seed " << seed << '\n' << text;
    // The seeded difference is a runtime in which delays do not end.
    const std::size_t delay = text.find("rounds)");
    if (delay == std::string::npos) continue;
    if (!all_get(Subject{std::string{text}.insert(delay, "000")}, test, seed, 1))
      ++counts["noticed the seeded difference"];
  }
  print_counts(counts);
  EXPECT_GT(counts["violated"], 0U);
  EXPECT_GT(counts["noticed the seeded difference"], 0U);
}

}  // namespace
}  // namespace parley::testing::hierarchy_coverage_test
