// SPDX-License-Identifier: Apache-2.0
//
// Every protocol over properties of apps/, interpreted, in random schedules of crashes, joins and
// false suspicions, with tokens that are lost, repeated and reordered. `./dev campaign storms`
// has a million of them.
#include <gtest/gtest.h>

#include "tests/fixtures/properties/interpreted.h"
#include "tests/fixtures/properties/reliable_multicast.h"
#include "tests/fixtures/properties/replicas.h"
#include "tests/fixtures/properties/shapes.h"
#include "tests/sim/hierarchies/without_stalling.h"
#include "tests/storms/storm.h"

namespace parley {
namespace {

constexpr std::uint64_t schedules = 8;

void survive(const Protocols& protocols, const StormOptions& options) {
  ASSERT_FALSE(protocols.empty());
  const auto checks = options.checks.empty() ? checks::of_protocols(protocols) : options.checks;
  ASSERT_TRUE(checks.front() != nullptr && !checks.front()->invariants.empty());
  std::uint64_t crashes = 0;
  for (std::uint64_t seed = 1; seed <= schedules; ++seed) {
    const Shape& shape = shapes()[seed % shapes().size()];
    const ShapeFactory topology{shape};
    const StormReport report = run_storm(protocols, topology, Config{}, seed, options);
    crashes += report.crashes;
    ASSERT_FALSE(report.violation)
        << "seed " << seed << ", " << shape.name << ": " << report.violation->invariant << ": "
        << report.violation->message;
  }
  EXPECT_GT(crashes, schedules);
}

class HierarchyProgramTest : public testing::TestWithParam<const char*> {
 protected:
  const Protocols protocols_ = interpret(program_source(GetParam()));
  const CertifierFactory certifier_{};
};

TEST_P(HierarchyProgramTest, CrashesBreakNothing) {
  survive(protocols_,
          {.joins = false, .suspicions = false, .lasts = 15'000, .application = &certifier_});
}

TEST_P(HierarchyProgramTest, CrashesAndJoinsBreakNothing) {
  survive(protocols_, {.suspicions = false, .application = &certifier_});
}

TEST_P(HierarchyProgramTest, WhoIsTakenForDeadBreaksNothing) {
  survive(protocols_, {.application = &certifier_});
}

TEST_P(HierarchyProgramTest, BrokenLinksBreakNothing) {
  survive(protocols_,
          {.nodes_max = 16, .lasts = 15'000, .application = &certifier_, .breaks_links = true});
}

// Goal: what was cut off is never taken for absent. It comes later, unless a number before it
// never does: one that only some were given, who crashed.
TEST_P(HierarchyProgramTest, SetsOfOneRangeBreakNoPromise) {
  const bool leaves_gaps = std::ranges::any_of(
      checks::of_protocols(protocols_).front()->feeds,
      [](const checks::Feed& feed) { return feed.reach != checks::Feed::Reach::All; });
  for (std::uint64_t seed = 1; seed <= 10 * schedules; ++seed) {
    const ShapeFactory topology{shapes()[seed % shapes().size()]};
    const StormReport report = run_storm(protocols_, topology, Config{}, seed,
                                         {.nodes_max = 12,
                                          .lasts = 10'000,
                                          .settles_within = leaves_gaps ? 3'000U : 40'000U,
                                          .token_bytes_max = 3,
                                          .application = &certifier_});
    if (!report.violation || (leaves_gaps && report.violation->invariant == "settles")) continue;
    FAIL() << "seed " << seed << ": " << report.violation->message;
  }
}

INSTANTIATE_TEST_SUITE_P(All, HierarchyProgramTest,
                         testing::Values("agreement", "certified_transactions", "cleanup",
                                         "coordinated_phases", "forwarding", "gossip_set",
                                         "patient_cleanup", "reliable_groups", "reliable_multicast",
                                         "resource_cleanup", "state_machine", "three_phase_commit",
                                         "two_phase_commit_tokens", "virtual_synchrony"),
                         [](const auto& each) { return std::string{each.param}; });

// Goal: what benchmarks set beside the compiled program keeps the same promises.
TEST(ReliableMulticastByHandTest, CrashesAndJoinsBreakNothing) {
  survive({std::make_shared<hand_written::ReliableMulticast>()},
          {.checks = {example_checks("reliable_multicast")}});
}

/// A replica that looks at what it applies.
class AuditedReplica final : public Component {
 public:
  Bytes call(std::string_view function, ByteView arguments) override {
    return certifier_.call(function, arguments);
  }
  void upcall(std::string_view name, ByteView value, ProgramInputs& inputs) override {
    certifier_.upcall(name, value, inputs);
    if (name != "Apply_each") return;
    Reader in{value};
    const IntegerSet transactions = IntegerSet::read(in);
    for (const IntegerSet::Range& range : transactions.ranges()) {
      for (std::uint64_t one = range.first; one <= range.last; ++one) {
        EXPECT_TRUE((certifier::conflicts_of(one) & applied_).empty()) << one;
        applied_.insert(one);
      }
    }
  }

 private:
  certifier::Certifier certifier_{};
  IntegerSet applied_{};
};

class AuditedReplicas final : public ComponentFactory {
 public:
  std::unique_ptr<Component> create(PrincipalId /*self*/, const Config& /*config*/) const override {
    return std::make_unique<AuditedReplica>();
  }
};

// Goal: one-copy serialisability. All apply the same sequence (same_sequence), and no transaction
// in it conflicts with one that it has not seen.
TEST(CertifiedTransactionsTest, OfTwoThatConflictOneAborts) {
  const AuditedReplicas replicas;
  const Protocols protocols = interpret(program_source("certified_transactions"));
  for (std::uint64_t seed = 1; seed <= schedules; ++seed) {
    const ShapeFactory topology{shapes()[seed % shapes().size()]};
    const StormReport report =
        run_storm(protocols, topology, Config{}, seed, {.application = &replicas});
    EXPECT_FALSE(report.violation) << report.violation->message;
  }
}

TEST(CertifiedTransactionsTest, ACertifierThatIsBackNeedsNoHelp) {
  struct Inputs final : ProgramInputs {
    void submit(std::string_view input, ByteView arguments) override {
      said += std::string{input} + ' ' + std::to_string(Reader{arguments}.varint());
    }
    std::string said;
  } inputs;
  certifier::Certifier certifier;
  certifier.upcall("Fetch", Bytes{7}, inputs);
  EXPECT_EQ(inputs.said, "Restored 7");
  EXPECT_EQ(certifier.call("Ok", Bytes{8}), Bytes{0}) << "5 may have committed";
}

// Goal: what is promised of outcomes is put to the test, however many vote.
TEST(RandomVotersTest, LargeStormsHaveCommitsAndAborts) {
  const Protocols protocols = interpret(program_source("two_phase_commit_tokens"));
  std::uint64_t numbers = 0;
  std::uint64_t commits = 0;
  for (std::uint64_t seed = 1; numbers < 60; ++seed) {
    StormOptions options{.nodes_max = 64, .lasts = 10'000};
    if (storm_size(seed, options) < 30) continue;
    const RandomVoters voters{seed, storm_size(seed, options)};
    options.application = &voters;
    const StormReport report =
        run_storm(protocols, ShapeFactory{shapes()[0]}, Config{}, seed, options);
    ASSERT_FALSE(report.violation) << report.violation->message;
    numbers += report.numbers;
    commits += report.commits;
  }
  EXPECT_GT(commits, numbers / 5);
  EXPECT_LT(commits, numbers * 4 / 5);
}

struct KnownSchedule {
  const char* program;
  std::uint64_t seed;  ///< That `./dev campaign storms` found.
  std::uint32_t nodes_max = 64;
};

const KnownSchedule known_schedules[] = {
    // A root chose anew, since the only entity that knew of a choice had a new host.
    {"agreement", 27},
    // Who acted as a candidate did not count when all who decided had crashed, and kept it to
    // itself.
    {"three_phase_commit", 250},
    {"certified_transactions", 193},
    // Who joined a group was told by its members of outcomes that no root knew.
    {"two_phase_commit_tokens", 20005844},
    // A replica went on by what a root had said that was lost,
    {"state_machine", 20005377},
    {"state_machine", 1036348},
    // and another one came back with outcomes that the others had decided anew.
    {"certified_transactions", 20000660},
    // An entity kept the offer of a message that its members had lost.
    {"reliable_groups", 20016455},
    // An entity became a full member when its leader knew of a choice, and its members did not.
    {"agreement", 60018530},
    // Who became full did what a lost root had said to it as a candidate.
    {"two_phase_commit_tokens", 100013284},
    // Who joined knew nothing of outcomes that others had acted upon, and was left alone.
    {"three_phase_commit", 100031828},
    // The same of a commit between the announcement that it had caught up with and its admission.
    {"three_phase_commit", 3012925, 16},
    // A candidate kept what a lost root had in mind.
    {"three_phase_commit", 3024674, 16},
    // A group held on to an abort that a lost leader had in mind, and the next one would commit.
    {"certified_transactions", 91953},
    // Who had aborted was told by its group that a lost root would have committed.
    {"certified_transactions", 100054921},
    // Who came back told a new root what it had deleted alone,
    {"reliable_groups", 100010168},
    {"reliable_groups", 100011236},
    // or delivered.
    {"virtual_synchrony", 100011588},
    // A group stood still before it had values, and the one above admitted who knew too little.
    {"virtual_synchrony", 956388},
    // No promise: who was excluded deleted a message, and told who did not know that it counted.
    {"virtual_synchrony", 932442},
    // The same of an intention to commit, where that was the first thing that it heard.
    {"three_phase_commit", 11234, 10},
    // No stall: under a new root all go through the 142 phases that one had gone through alone.
    {"coordinated_phases", 400008164},
};

void expect_no_violation(const KnownSchedule& known, const std::vector<Shape>& all,
                         const ComponentFactory& application) {
  const ShapeFactory topology{all[known.seed % all.size()]};
  const auto run = [&](const SourceText& source, const char* variant) {
    const StormReport report =
        run_storm(interpret(source), topology, Config{}, known.seed,
                  {.nodes_max = known.nodes_max, .lasts = 10'000, .application = &application});
    EXPECT_FALSE(report.violation)
        << known.program << variant << ", seed " << known.seed << ": "
        << report.violation->invariant << ": " << report.violation->message;
  };
  const SourceText shipped = program_source(known.program);
  const SourceText as_found = without_stalling(known.program);
  run(shipped, "");
  if (as_found.text != shipped.text) run(as_found, " without stalling");
}

// As they were found: with certifiers, and on rings without direct rounds.
TEST(HierarchyScheduleTest, WhatFoundAMistakeOnceFindsNoneNow) {
  for (const KnownSchedule& known : known_schedules) {
    expect_no_violation(known, shapes<false>(), CertifierFactory{});
  }
}

const KnownSchedule voters_schedules[] = {
    // Who had outlived a root was excluded before it had told the others what it knew.
    {"certified_transactions", 31468, 24},
    {"certified_transactions", 49725, 24},
    // Nobody could decide what one replica had taken over under a lost root.
    {"certified_transactions", 21985, 24},
    // A replica applied what only a lost root had committed.
    {"certified_transactions", 33715, 24},
    // A group was admitted again with an outcome of a lost leader, and told it to who joined.
    {"two_phase_commit_tokens", 29514, 24},
    // No promise: the same while that group was a candidate.
    {"two_phase_commit_tokens", 13296, 24},
};

TEST(HierarchyScheduleTest, NorDoesItWhereComponentsVoteAsTheyLike) {
  for (const KnownSchedule& known : voters_schedules) {
    expect_no_violation(known, shapes(), RandomVoters{known.seed});
  }
}

// Goal: tokens that follow news end with them. What is left is the clock's.
TEST(QuietHierarchyTest, NoTopologyTalksAboutNothing) {
  const Protocols protocols = interpret(program_source("forwarding"));
  const Config config{};
  for (const Shape& shape : shapes()) {
    const ShapeFactory topology{shape};
    const HierarchyOptions options{};
    HierarchyWorld world{protocols, topology, config, options};
    world.begin();
    ASSERT_TRUE(world.settle(30'000)) << shape.name << world.trial().unsettled();
    world.run_until(world.now() + 5'000);
    const std::uint64_t before = world.tokens();
    world.run_until(world.now() + 10 * options.period);
    EXPECT_LE(world.tokens() - before, 4 * 10 * options.nodes) << shape.name;
  }
}

/// All decide, crash at once and come back; then somebody proposes a greater value. Whatever was
/// decided.
IntegerSet decided_over_a_crash_of_all(const SourceText& source) {
  const ShapeFactory ring{shapes()[3]};
  const Config config{};
  const HierarchyOptions options;
  HierarchyWorld world{interpret(source), ring, config, options};
  const CallLog& past = world.calls();
  const auto expect_decisions = [&] {
    world.trial().act();
    world.run_until(world.now() + 20'000);
    for (std::uint32_t node = 0; node < options.nodes; ++node) {
      EXPECT_FALSE(past.had(node, "Decide").empty()) << node;
    }
  };
  world.begin();
  expect_decisions();
  for (std::uint32_t node = 0; node < options.nodes; ++node) world.crash(node);
  for (std::uint32_t node = 0; node < options.nodes; ++node) world.join(node);
  expect_decisions();
  return past.ever("Decide");
}

TEST(AgreementTest, WhatIsDurableOutlivesACrashOfAllAtOnce) {
  SourceText source = without_stalling("agreement");
  EXPECT_EQ(decided_over_a_crash_of_all(program_source("agreement")), IntegerSet::of(1, 1));
  EXPECT_EQ(decided_over_a_crash_of_all(source), IntegerSet::of(1, 1));
  constexpr std::string_view durable = "[durable] ";
  source.text.replace(source.text.find(durable), durable.size(), "");
  EXPECT_EQ(decided_over_a_crash_of_all(source), IntegerSet::of(1, 2));
}

// Goal: a new generation may decide anew, and the report says how often that was excused.
TEST(AgreementTest, ADecisionAfterTheLossOfAllIsCountedOrViolatesAStrictInvariant) {
  const auto lose_all = [](const SourceText& source) {
    const ShapeFactory ring{shapes()[3]};
    const Config config{};
    HierarchyWorld world{interpret(source), ring, config, {.nodes = 3}};
    world.begin();
    for (int generation = 1; generation <= 2; ++generation) {
      world.trial().act();
      world.run_until(world.now() + 10'000);
      for (std::uint32_t node = 0; node < 3; ++node) world.crash(node);
      for (std::uint32_t node = 0; node < 3; ++node) world.join(node);
    }
    return std::pair{world.trial().violation(), world.trial().tallies().at(0).excused};
  };
  SourceText source = without_stalling("agreement");
  const auto erase = [&](std::string_view text) {
    source.text.erase(source.text.find(text), text.size());
  };
  EXPECT_EQ(lose_all(source).second, 0U);
  erase("[durable] ");
  const auto [violation, excused] = lose_all(source);
  EXPECT_FALSE(violation);
  EXPECT_EQ(excused, 3U);
  erase("UNLESS LOSS");
  EXPECT_EQ(lose_all(source).first.value_or(Violation{}).invariant, "one_value");
}

// Goal: a compiled plugin is checked by the source that it carries.
TEST(CompiledChecksTest, TheyAreFoundInTheSourceAndAbsentWithoutIt) {
  const Protocols compiled{std::make_shared<hand_written::ReliableMulticast>()};
  const auto found = checks::of_protocols(compiled, program_source("reliable_multicast").text);
  ASSERT_NE(found.at(0), nullptr);
  EXPECT_EQ(found[0]->invariants.size(), 5U);
  EXPECT_EQ(checks::of_protocols(compiled).at(0), nullptr);
}

/// One transaction, to which one component says no. That one crashes as soon as another has
/// aborted.
std::optional<Violation> crash_who_said_no(const Protocols& protocols) {
  constexpr std::uint32_t who = 7;
  const OneSaysNo application{PrincipalId{who}};
  const ShapeFactory ring{shapes()[3]};
  const Config config{};
  HierarchyWorld world{
      protocols,
      ring,
      config,
      {.application = &application, .checks = {example_checks("two_phase_commit_tokens")}}};
  world.begin();
  world.run_until(2'000);
  world.trial().act();
  const CallLog& past = world.calls();
  while (past.had(0, "Abort").empty() && world.now() < 60'000) world.step();
  EXPECT_FALSE(past.had(0, "Abort").empty());
  world.crash(who);
  world.run_until(world.now() + 20'000);
  return world.trial().violation();
}

// Goal: Properties Framework §3.10: a crash takes the veto away, and who has aborted commits.
TEST(TwoPhaseCommitTest, AsPrintedItFailsUnderOneCrashAndTheHardenedOneDoesNot) {
  const std::optional<Violation> printed = crash_who_said_no(
      interpret(source_of("tests/golden/properties/figure_7.pf"), {.paper = true}));
  ASSERT_TRUE(printed);
  EXPECT_EQ(printed->invariant, "one_outcome");
  const std::optional<Violation> hardened =
      crash_who_said_no(interpret(program_source("two_phase_commit_tokens")));
  EXPECT_FALSE(hardened) << hardened->message;
}

}  // namespace
}  // namespace parley
