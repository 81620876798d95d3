// SPDX-License-Identifier: Apache-2.0
//
// The `etcd` workload under all faults of nodes. `./dev campaign etcd` runs far more seeds, also on
// the other backends and through handovers.
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include "apps/parley/campaign/plan_toml.h"
#include "tests/fixtures/simulated_deployment.h"
#include "tests/support/repetitions.h"

namespace parley::etcd_workload_test {
namespace {

TEST(EtcdWorkloadTest, RevisionsWatchesAndLeasesHoldUnderAllFaults) {
  const std::string path = source_root() + "/tests/sim/etcd/plan.toml";
  std::ostringstream text;
  text << std::ifstream{path}.rdbuf();
  const Plan plan = read_plan({path, text.str()}).plan.value();
  const SimulatedDeployment lab{"etcd/store.toml", {}, {.digest = false, .properties = false}};
  CampaignReport report;
  for (std::uint64_t seed = 1; seed <= campaign_seeds(12); ++seed) {
    const RunReport run = lab.simulator->run(plan, seed);
    if (run.violation) ADD_FAILURE() << "seed " << seed << ": " << run.violation->message;
    report.add(run);
  }
  for (const char* name :
       {"etcd_revision", "etcd_read", "etcd_watch", "etcd_progress", "etcd_lease"}) {
    const auto check = std::ranges::find(report.checks, name, &CheckTally::name);
    ASSERT_NE(check, report.checks.end()) << name;
    EXPECT_GT(check->evaluations, 20U) << name;
  }
}

}  // namespace
}  // namespace parley::etcd_workload_test
