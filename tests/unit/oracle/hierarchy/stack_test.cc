// SPDX-License-Identifier: Apache-2.0
#include "oracle/hierarchy/stack.h"

#include <gtest/gtest.h>

#include "oracle/hierarchy/notes.h"
#include "tests/fixtures/properties/cleanup.h"
#include "tests/fixtures/properties/coordinated_phases.h"
#include "tests/fixtures/properties/interpreted.h"
#include "tests/fixtures/properties/shapes.h"
#include "tests/storms/storm.h"
#include "tests/support/repetitions.h"
#include "tests/unit/oracle/hierarchy/witness.h"

namespace parley {
namespace {

class StackTest : public ::testing::TestWithParam<Shape> {
 protected:
  StackTest() {
    protocols_ = {std::make_shared<hand_written::CoordinatedPhases>(),
                  std::make_shared<hand_written::Cleanup>()};
    if (!GetParam().repeats) protocols_.push_back(std::make_shared<WitnessedCensus>(witness_));
  }

  HierarchyWorld make_world(HierarchyOptions options) {
    witness_ = {};
    options.checks = checks_;
    return HierarchyWorld{protocols_, factory_, config_, options};
  }

  /// Whoever is up is full, takes part in new phases and cleans everything up.
  void expect_progress(HierarchyWorld& world, std::uint32_t nodes) {
    EXPECT_TRUE(world.settle(30'000)) << world.trial().unsettled();
    const std::optional<Violation>& violation = world.trial().violation();
    EXPECT_FALSE(violation) << violation->invariant << ": " << violation->message;
    if (GetParam().repeats) return;
    EXPECT_GT(witness_.folds, 0u);
    std::uint64_t up = 0;
    for (std::uint32_t node = 0; node < nodes; ++node) up += world.is_up(node) ? 1 : 0;
    for (std::uint32_t node = 0; node < nodes; ++node) {
      if (!world.is_up(node) || world.stack(node).levels() < 2) continue;
      const std::size_t top = world.stack(node).levels() - 1;
      if (world.stack(node).epoch(top) != Epoch{}) continue;  // Not the root.
      EXPECT_EQ(static_cast<const WitnessAgent&>(world.stack(node).agent(top, 2)).count(), up);
    }
  }

  FoldCount witness_{};
  Protocols protocols_{};
  const checks::ProtocolChecks checks_{example_checks("coordinated_phases"),
                                       example_checks("cleanup")};
  const ShapeFactory factory_{GetParam()};
  const Config config_{};
};

TEST_P(StackTest, AllLevelsGoOnTogether) {
  for (const std::uint32_t nodes : {1u, 2u, 9u, 30u}) {
    HierarchyWorld world = make_world({.nodes = nodes, .fanout = 3});
    world.begin();
    world.run_until(2'000);
    expect_progress(world, nodes);
  }
}

TEST_P(StackTest, LostRepeatedAndReorderedTokensAreHarmless) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    HierarchyWorld world = make_world({.nodes = 12,
                                       .fanout = 4,
                                       .seed = seed,
                                       .loss_ppm = 50'000,
                                       .repeat_ppm = 100'000,
                                       .delay_max = 150});
    world.begin();
    world.run_until(5'000);
    expect_progress(world, 12);
    EXPECT_GT(world.notes(properties_notes::late), 0u);
    EXPECT_EQ(world.notes(properties_notes::stuck), 0u);
  }
}

TEST_P(StackTest, AnEntityWhoseRoundsDoNotEndSaysSo) {
  HierarchyWorld world = make_world({.nodes = 3, .fanout = 3});
  for (const std::uint32_t to : {0u, 2u}) world.cut_link(1, to);
  world.begin();
  world.run_until(30'000);
  EXPECT_EQ(world.notes(properties_notes::stuck), 2u);
}

// Goal: a crash before, between and after all that a node sends, in every step of two periods.
TEST_P(StackTest, ACrashAtAnyPointOfARoundIsSurvived) {
  for (std::uint64_t step = 0; step < 60; step += 60 / repetitions(60)) {
    for (const std::uint32_t sends : {0u, 1u, 100u}) {
      HierarchyWorld world = make_world({.nodes = 9, .fanout = 3, .seed = 7});
      world.begin();
      world.run_until(3'000);
      world.crash_in_step(world.steps() + step, sends);
      world.run_until(8'000);
      EXPECT_EQ(world.crashes(), 1u);
      expect_progress(world, 9);
      if (HasFailure()) return;
    }
  }
}

TEST_P(StackTest, AnEntityThatLosesEverybodyComesBack) {
  HierarchyWorld world = make_world({.nodes = 27, .fanout = 3});
  world.begin();
  world.run_until(5'000);
  for (std::uint32_t node = 0; node < 9; ++node) world.crash(node);  // The root's leader, too.
  world.run_until(10'000);
  expect_progress(world, 27);
  for (std::uint32_t node = 0; node < 9; ++node) world.join(node);
  world.run_until(60'000);
  expect_progress(world, 27);
}

// Goal: what was known before all full members were lost does not come back with one of them.
TEST_P(StackTest, WhoWasAwayWhenTheOthersBeganAnewDoesSoToo) {
  HierarchyWorld world = make_world({.nodes = 2, .fanout = 2});
  world.begin();
  world.run_until(3'000);
  world.crash(1);
  world.run_until(4'000);
  world.join(1);
  while (world.stack(1).epoch(0) == Epoch{}) world.step();
  world.suspect_falsely(0);  // The other one is a candidate still.
  expect_progress(world, 2);
  EXPECT_EQ(world.crashes(), 2u);  // The second one is that of who came back.
}

TEST_P(StackTest, WhoWasTakenForDeadComesBack) {
  HierarchyWorld world = make_world({.nodes = 9, .fanout = 3});
  world.begin();
  for (std::uint32_t node = 0; node < 9; ++node) {
    world.run_until(3'000 * (node + 1));
    world.suspect_falsely(node);
  }
  world.run_until(40'000);
  expect_progress(world, 9);
}

TEST_P(StackTest, RandomCrashesAndJoinsBreakNothing) {
  for (std::uint64_t seed = 1; seed <= repetitions(40) && !HasFailure(); ++seed) {
    witness_ = {};
    const StormReport report = run_storm(protocols_, factory_, config_, seed, {.checks = checks_});
    EXPECT_FALSE(report.violation) << "seed " << seed << ": " << report.violation->invariant << ": "
                                   << report.violation->message;
  }
}

// Goal: the census counts every contribution once, although routes change while tokens are in
// flight.
TEST_P(StackTest, BrokenLinksBreakNothing) {
  std::uint64_t detours = 0;
  for (std::uint64_t seed = 1; seed <= 20 && !HasFailure(); ++seed) {
    witness_ = {};
    const StormReport report =
        run_storm(protocols_, factory_, config_, seed,
                  {.nodes_max = 16, .lasts = 15'000, .breaks_links = true, .checks = checks_});
    detours += report.detours;
    EXPECT_FALSE(report.violation) << "seed " << seed << ": " << report.violation->invariant << ": "
                                   << report.violation->message;
  }
  EXPECT_GT(detours, 0u);
}

INSTANTIATE_TEST_SUITE_P(All, StackTest, ::testing::ValuesIn(shapes()),
                         [](const auto& each) { return std::string{each.param.name}; });

}  // namespace
}  // namespace parley
