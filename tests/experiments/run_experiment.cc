// SPDX-License-Identifier: Apache-2.0
#include "tests/experiments/commit_applications.h"
#include "tests/experiments/experiment.h"
#include "tests/experiments/phases_applications.h"

namespace parley {
namespace {

constexpr std::uint32_t repair_s = 5;
constexpr std::uint64_t drain_rounds = 100;  ///< At most, until the last transaction is decided.

/// Effect: the world goes on for as long as is measured.
ExperimentFigures measure(const ExperimentSetting& setting, LargeHierarchy& world,
                          const ExperimentKit& kit) {
  world.forget_figures();
  const double before = kit.processor_seconds();
  world.run(std::uint64_t{setting.seconds} * setting.rounds);
  const double spent = kit.processor_seconds() - before;
  const LargeHierarchyFigures seen = world.figures();
  const auto tokens = static_cast<double>(std::max<std::uint64_t>(seen.tokens, 1));
  const auto recoveries = static_cast<double>(seen.recoveries);
  return {.token_bytes = static_cast<double>(seen.token_bytes) / tokens,
          .longest_token = static_cast<double>(seen.longest_token),
          .token_us = spent * 1e6 / tokens,
          .tokens = tokens / setting.seconds / setting.components,
          .crashes = static_cast<double>(seen.crashes),
          .recoveries = recoveries,
          .lost_rounds =
              static_cast<double>(seen.recovery) / ticks_per_period / std::max(recoveries, 1.0),
          .full = world.full_share()};
}

/// Seconds without a new phase that are a stall: ten times a period each way and a circulation, on
/// every level.
double stall_seconds(const ExperimentSetting& setting) {
  double levels = 1;
  for (std::uint64_t all = setting.fanout; all < setting.components; all *= setting.fanout)
    ++levels;
  return 10 * levels * (2.0 / setting.rounds + setting.fanout * setting.latency_ms / 1e3);
}

ExperimentFigures run_phases(const ExperimentSetting& setting,
                             const LargeHierarchySetting& hierarchy, const StackPlan& plan,
                             const ExperimentKit& kit) {
  PhasesApplications applications;
  LargeHierarchy world{hierarchy, plan, applications, kit.crew};
  world.run(std::uint64_t{setting.seconds} * setting.rounds / 2);
  applications.forget_figures();
  ExperimentFigures figures = measure(setting, world, kit);
  const double second = static_cast<double>(setting.rounds) * ticks_per_period;
  figures.seconds = applications.phase_time() / second;
  figures.longest = static_cast<double>(applications.longest_phase()) / second;
  const bool stalls = applications.phases() == 0 || figures.longest > stall_seconds(setting);
  figures.undecided = stalls ? 1 : 0;
  figures.violations = static_cast<double>(applications.violations());
  return figures;
}

ExperimentFigures run_commits(const ExperimentSetting& setting,
                              const LargeHierarchySetting& hierarchy, const StackPlan& plan,
                              const ExperimentKit& kit) {
  const std::uint64_t second = std::uint64_t{setting.rounds} * ticks_per_period;
  CommitApplications applications{{.transactions = setting.transactions,
                                   .ticks = second,
                                   .commits = setting.commits,
                                   .seed = hierarchy.seed}};
  LargeHierarchy world{hierarchy, plan, applications, kit.crew};
  world.run(std::uint64_t{setting.seconds} * setting.rounds / 2);
  applications.count(world.now(), world.now() + setting.seconds * second);
  ExperimentFigures figures = measure(setting, world, kit);
  DecisionFigures seen = applications.figures();
  // Where components come and go, a transaction is decided once somebody knows its outcome.
  const bool all_stay = setting.fail_s == 0;
  const std::uint64_t due = seen.begun * (all_stay ? setting.components : 1);
  const std::uint64_t& decided = all_stay ? seen.decided : seen.outcomes;
  for (std::uint64_t i = 0; i < drain_rounds && decided < due; ++i) {
    world.run(1);
    seen = applications.figures();
  }
  const auto seconds = [&](auto ticks) {
    return static_cast<double>(ticks) / static_cast<double>(second);
  };
  figures.seconds = seconds(seen.mean);
  figures.median = seconds(seen.median);
  figures.p99 = seconds(seen.p99);
  figures.longest = seconds(seen.longest);
  figures.undecided = 1 - static_cast<double>(decided) / static_cast<double>(due);
  figures.violations = static_cast<double>(seen.violations);
  return figures;
}

}  // namespace

ExperimentFigures run_experiment(const ExperimentSetting& setting, std::uint64_t seed,
                                 const ExperimentKit& kit) {
  const std::uint64_t second = std::uint64_t{setting.rounds} * ticks_per_period;
  const LargeHierarchySetting hierarchy{.components = setting.components,
                                        .fanout = setting.fanout,
                                        .latency = setting.latency_ms * setting.rounds,
                                        .time_to_fail = setting.fail_s * second,
                                        .time_to_repair = repair_s * second,
                                        .seed = seed};
  const Config config;
  const std::size_t room = setting.token_bytes_max == 0 ? SIZE_MAX : setting.token_bytes_max;
  StackPlan plan{
      .topology = &kit.topology(setting.topology), .config = &config, .token_bytes_max = room};
  // A token has an announcement and a fold.
  plan.protocols.assign(setting.instances, kit.protocol(setting, room / 2 / setting.instances));
  return setting.transactions == 0 ? run_phases(setting, hierarchy, plan, kit)
                                   : run_commits(setting, hierarchy, plan, kit);
}

}  // namespace parley
