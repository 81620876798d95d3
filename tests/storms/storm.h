// SPDX-License-Identifier: Apache-2.0
//
// One random schedule, which follows from its seed: so many components, a network of that kind,
// and for a while crashes, joins and false suspicions at some pace. Then nothing is hurt any more,
// everybody comes back, and the trial must settle.
#pragma once

#include "tests/storms/hierarchy_world.h"

namespace parley {

struct StormOptions {
  std::uint32_t nodes_max = 40;  ///< From 3 on.
  bool joins = true;             ///< Otherwise who crashed stays away until the storm is over.
  bool suspicions = true;        ///< Some are taken for dead, and join again as they are.
  std::uint64_t lasts = 40'000;  ///< Milliseconds.
  std::uint64_t settles_within = 40'000;
  std::size_t token_bytes_max = StackPlan{}.token_bytes_max;  ///< With 3, sets have one range.
  const ComponentFactory* application = nullptr;
  /// Links break in one or both directions. The last one stays broken while the trial settles.
  bool breaks_links = false;
  // Seeded bugs, for tests of the checks.
  bool lacks_detours = false;
  bool hides_state_loss = false;
  checks::ProtocolChecks checks{};  ///< As in HierarchyOptions.
};

struct StormReport {
  std::optional<Violation> violation{};
  std::uint64_t crashes = 0;
  std::uint64_t steps = 0;
  std::uint64_t detours = 0;
  std::uint64_t numbers = 0;  ///< That came up by themselves, of the first protocol.
  std::uint64_t commits = 0;  ///< Those of them that somebody was told to commit.
  std::uint64_t excused = 0;  ///< Calls that UNLESS LOSS excused.
};

/// How many components take part in the schedule.
std::uint32_t storm_size(std::uint64_t seed, const StormOptions& options);

StormReport run_storm(const Protocols& protocols, const TopologyFactory& topology,
                      const Config& config, std::uint64_t seed, const StormOptions& options = {});

}  // namespace parley
