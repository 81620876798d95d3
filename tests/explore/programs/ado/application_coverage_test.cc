// SPDX-License-Identifier: Apache-2.0
//
// Compares the model of an .ado TEST with runs on real backends. See following.h.
#include "apps/lang/ado/compile.h"
#include "tests/explore/programs/ado/application_follower.h"
#include "tests/fuzz/programs/random_text.h"

namespace parley::testing::application_coverage_test {
namespace {

std::string backend_of(std::uint64_t seed) {
  return std::array{"multi_paxos", "chain", "multi_paxos", "vertical_paxos"}[seed % 4];
}

/// The model of a source's first TEST, with other budgets.
struct BudgetedModel {
  BudgetedModel(ado::Module source, bool has_faults) : module(std::move(source)) {
    module.tests.front().failures = module.tests.front().crashes = has_faults ? 4 : 0;
    Diagnostics diagnostics;
    test = mommie::check::ApplicationTest::open(module, 0, diagnostics);
  }
  ado::Module module;
  std::unique_ptr<mommie::check::ApplicationTest> test;
};

std::string plain_text(const mommie::Value& value) {
  if (value.is_bytes()) return std::string{text_of(value.bytes())};
  if (!value.is_list()) return std::to_string(value.number());
  std::string text;
  for (const mommie::Value& part : value.list()) text.append(" ").append(plain_text(part));
  return '(' + text.erase(0, 1) + ')';
}

std::string story_of(const ApplicationRun& run, const Explanation& furthest) {
  std::ostringstream text;
  text << "the model gets no further than the marks in";
  for (std::size_t client = 0; client < run.events.size(); ++client) {
    text << "\nclient " << client + 1;
    for (std::size_t i = 0; i < run.events[client].size(); ++i) {
      const ClientEvent& event = run.events[client][i];
      text << (i == furthest.positions[client] ? "\n> " : "\n  ") << event.end << ' '
           << std::array{"reaches ", "returns ", "refuses",
                         "stops"}[static_cast<std::size_t>(event.kind)]
           << (event.next != nullptr ? event.next->text : "")
           << (event.result ? plain_text(*event.result) : "");
    }
  }
  for (const auto& states : run.states) text << "\nan object ends as " << plain_text(states.back());
  return text.str();
}

/// Returns what the model does not allow; empty if there is nothing.
std::string compare(const BudgetedModel& model, const ApplicationRun& run, Counts& counts,
                    const std::string& omitted = "") {
  const ExplainedRun found =
      run.has_gap ? ExplainedRun{Followed::TooManyStates}
                  : ApplicationFollower{model.test->instance(), run, omitted}.follow();
  ++counts["runs"];
  counts["steps and commits"] += found.furthest.events;
  if (found.verdict == Followed::TooManyStates) ++counts["abandoned"];
  if (found.verdict == Followed::TooManyStates && !run.has_gap && omitted.empty())
    std::cout << "abandoned, and " << story_of(run, found.furthest) << '\n';
  return found.verdict == Followed::Impossible ? story_of(run, found.furthest) : "";
}

TEST(ApplicationCoverageTest, RunsOfRandomApplicationsAreBehavioursOfTheModel) {
  const std::string own_rules = documented_grammar("ado.md");
  const mommie::Ebnf grammar{own_rules + documented_grammar("mommie-grammar.md")};
  std::set<std::string> unused = grammar.constructs();
  std::erase_if(unused, [&](const std::string& construct) {
    const std::string rule = construct.substr(0, construct.find(':'));
    return !('\n' + own_rules).contains('\n' + rule + ' ');
  });
  const fuzz::RandomText applications{"ado"};
  Counts counts;
  for (const std::uint64_t seed : program_seeds(16)) {
    const std::string source = applications(seed);
    const DeployedApplication deployed{source, backend_of(seed)};
    ASSERT_TRUE(deployed.errors.empty()) << deployed.errors;
    // A run without faults must need no failure.
    for (const bool has_faults : {false, true}) {
      const BudgetedModel model{*deployed.target.module, has_faults};
      for (std::uint64_t i = 0; i < (has_faults ? 3U : 1U); ++i) {
        const std::string difference = compare(model, {deployed, seed * 3 + i, has_faults}, counts);
        EXPECT_TRUE(difference.empty())
            << "seed " << seed << " on " << backend_of(seed)
            << (has_faults ? " with faults: " : ": ") << difference << '\n'
            << source;
      }
    }
    Diagnostics diagnostics;
    grammar.erase_used(ado::tokenize({"app.ado", source}, diagnostics).tokens, unused);
  }
  print_counts(counts);
  expect_all_used(unused);
  EXPECT_LT(counts["abandoned"] * 10, counts["runs"]);
}

// Goal: random programs rarely pull from a leader that has been cut off.
TEST(ApplicationCoverageTest, PullsDuringAChangeOfLeaderAreBehavioursOfTheModel) {
  const fuzz::RandomText applications{"ado_pulls"};
  std::set<std::string> unnoticed{"from the deposed", "leader that logs", "NoQuorum",    "Stale",
                                  "Unknown",          "crashes",          "commits late"};
  Counts counts;
  const std::vector<std::uint64_t> seeds = program_seeds(12);
  // Which runs need an outcome depends on the backends' timing, so some may take more seeds.
  for (std::uint64_t seed = seeds.front(); seed <= seeds.back() + (unnoticed.empty() ? 0 : 100);
       ++seed) {
    const std::string source = applications(seed);
    const DeployedApplication deployed{source, backend_of(seed)};
    ASSERT_TRUE(deployed.errors.empty()) << deployed.errors;
    const BudgetedModel model{*deployed.target.module, true};
    for (std::uint64_t i = 0; i < 8; ++i) {
      const ApplicationRun run{deployed, seed * 8 + i, true};
      const std::string difference = compare(model, run, counts);
      EXPECT_TRUE(difference.empty())
          << "seed " << seed << " on " << backend_of(seed) << ": " << difference;
      // Repeated attempts make a search that finds nothing too long.
      if (source.contains(")+;")) continue;
      Counts ignored;
      std::erase_if(unnoticed, [&](const std::string& omitted) {
        return !compare(model, run, ignored, omitted).empty();
      });
    }
  }
  print_counts(counts);
  EXPECT_LT(counts["abandoned"] * 10, counts["runs"]);
  EXPECT_EQ(unnoticed, std::set<std::string>{}) << "a model without these outcomes would pass";
}

bool all_calls_end(const std::string& source, std::uint64_t seed) {
  const DeployedApplication deployed{source, backend_of(seed)};
  const ApplicationRun run{deployed, seed, false};
  return std::ranges::none_of(run.events, [](const std::vector<ClientEvent>& own) {
    return own.empty() || own.back().kind == ClientEvent::Kind::Stops;
  });
}

TEST(ApplicationCoverageTest, CallsEndWithoutFaultsIfEndsHolds) {
  const fuzz::RandomText applications{"ado_waits"};
  Counts counts;
  for (const std::uint64_t seed : program_seeds(20)) {
    std::string source = applications(seed);
    Diagnostics diagnostics;
    const ado::CompiledSource compiled = ado::compile({"app.ado", source}, diagnostics);
    ASSERT_TRUE(compiled.ok) << source;
    const BudgetedModel model{compiled.module, false};
    const mommie::check::Report report = model.test->search({.states_max = 2'000});
    ++counts[report.complete() ? "holds" : report.violation ? "violated" : "undecided"];
    if (!report.complete()) continue;
    EXPECT_TRUE(all_calls_end(source, seed)) << "seed " << seed << '\n' << source;
    // The seeded difference is a runtime that loses the release of a lock.
    const std::string release = "holder := NONE;";
    source.erase(source.rfind(release), release.size());
    if (!all_calls_end(source, seed)) ++counts["noticed the seeded difference"];
  }
  print_counts(counts);
  EXPECT_GT(counts["violated"], 0U);
  EXPECT_GT(counts["noticed the seeded difference"], 0U);
}

}  // namespace
}  // namespace parley::testing::application_coverage_test
