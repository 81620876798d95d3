// SPDX-License-Identifier: Apache-2.0
//
// The `cache` workload passes on backends of each kind, and finds each seeded bug of eviction.
#include <fstream>
#include <iostream>
#include <sstream>

#include "apps/parley/campaign/plan_toml.h"
#include "plugins/object/kv/keys.h"
#include "tests/fixtures/simulated_deployment.h"
#include "tests/support/repetitions.h"

namespace parley::cache_workload_test {
namespace {

using kv::EvictionMutation;

/// Stops at the first violation.
CampaignReport run_caches(const char* file, std::uint64_t seeds,
                          EvictionMutation mutation = EvictionMutation::None) {
  const std::string path = source_root() + "/tests/sim/kv_cache.toml";
  std::ostringstream text;
  text << std::ifstream{path}.rdbuf();
  const Plan plan = read_plan({path, text.str()}).plan.value();
  const SimulatedDeployment lab{file, {}, {.properties = false}};
  std::shared_ptr<const Simulator> simulator = lab.simulator;
  if (mutation != EvictionMutation::None) {
    Deployment deployment = simulator->tables().deployment;
    std::map<std::string, ConfigValue, std::less<>> values;
    values.emplace("eviction_mutation", static_cast<std::int64_t>(mutation));
    deployment.objects.at(0).object.config = Config{values};
    simulator =
        *Simulator::make(deployment, *simulator->tables().catalogue, &sha256, simulator->options());
  }
  CampaignReport report;
  for (std::uint64_t seed = 1; report.runs < seeds && report.violations.empty(); ++seed)
    report.add(simulator->run(plan, seed));
  return report;
}

std::string violation_in(const CampaignReport& report) {
  if (report.violations.empty()) return {};
  const RunReport& run = report.violations.front();
  return run.violation.value().invariant + " at seed " + std::to_string(run.seed) + ": " +
         run.violation.value().message;
}

TEST(CacheWorkloadTest, AFullCacheCostsNoDurableKeyAndRefusesNoWrite) {
  for (const auto& [file, seeds] : {std::pair{"kv_redis_store.toml", 30U},
                                    {"kv_chain.toml", 6U},
                                    {"kv_raft.toml", 3U},
                                    {"byzantine/pbft.toml", 3U}}) {
    const CampaignReport report = run_caches(file, campaign_seeds(seeds));
    EXPECT_EQ(violation_in(report), "") << file;
    for (const char* name : {"redis_durable_kept", "redis_cache_read", "redis_cache_room"}) {
      EXPECT_TRUE(std::ranges::any_of(
          report.checks,
          [&](const CheckTally& check) { return check.name == name && check.evaluations > 0; }))
          << file << ": " << name;
    }
  }
}

TEST(CacheWorkloadTest, EverySeededBugIsFound) {
  using enum EvictionMutation;
  for (const auto& [mutation, check] : {std::pair{IgnoresDatabase, "redis_durable_kept"},
                                        {ImportSetsCaches, "redis_durable_kept"},
                                        {ReadsUsage, "compared_states"},
                                        {WithinScripts, "redis_cache_read"},
                                        {NoInvalidation, "redis_invalidation"},
                                        {ScriptsGetNoAllowance, "redis_cache_room"}}) {
    const std::string found = violation_in(run_caches("kv_redis_store.toml", 30, mutation));
    EXPECT_TRUE(found.starts_with(check))
        << "mutant " << static_cast<int>(mutation) << ": " << found;
    std::cout << found << '\n';
  }
}

}  // namespace
}  // namespace parley::cache_workload_test
