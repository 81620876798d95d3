// SPDX-License-Identifier: Apache-2.0
//
// Large hierarchies in virtual time. What a token takes is the same on every machine, so the
// limits that it has to keep stand here.
#include <gtest/gtest.h>

#include <thread>

#include "tests/bench/experiment_topologies.h"
#include "tests/experiments/experiment.h"
#include "tests/experiments/phases_applications.h"
#include "tests/fixtures/properties/coordinated_phases.h"
#include "tests/fixtures/properties/interpreted.h"
#include "tests/fixtures/properties/two_phase_commit.h"

namespace parley::experiments_test {
namespace {

/// Programs are interpreted here: that gives the same tokens as compiled ones.
std::shared_ptr<const Protocol> protocol_for(const ExperimentSetting& setting,
                                             std::size_t bytes_max) {
  const bool commits = setting.transactions > 0;
  if (setting.compiled) return interpret(program_source(setting.program())).at(0);
  if (commits) return std::make_shared<hand_written::TwoPhaseCommit>(bytes_max);
  return std::make_shared<hand_written::CoordinatedPhases>();
}

ExperimentKit kit() {
  return {.protocol = protocol_for, .topology = bench::topology_named, .processor_seconds = [] {
            return 0.0;
          }};
}

/// As in the paper's Tables 1 and 2, with a fifth of the components.
ExperimentFigures run_table(std::uint32_t transactions, std::uint32_t instances,
                            double commits = 0.95, const char* topology = "ring") {
  return run_experiment({.components = 625,
                         .fanout = 5,
                         .rounds = 18,
                         .transactions = transactions,
                         .commits = commits,
                         .instances = instances,
                         .topology = topology,
                         .seconds = 4},
                        1, kit());
}

TEST(ExperimentsTest, ATokenOfACommitTakesAtMost260Bytes) {
  const ExperimentFigures figures = run_table(1'000, 1);
  EXPECT_LE(figures.token_bytes, 260);
  EXPECT_EQ(figures.undecided, 0);
  EXPECT_EQ(figures.violations, 0u);
}

TEST(ExperimentsTest, ATokenThatSaysWhatChangedTakesAtMostHalfOfThat) {
  const ExperimentFigures figures = run_table(1'000, 1, 0.95, "delta ring");
  EXPECT_LE(figures.token_bytes, 130);
  EXPECT_EQ(figures.undecided, 0);
}

TEST(ExperimentsTest, WhereHalfOfTheTransactionsAbortATokenTakesAtMostAKilobyte) {
  EXPECT_LE(run_table(1'000, 1, 0.5).token_bytes, 1'000);
}

TEST(ExperimentsTest, TokensOfPhasesGrowByAFewBytesAnInstance) {
  EXPECT_LE(run_table(0, 1).token_bytes, 40);
  EXPECT_LE(run_table(0, 10).token_bytes, 150);
  EXPECT_LE(run_table(0, 100).token_bytes, 1'300);
}

// Goal: with the limit that a deployment has, which is one of bytes.
TEST(ExperimentsTest, AProgramCutsItsSetsUntilTheyFit) {
  ExperimentSetting setting{.components = 27,
                            .fanout = 3,
                            .transactions = 4'000,
                            .commits = 0.5,
                            .compiled = true,
                            .seconds = 1};
  EXPECT_GT(run_experiment(setting, 1, kit()).longest_token, 512);
  setting.token_bytes_max = 512;
  const ExperimentFigures figures = run_experiment(setting, 1, kit());
  EXPECT_LE(figures.longest_token, 512);
  EXPECT_LT(figures.undecided, 1);
  EXPECT_EQ(figures.violations, 0u);
}

// Goal: what large hierarchies with crashes are judged by can fail.
TEST(ExperimentsTest, UnderCrashesATransactionHasOneOutcome) {
  const ExperimentSetting setting{.components = 64,
                                  .fanout = 4,
                                  .transactions = 20,
                                  .commits = 0.5,
                                  .fail_s = 5,
                                  .compiled = true,
                                  .seconds = 10};
  ExperimentKit mistaken = kit();
  mistaken.protocol = [](const ExperimentSetting&, std::size_t) {
    SourceText source = program_source("three_phase_commit");
    // And not at the first no.
    constexpr std::string_view right = "ToAbort ∪= AllAbort ∖ Committed ∖ ToCommit";
    source.text.replace(source.text.find(right), right.size(), "ToAbort ∪= AbortOk");
    return interpret(source).at(0);
  };
  EXPECT_GT(run_experiment(setting, 1, mistaken).violations, 0);
  const ExperimentFigures figures = run_experiment(setting, 1, kit());
  EXPECT_EQ(figures.violations, 0);
  EXPECT_EQ(figures.undecided, 0);
}

// Goal: groups that lost all their full members are admitted again while the others go on.
TEST(ExperimentsTest, UnderCrashesCommitsKeepUp) {
  const ExperimentFigures figures = run_experiment({.components = 125,
                                                    .fanout = 5,
                                                    .transactions = 20,
                                                    .commits = 0.5,
                                                    .fail_s = 5,
                                                    .compiled = true,
                                                    .seconds = 20},
                                                   1, kit());
  EXPECT_EQ(figures.undecided, 0);
  EXPECT_LE(figures.p99, 2);
  EXPECT_GE(figures.full, 0.75);
}

// Goal: a hierarchy is mended faster than it breaks.
TEST(ExperimentsTest, DirectRoundsKeepPhasesGoingWhereComponentsLastASecond) {
  ExperimentSetting setting{.components = 4'096, .fanout = 8, .fail_s = 1, .seconds = 20};
  const ExperimentFigures figures = run_experiment(setting, 1, kit());
  EXPECT_EQ(figures.undecided, 0);
  EXPECT_EQ(figures.violations, 0);
  EXPECT_GE(figures.full, 0.75) << "it is a remnant that goes on";
  setting.topology = "plain ring";
  EXPECT_GT(run_experiment(setting, 1, kit()).longest, 4 * figures.longest);
}

// Goal: what does not fit into a token is said later, and never differently.
TEST(ExperimentsTest, VerdictsComeThroughWholeOrUpToSomeNumber) {
  using hand_written::Verdicts;
  Prng random{1};
  for (int round = 0; round < 1'000; ++round) {
    const std::uint64_t base = random.below(200);
    const std::uint64_t last = base + 1 + random.below(2'000);
    const auto refusals = static_cast<std::uint32_t>(random.below(1'000'000));
    const auto silences = static_cast<std::uint32_t>(random.below(100'000));
    Verdicts said{base, last};
    for (std::uint64_t one = base + 1; one <= last; ++one) {
      if (!random.chance(silences)) said.add(one, !random.chance(refusals));
    }
    for (const std::size_t bytes_max : {SIZE_MAX, std::size_t{100}}) {
      Bytes bytes;
      Writer out{bytes};
      said.write(out, bytes_max);
      EXPECT_LE(bytes.size(), bytes_max);
      Verdicts heard{base, last};
      Reader in{bytes};
      heard.read(in);
      ASSERT_TRUE(in.finished());
      const IntegerSet yes = heard.numbers(&Verdicts::Word::yes);
      const IntegerSet no = heard.numbers(&Verdicts::Word::no);
      const IntegerSet either = yes | no;
      const std::uint64_t to = bytes_max == SIZE_MAX ? last
                               : either.empty()      ? 0
                                                     : either.ranges().back().last;
      const IntegerSet all = IntegerSet::of(1, to);
      EXPECT_EQ(yes, said.numbers(&Verdicts::Word::yes) & all) << base << ' ' << last;
      EXPECT_EQ(no, said.numbers(&Verdicts::Word::no) & all) << base << ' ' << last;
      EXPECT_TRUE(to > base || last - base < 100);
      // Hostile bytes are refused or mean something, and are never read past their end.
      bytes[random.below(bytes.size())] = static_cast<std::uint8_t>(random.next());
      Verdicts anything{base, last};
      Reader hostile{ByteView{bytes}.first(random.below(bytes.size() + 1))};
      anything.read(hostile);
    }
  }
}

/// What happened to so many components in ten seconds, some of which crash.
std::vector<std::uint64_t> story(std::uint64_t seed, Crew crew) {
  const Config config;
  const StackPlan plan{.protocols = {std::make_shared<hand_written::CoordinatedPhases>()},
                       .topology = &bench::topology_named("ring"),
                       .config = &config};
  PhasesApplications applications;
  LargeHierarchy world{{.components = 1'000,
                        .time_to_fail = 100 * ticks_per_period,
                        .time_to_repair = 20 * ticks_per_period,
                        .loss_ppm = 1'000,
                        .seed = seed},
                       plan,
                       applications,
                       std::move(crew)};
  world.run(200);
  const LargeHierarchyFigures figures = world.figures();
  EXPECT_EQ(applications.violations(), 0u);
  EXPECT_GT(applications.phases(), 5u);
  return {figures.tokens, figures.token_bytes, figures.crashes, applications.phases(),
          applications.longest_phase()};
}

TEST(ExperimentsTest, ThreadsChangeNothingOfWhatHappens) {
  const Crew threads = [](std::size_t count, const std::function<void(std::size_t)>& task) {
    std::vector<std::jthread> all;
    for (std::size_t i = 0; i < count; ++i) all.emplace_back(task, i);
  };
  const std::vector<std::uint64_t> alone = story(1, work_alone);
  EXPECT_EQ(story(1, threads), alone);
  EXPECT_NE(story(2, work_alone), alone);
}

// Goal: an eager ring has a token for each member and round, and no wishes beside them.
TEST(ExperimentsTest, WhoAnswersARoundAsksForNoOther) {
  const Config config;
  const StackPlan plan{.protocols = {std::make_shared<hand_written::CoordinatedPhases>()},
                       .topology = &bench::topology_named("eager ring"),
                       .config = &config};
  PhasesApplications applications;
  LargeHierarchy world{{.components = 2, .fanout = 2}, plan, applications};
  constexpr std::uint64_t periods = 100;
  world.run(periods);
  // A round is one phase, or was begun by the clock; it takes a token there and one back.
  EXPECT_GT(applications.phases(), periods);
  EXPECT_LE(world.figures().tokens, 2 * (applications.phases() + periods) + 10);
}

/// Every one that the paper ran, with a few components for a moment.
TEST(ExperimentsTest, NoExperimentEverBreaksItsProtocol) {
  for (const Experiment& experiment : experiments()) {
    for (const ExperimentPoint& point : experiment.points) {
      ExperimentSetting setting = point.setting;
      setting.components = std::min(setting.components, 100U);
      setting.instances = std::min(setting.instances, 10U);
      setting.transactions = std::min(setting.transactions, 1'000U);
      setting.seconds = 1;
      const ExperimentFigures figures = run_experiment(setting, 1, kit());
      EXPECT_EQ(figures.violations, 0u) << experiment.name << ' ' << point.line << ' ' << point.x;
      EXPECT_GT(figures.tokens, 0u) << experiment.name << ' ' << point.line << ' ' << point.x;
    }
  }
}

}  // namespace
}  // namespace parley::experiments_test
