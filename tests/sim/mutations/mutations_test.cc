// SPDX-License-Identifier: Apache-2.0
//
// Every known mistake of every backend (their mutation.h), built as a module of its own,
// is caught, and the backend as it is is accused of none. Prints by which check, at
// which seed and after how many steps; docs/plugins/backend-suite.md says what each row is there
// for.
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <vector>

#include "tests/sim/mutations/hunt.h"
#include "tests/sim/mutations/partition_storm.h"
#include "tests/support/directories.h"

namespace parley::testing {
namespace {

constexpr std::uint64_t seeds_max = 300;

struct Backend {
  const char* name;
  std::function<Run(const Module&)> runs;
};

/// The storm is for the mutants of upkeep. The unmodified backend has to pass both kinds of run.
Run runs_of_caspaxos(const Module& module) {
  const bool is_of_upkeep =
      std::ranges::any_of(std::array{"Batch", "CatchUp", "Change", "Recovery", "Removes"},
                          [&](const char* prefix) { return module.mistake.starts_with(prefix); });
  Run simulate = runs_of_deployment("kv_caspaxos.toml", module);
  if (!is_of_upkeep && !module.mistake.empty()) return simulate;
  const auto lab =
      std::make_shared<const SimulatedDeployment>("operator/caspaxos_3.toml", module.file);
  return [lab, simulate, is_of_upkeep](std::uint64_t seed) -> std::optional<Caught> {
    constexpr std::uint64_t storms_max = 60;
    PartitionStorm storm{lab->simulator->tables(), seed};
    if (const auto violation = seed <= storms_max ? storm.run() : std::nullopt)
      return Caught{violation->invariant, seed, storm.steps()};
    return is_of_upkeep ? std::nullopt : simulate(seed);
  };
}

const Backend backends[] = {
    {"single_paxos", [](const Module& m) { return runs_of_deployment("register.toml", m); }},
    {"caspaxos", runs_of_caspaxos},
    {"multi_paxos", runs_of_multi_paxos},
    {"vertical_paxos", runs_of_vertical_paxos},
    {"chain", [](const Module& m) { return runs_of_chain(chain::Shape::Chain, m); }},
    {"primary_backup", [](const Module& m) { return runs_of_chain(chain::Shape::Star, m); }},
};

/// As the build found them in mutation.h.
std::vector<std::string> mistakes_of(const Backend& backend) {
  std::ifstream in{build_root() + "/tests/mutations/" + std::string{backend.name} + ".txt"};
  std::vector<std::string> names;
  for (std::string name; in >> name;) names.push_back(name);
  return names;
}

/// Prints a row as well.
std::optional<Caught> hunted(const Module& module, const Backend& backend, std::uint64_t seeds) {
  const std::optional<Caught> caught = hunt(module, backend.runs(module), seeds);
  print_row(module, caught.value_or(Caught{.check = "nothing", .seed = seeds}));
  return caught;
}

class MutationsTest : public ::testing::TestWithParam<Backend> {};

TEST_P(MutationsTest, EachIsCaughtAndNothingElseIs) {
  const Backend& backend = GetParam();
  const std::vector<std::string> mistakes = mistakes_of(backend);
  ASSERT_FALSE(mistakes.empty());
  std::uint64_t seeds = 1;
  for (const std::string& mistake : mistakes) {
    const auto caught = hunted(load_module(backend.name, mistake), backend, seeds_max);
    EXPECT_TRUE(caught) << mistake << " is not found";
    if (caught) seeds = std::max(seeds, caught->seed);
  }
  // All that showed something, on the backend as it is.
  const auto accused = hunted(load_module(backend.name), backend, seeds);
  EXPECT_FALSE(accused) << accused->check;
}

// Goal: simulated storage faults, with the real recovery guard and Oracle, would show the bug too.
TEST(StorageMutationsTest, ALostLogThatCountsIsCaughtInSimulation) {
  Plan plan{.swarm = false, .workloads = {{.asking = Asking::Call, .clients = 8}}};
  plan.faults = {{.fault = FaultClass::Wiped, .every_ticks = 300, .lasts_ticks = {1, 50}},
                 {.fault = FaultClass::Partition}};
  for (const std::string backend : {"chain", "primary_backup", "vertical_paxos"}) {
    const SimulatedDeployment lab{"kv_" + backend + ".toml",
                                  load_module(backend, "RecoveryCountsLostLog").file};
    bool caught = false;
    for (std::uint64_t seed = 1; seed <= seeds_max && !caught; ++seed) {
      const std::optional<Violation> violation = lab.simulator->run(plan, seed).violation;
      caught = violation && violation->invariant != "progress_after_heal";
    }
    EXPECT_TRUE(caught) << backend;
  }
}

INSTANTIATE_TEST_SUITE_P(Backends, MutationsTest, ::testing::ValuesIn(backends),
                         [](const auto& backend) { return std::string{backend.param.name}; });

}  // namespace
}  // namespace parley::testing
