// SPDX-License-Identifier: Apache-2.0
#include "tests/storms/storm.h"

#include "oracle/hierarchy/notes.h"

namespace parley {
namespace {

/// From 0, and mostly small.
std::uint64_t few(Prng& random, std::uint64_t bound) {
  return random.below(1 + random.below(bound));
}

/// Three or four components are enough for most of what goes wrong, and cost least.
HierarchyOptions drawn(Prng& random, std::uint64_t seed, const StormOptions& options) {
  const bool loses = random.below(2) == 0;
  return {
      .nodes = static_cast<std::uint32_t>(3 + few(random, 1 + random.below(options.nodes_max - 2))),
      .fanout = static_cast<std::uint32_t>(2 + random.below(7)),
      .seed = seed,
      .loss_ppm = loses ? 20'000u : 0u,
      .repeat_ppm = 20'000,
      .delay_max = 5 + random.below(100),
      .token_bytes_max = options.token_bytes_max,
      .application = options.application,
      .heartbeat = options.breaks_links && !options.lacks_detours ? 200u : 0u,
      .hides_state_loss = options.hides_state_loss,
      .checks = options.checks};
}

/// Breaks a link inside a group or between the first members of two groups, where tokens travel.
void break_a_link(HierarchyWorld& world, const HierarchyOptions& setting, Prng& random) {
  const bool is_above = setting.nodes > setting.fanout && random.below(3) == 0;
  const std::uint64_t step = is_above ? setting.fanout : 1;
  const std::uint64_t from = random.below(setting.nodes) / step * step;
  const std::uint64_t first = from - from % (step * setting.fanout);
  const std::uint64_t to = (first + random.below(setting.fanout) * step) % setting.nodes;
  world.cut_link(static_cast<std::uint32_t>(from), static_cast<std::uint32_t>(to));
  if (random.below(2) == 0) return;
  world.cut_link(static_cast<std::uint32_t>(to), static_cast<std::uint32_t>(from));
}

/// Effect: something happens to somebody.
void strike(HierarchyWorld& world, std::uint32_t node, std::uint64_t dice,
            const StormOptions& options) {
  if (dice < 3) return world.trial().act();
  if (dice == 3) {
    if (options.suspicions) world.suspect_falsely(node);
    return;
  }
  if (world.is_up(node)) return world.crash(node);
  if (options.joins) world.join(node);
}

}  // namespace

std::uint32_t storm_size(std::uint64_t seed, const StormOptions& options) {
  Prng random{seed};
  return drawn(random, seed, options).nodes;
}

StormReport run_storm(const Protocols& protocols, const TopologyFactory& topology,
                      const Config& config, std::uint64_t seed, const StormOptions& options) {
  Prng random{seed};
  const HierarchyOptions setting = drawn(random, seed, options);
  HierarchyWorld world{protocols, topology, config, setting};
  world.begin();
  const std::uint64_t pause = 20 + few(random, 1'000);
  for (std::uint64_t time = 1'000; time < options.lasts && !world.trial().violation();
       time += 1 + random.below(2 * pause)) {
    world.run_until(time);
    const auto node = static_cast<std::uint32_t>(random.below(setting.nodes));
    strike(world, node, random.below(10), options);
    if (!options.breaks_links || random.below(3) != 0) continue;
    if (random.below(3) == 0) world.repair_links();
    break_a_link(world, setting, random);
  }
  if (options.breaks_links) {
    world.repair_links();
    break_a_link(world, setting, random);
  }
  for (std::uint32_t node = 0; node < setting.nodes; ++node) world.join(node);
  const bool is_settled = world.settle(options.settles_within);
  StormReport report{.violation = world.trial().violation(),
                     .crashes = world.crashes(),
                     .steps = world.steps(),
                     .detours = world.notes(properties_notes::detour),
                     .numbers = world.trial().numbers(),
                     .commits = world.calls().ever("Commit").size()};
  for (const CheckTally& tally : world.trial().tallies()) report.excused += tally.excused;
  if (!report.violation && !is_settled) {
    report.violation = Violation{
        "settles",
        "expected every component to become a full member and learn every outcome, found:" +
            world.trial().unsettled()};
  }
  return report;
}

}  // namespace parley
