// SPDX-License-Identifier: Apache-2.0
//
// Whatever a simulated deployment does, under every fault class, its traces say that it did what
// it should; and where a backend is wrong, they say that.
#include <gtest/gtest.h>

#include <algorithm>

#include "apps/assembly/make_tables.h"
#include "apps/lab/replay/recorded_components.h"
#include "apps/lab/replay/replay.h"
#include "apps/lab/world/keys.h"
#include "apps/parley/campaign/trace_files.h"
#include "apps/parley/traces/trace_check.h"
#include "tests/fixtures/simulated_deployment.h"
#include "tests/support/directories.h"

namespace parley {
namespace {

/// The trace checker leaves an object unchecked once a store has lost data.
Plan plan_with_sound_disks() {
  Plan plan = default_plan();
  std::erase_if(plan.faults, [](const FaultPlan& fault) { return is_storage_fault(fault.fault); });
  return plan;
}

std::vector<TraceFile> traces_of(const SimulatedDeployment& lab, std::uint64_t seed,
                                 const Plan& plan = plan_with_sound_disks()) {
  TraceFiles recorded{lab.simulator->tables()};
  lab.simulator->run(plan, seed, &recorded);
  std::vector<TraceFile> files;
  for (const TraceFiles::Life& life : recorded.lives()) {
    files.push_back({lab.simulator->tables().deployment.principals[life.node.value].name + '.' +
                         std::to_string(life.number),
                     std::string{text_of(life.trace)}});
  }
  return files;
}

TraceReport check(const std::vector<TraceFile>& files) {
  TraceCheckOptions options;
  options.invariants = true;
  Result<TraceReport> report = check_traces(files, options);
  EXPECT_TRUE(report.ok()) << report.error().message;
  return report.ok() ? std::move(*report) : TraceReport{};
}

TraceReport check(const SimulatedDeployment& lab, std::uint64_t seed) {
  return check(traces_of(lab, seed));
}

class TracesSimulation : public ::testing::TestWithParam<std::pair<const char*, std::uint64_t>> {};

TEST_P(TracesSimulation, SayThatAllIsAsSpecified) {
  const auto& [file, seeds] = GetParam();
  const SimulatedDeployment lab{file};
  ASSERT_NE(lab.simulator, nullptr);
  std::uint64_t events = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const TraceReport report = check(lab, seed);
    for (const TraceFinding& found : report.findings) {
      ADD_FAILURE() << "seed " << seed << ", " << found.file << ':' << found.event << ": "
                    << found.finding.what << "; expected " << found.finding.expected << "; found "
                    << found.finding.found;
    }
    for (const std::string& why : report.unchecked) ADD_FAILURE() << "seed " << seed << ": " << why;
    EXPECT_EQ(report.invariants_unchecked, std::vector<std::string>{}) << "seed " << seed;
    events += report.firings + report.object_events;
    if (HasFailure()) return;
  }
  EXPECT_GT(events, seeds);
}

INSTANTIATE_TEST_SUITE_P(Deployments, TracesSimulation,
                         ::testing::Values(std::pair{"../../configs/two_phase_commit.toml", 100u},
                                           std::pair{"../../configs/reliable_broadcast.toml", 100u},
                                           std::pair{"../../configs/paxos.toml", 100u},
                                           std::pair{"../../configs/primary_backup.toml", 100u},
                                           std::pair{"../../configs/chain.toml", 100u},
                                           std::pair{"kv_multi_paxos.toml", 60u},
                                           std::pair{"kv_caspaxos.toml", 60u}),
                         [](const auto& row) {
                           std::string name = std::filesystem::path{row.param.first}.stem();
                           return name;
                         });

/// A file without a whole header is no trace, and refused.
constexpr std::size_t header_size_max = 1'000;

// Goal: a node that is killed loses the end of its trace, which is no fault of the backend.
TEST(TracesSimulationTest, WithoutTheirEndsTracesOfObjectsAreUndecidedAtWorst) {
  const SimulatedDeployment lab{"kv_multi_paxos.toml"};
  ASSERT_NE(lab.simulator, nullptr);
  std::uint64_t undecided = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    const std::vector<TraceFile> files = traces_of(lab, seed);
    for (std::size_t cut = 0; cut < files.size(); ++cut) {
      std::vector<TraceFile> killed = files;
      std::string& bytes = killed[cut].bytes;
      bytes.resize(std::min(bytes.size(), std::max(bytes.size() * 3 / 4, header_size_max)));
      const TraceReport report = check(killed);
      for (const TraceFinding& found : report.findings) {
        ADD_FAILURE() << "seed " << seed << " without the end of " << files[cut].name << ": "
                      << found.finding.what << "; expected " << found.finding.expected;
      }
      undecided += report.unchecked.empty() ? 0u : 1u;
    }
  }
  EXPECT_GT(undecided, 0u);
}

// Goal: what a component answered may follow from what it had heard by then, of which no trace
// tells.
TEST(TracesSimulationTest, ComponentsAnswerInReplayAsTheyDid) {
  const SimulatedDeployment lab{"../../configs/three_phase_commit.toml"};
  ASSERT_NE(lab.simulator, nullptr);
  const Tables& as_run = lab.simulator->tables();
  const Catalogue recorded = with_recorded_components(*as_run.catalogue);
  const auto tables = make_tables(as_run.deployment, recorded, &sha256, true);
  ASSERT_TRUE(tables.ok());
  const SimulatedKeys keys{as_run};
  Plan plan = plan_with_sound_disks();
  plan.inputs = 30;
  std::uint64_t otherwise = 0;
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    for (const TraceFile& life : traces_of(lab, seed, plan)) {
      const TraceReader trace = *TraceReader::open(view_of(life.bytes));
      const Keys& own = keys.of(trace.header().principal);
      otherwise += replay(as_run, own, trace)->difference ? 1u : 0u;
      EXPECT_FALSE(replay(**tables, own, trace)->difference) << seed << ' ' << life.name;
    }
  }
  EXPECT_GT(otherwise, 0u);
}

TEST(TracesSimulationTest, ABackendThatNeedsNoQuorumIsFound) {
  const SimulatedDeployment lab{
      "register.toml",
      std::filesystem::path{build_root() + "/tests/mutations/SmallerQuorum/single_paxos.so"},
      {.refinement = false}};
  ASSERT_NE(lab.simulator, nullptr);
  std::uint64_t found = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) found += check(lab, seed).findings.size();
  EXPECT_GT(found, 0u);
}

}  // namespace
}  // namespace parley
