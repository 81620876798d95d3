// SPDX-License-Identifier: Apache-2.0
//
// A differential test of the explorer's reductions on random protocols. The reference is the naive
// explorer without any reduction. PARLEY_EXPLORE_SYSTEMS sets the number of seeds.
#include <gtest/gtest.h>

#include <cstdlib>
#include <iostream>
#include <optional>
#include <string>

#include "tests/support/repetitions.h"
#include "tests/unit/lab/explorer/naive_explorer.h"
#include "tests/unit/lab/explorer/random_system.h"

namespace parley::testing::reductions_test {
namespace {

/// Larger systems are skipped, because the naive explorer is slow.
constexpr std::uint64_t states_max = 800;

/// Numbers of systems. A reduction has applied if it lowered the number of states or steps.
struct Tally {
  std::uint64_t compared = 0;
  std::uint64_t violated = 0;
  std::uint64_t states_shared = 0;
  std::uint64_t logs_dropped = 0;
  std::uint64_t timers_dropped = 0;
  std::uint64_t symmetry_requested = 0;
  std::uint64_t symmetry_applied = 0;
  std::uint64_t symmetry_refuted = 0;
};

std::optional<std::uint64_t> counterexample_length(const Exploration& found) {
  if (!found.counterexample) return std::nullopt;
  return found.counterexample->steps.size();
}

void compare_with_naive(const System& system, const ExploreOptions& options,
                        const Exploration& found, Tally& tally) {
  const auto count = [&](NaiveExplorer::Kept kept) {
    const NaiveExplorer::Count naive = NaiveExplorer{system, options, kept}.run();
    EXPECT_EQ(counterexample_length(found), naive.violated_after)
        << "logs kept: " << kept.logs << ", timers kept: " << kept.timers;
    return naive;
  };
  const NaiveExplorer::Count same = count({});
  if (found.exhausted()) {
    EXPECT_EQ(found.states, same.states);
    EXPECT_EQ(found.transitions, same.transitions);
    EXPECT_EQ(found.depth, same.depth);
  }
  if (found.local_states < found.states) ++tally.states_shared;
  const bool drops_logs = options.crashes == 0;
  const bool drops_timers = options.timers == 0;
  if (drops_logs && count({.logs = true}).states > same.states) ++tally.logs_dropped;
  if (drops_timers && count({.timers = true}).states > same.states) ++tally.timers_dropped;
  if (drops_logs && drops_timers) count({.logs = true, .timers = true});
}

void compare_with_symmetry(const RandomProtocol& protocol, const System& system,
                           const Exploration& plain, Tally& tally) {
  ExploreOptions options = protocol.options();
  options.symmetric = protocol.group();
  if (options_fault(system, options)) return;
  ++tally.symmetry_requested;
  const Exploration reduced = explore(system, options);
  EXPECT_EQ(counterexample_length(reduced), counterexample_length(plain));
  EXPECT_EQ(reduced.exhausted(), plain.exhausted());
  if (plain.exhausted()) {
    EXPECT_EQ(reduced.states_unreduced, plain.states);
    EXPECT_EQ(reduced.depth, plain.depth);
  }
  if (protocol.asymmetry() == Asymmetry::None) {
    EXPECT_EQ(reduced.asymmetric_step, "");
  }
  if (reduced.states < reduced.states_unreduced) ++tally.symmetry_applied;
  if (!reduced.asymmetric_step.empty()) ++tally.symmetry_refuted;
}

TEST(ExplorerReductionsTest, NoCombinationOfReductionsChangesTheVerdict) {
  const char* const asked = std::getenv("PARLEY_EXPLORE_SYSTEMS");
  const std::uint64_t seeds = asked == nullptr ? repetitions(400) : std::stoull(asked);
  Tally tally;
  for (std::uint64_t seed = 1; seed <= seeds && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    const RandomProtocol protocol{seed};
    const System system = protocol.system();
    ExploreOptions bounded = protocol.options();
    bounded.states_max = states_max;
    const Exploration plain = explore(system, bounded);
    if (!plain.bounds_hit.empty()) continue;
    ++tally.compared;
    if (plain.counterexample) ++tally.violated;
    compare_with_naive(system, protocol.options(), plain, tally);
    compare_with_symmetry(protocol, system, plain, tally);
  }
  std::cout << tally.compared << " of " << seeds << " systems compared, " << tally.violated
            << " violated\nlocal states shared in " << tally.states_shared << ", logs dropped in "
            << tally.logs_dropped << ", timers dropped in " << tally.timers_dropped
            << "\nsymmetry requested in " << tally.symmetry_requested << ", applied in "
            << tally.symmetry_applied << ", refuted in " << tally.symmetry_refuted << '\n';
  // These bounds keep the generator useful. A small sample says nothing about them.
  if (seeds < 400) return;
  EXPECT_GT(tally.compared, seeds * 7 / 10);
  EXPECT_GT(tally.violated, tally.compared * 35 / 100);
  EXPECT_LT(tally.violated, tally.compared * 70 / 100);
  EXPECT_GT(tally.states_shared, tally.compared / 3);
  EXPECT_GT(tally.logs_dropped, tally.compared / 20);
  EXPECT_GT(tally.timers_dropped, tally.compared / 50);
  EXPECT_GT(tally.symmetry_applied, tally.compared / 2);
  EXPECT_GT(tally.symmetry_refuted, tally.compared / 10);
}

}  // namespace
}  // namespace parley::testing::reductions_test
