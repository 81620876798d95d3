// SPDX-License-Identifier: Apache-2.0
//
// ./dev bench hierarchy: what the Properties Framework costs. Whole hierarchies in virtual time,
// with and without crashes, running CoordinatedPhases written by hand.
#include <fmt/format.h>

#include <cstdlib>
#include <string>

#include "tests/bench/crew.h"
#include "tests/bench/hierarchy_setting.h"
#include "tests/experiments/phases_applications.h"
#include "tests/fixtures/properties/coordinated_phases.h"

namespace parley::bench {
namespace {

constexpr std::uint64_t periods_per_second = 10;  ///< The paper's rate of tokens.
constexpr std::uint64_t second = periods_per_second * ticks_per_period;

/// Whether no promise was broken.
bool measure(const LargeHierarchySetting& setting, std::uint64_t seconds, std::size_t threads) {
  const Rings rings;
  const Config config;
  const StackPlan plan{.protocols = {std::make_shared<hand_written::CoordinatedPhases>()},
                       .topology = &rings,
                       .config = &config};
  PhasesApplications applications;
  ThreadCrew crew{threads};
  LargeHierarchy world{setting, plan, applications, std::ref(crew)};
  world.run(seconds * periods_per_second / 2);  // Warm.
  world.forget_figures();
  applications.forget_figures();
  const double processor = processor_seconds();
  const double wall = wall_seconds();
  world.run(seconds * periods_per_second);
  const double spent = processor_seconds() - processor;
  const double took = wall_seconds() - wall;
  const LargeHierarchyFigures figures = world.figures();
  const auto tokens = static_cast<double>(figures.tokens);
  const auto phases = static_cast<double>(std::max<std::uint64_t>(applications.phases(), 1));
  const std::string fail =
      setting.time_to_fail == 0
          ? "never"
          : fmt::format("{:.3g} s", static_cast<double>(setting.time_to_fail) / second);
  fmt::print(
      "{:>9} {:>6} {:>7} {:>8.3f} {:>8.2f} {:>8.2f} {:>8.2f} {:>8.0f} {:>7.1f} {:>8} {:>10} "
      "{:>7}\n",
      setting.components, fail, threads, static_cast<double>(seconds) / phases,
      static_cast<double>(applications.longest_phase()) / second,
      took / static_cast<double>(seconds), spent / static_cast<double>(seconds),
      spent * 1e9 / tokens, static_cast<double>(figures.token_bytes) / tokens, figures.crashes,
      applications.violations(), resident_megabytes());
  std::fflush(stdout);
  return applications.violations() == 0;
}

/// `components`: only a hierarchy of so many, for so many seconds; 0: several.
int run(std::uint32_t components, std::uint64_t seconds) {
  fmt::print(
      "CoordinatedPhases on rings of 8, 10 tokens per second, 10 ms to a neighbour, repair in 5 s\n"
      "{}\n"
      "{:>9} {:>6} {:>7} {:>8} {:>8} {:>8} {:>8} {:>8} {:>7} {:>8} {:>10} {:>7}\n",
      PARLEY_BUILD_TYPE, "members", "fail", "threads", "s/phase", "longest", "wall s/s", "cpu s/s",
      "ns/token", "B/token", "crashes", "violations", "MB");
  const std::size_t processors = std::max(1U, std::thread::hardware_concurrency());
  if (components > 0) return measure({.components = components}, seconds, processors) ? 0 : 1;
  bool holds = true;
  constexpr std::uint64_t tenth = second / 10;
  for (const std::uint32_t size : {512u, 4'096u, 32'768u}) {
    for (const std::uint64_t tenths : {0u, 1'000u, 316u, 100u, 32u, 10u}) {
      holds &= measure(
          {.components = size, .time_to_fail = tenths * tenth, .time_to_repair = 5 * second},
          size > 10'000 ? 20 : 60, 1);
    }
  }
  // Smaller ones have their threads wait for each other longer than they work.
  for (const std::size_t threads : {std::size_t{1}, processors}) {
    holds &= measure({.components = 262'144}, 5, threads);
  }
  return holds ? 0 : 1;
}

}  // namespace
}  // namespace parley::bench

int main(int argc, char** argv) {
  return parley::bench::run(argc > 1 ? static_cast<std::uint32_t>(std::atoi(argv[1])) : 0,
                            argc > 2 ? static_cast<std::uint64_t>(std::atoi(argv[2])) : 5);
}
