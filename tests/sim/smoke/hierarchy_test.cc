// SPDX-License-Identifier: Apache-2.0
//
// Components, the Oracle that says who takes part, and a store whose members it decides as well,
// hurt together, through the plugins as built.
#include <gtest/gtest.h>

#include "apps/parley/campaign/campaign.h"
#include "tests/fixtures/finished_callers.h"
#include "tests/fixtures/simulated_deployment.h"

namespace parley {
namespace {

/// `resetting_seed` is one of the few in which a node resets after its root was lost.
CampaignReport hurt(const std::string& file, std::uint64_t seeds, std::uint64_t resetting_seed) {
  const SimulatedDeployment lab{file};
  if (lab.simulator == nullptr) return {};
  CampaignReport report =
      run_campaign(*lab.simulator, hierarchy_plan(), {.first_seed = 1, .seeds = seeds, .jobs = 2},
                   [](const CampaignReport&) {});
  for (const RunReport& run : report.violations) {
    ADD_FAILURE() << run.seed << ": " << run.violation->invariant << ": " << run.violation->message;
  }
  for (const char* note :
       {"properties_suspected", "properties_removed", "properties_silent", "properties_promoted"}) {
    EXPECT_TRUE(report.notes.contains(note)) << note;
  }
  const CampaignReport reset =
      run_campaign(*lab.simulator, hierarchy_plan(),
                   {.first_seed = resetting_seed, .seeds = 1, .jobs = 1}, [](const auto&) {});
  EXPECT_TRUE(reset.violations.empty());
  EXPECT_TRUE(reset.notes.contains("properties_anew"));
  return report;
}

// Goal: no two maps have one number, nobody goes on by an old map for longer than its lease, all
// are there in the end (apps/lab/world/hierarchy_watch.h), and the store serves all the while.
TEST(HierarchySimulationTest, MapsHoldWhoeverIsHurt) {
  const CampaignReport report = hurt("hierarchy.toml", 120, 281);
  // Seed 92 damages the disks of two of the three members, so its callers cannot finish.
  expect_finished_callers(report);
  EXPECT_LE(report.callers - report.callers_done, report.callers / report.runs);
  EXPECT_GT(report.callers, 0u);
  EXPECT_TRUE(report.notes.contains("chain_took_over"));
}

// Goal: the same where each domain has an Oracle, and one is above these.
TEST(HierarchySimulationTest, MapsOfDomainsHoldWhoeverIsHurt) {
  EXPECT_EQ(hurt("domains.toml", 30, 328).runs, 30u);
}

TEST(HierarchySimulationTest, WhatWasTakenForAViolationOnceIsNone) {
  for (const auto& [file, seed] : {
           // A group began anew, and the one above was known only as it had been before.
           std::pair{"domains.toml", 231u},
           // A domain was taken for dead after the healing, and skipped some phases.
           std::pair{"domains.toml", 614u},
           // A proposal was stored, and its answer lost.
           std::pair{"../../configs/agreement.toml", 353u},
       }) {
    const SimulatedDeployment lab{file};
    ASSERT_NE(lab.simulator, nullptr);
    const RunReport run = lab.simulator->run(hierarchy_plan(), seed);
    EXPECT_FALSE(run.violation) << file << ": " << run.violation->message;
  }
}

}  // namespace
}  // namespace parley
