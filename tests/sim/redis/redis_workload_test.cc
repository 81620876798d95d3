// SPDX-License-Identifier: Apache-2.0
//
// The `redis` workload passes on every backend, and finds each seeded bug of the call path.
#include <fstream>
#include <iostream>
#include <sstream>

#include "apps/assembly/plugin_uses.h"
#include "apps/parley/campaign/plan_toml.h"
#include "plugins/object/kv/keys.h"
#include "tests/fixtures/flawed_frontend.h"
#include "tests/fixtures/simulated_deployment.h"
#include "tests/support/repetitions.h"

namespace parley::redis_workload_test {
namespace {

Plan redis_plan(const char* file = "kv_redis.toml") {
  const std::string path = source_root() + "/tests/sim/" + file;
  std::ostringstream text;
  text << std::ifstream{path}.rdbuf();
  return read_plan({path, text.str()}).plan.value();
}

/// Stops at the first violation.
CampaignReport run_on(const Simulator& simulator, const Plan& plan, std::uint64_t seeds) {
  CampaignReport report;
  for (std::uint64_t seed = plan.first_seed; report.runs < seeds && report.violations.empty();
       ++seed) {
    report.add(simulator.run(plan, seed));
  }
  return report;
}

CampaignReport run_seeds(const char* deployment, const Plan& plan, std::uint64_t seeds,
                         ServiceMutation mutation = ServiceMutation::None) {
  const SimulatedDeployment lab{
      deployment, {}, {.service_mutation = mutation, .properties = false}};
  return run_on(*lab.simulator, plan, seeds);
}

/// With a seeded bug in the object, which that key of its configuration selects.
CampaignReport run_store_mutant(const Plan& plan, std::uint64_t seeds, const char* key,
                                std::int64_t mutation) {
  const SimulatedDeployment lab{"kv_redis_store.toml", {}, {.properties = false}};
  const Tables& tables = lab.simulator->tables();
  Deployment deployment = tables.deployment;
  std::map<std::string, ConfigValue, std::less<>> values;
  values.emplace(key, mutation);
  deployment.objects.at(0).object.config = Config{values};
  const auto mutant =
      Simulator::make(deployment, *tables.catalogue, &sha256, lab.simulator->options());
  return run_on(**mutant, plan, seeds);
}

std::string first_violation(const CampaignReport& report) {
  if (report.violations.empty()) return {};
  const RunReport& run = report.violations.front();
  return run.violation.value().invariant + " at seed " + std::to_string(run.seed) + ": " +
         run.violation.value().message;
}

struct SimulatedBackend {
  const char* deployment;
  std::uint32_t seeds;
  int checks_made;
  std::size_t skipped = 0;
  std::uint64_t first_mutant_seed = 1;  ///< Shortens the search where seeds are slow.
};

constexpr SimulatedBackend backends[] = {{"kv_redis_store.toml", 90, 16},
                                         {"kv_chain.toml", 90, 16},
                                         {"kv_primary_backup.toml", 90, 16},
                                         {"kv_vertical_paxos.toml", 90, 16},
                                         {"kv_caspaxos.toml", 30, 4, 9},
                                         {"kv_program.toml", 30, 16},
                                         {"byzantine/pbft.toml", 30, 16, 1},
                                         {"byzantine/hotstuff.toml", 30, 16, 1, 190},
                                         {"kv_raft.toml", 30, 16}};

TEST(RedisWorkloadTest, EveryBackendPassesTheChecksThatItHasTheCapabilitiesFor) {
  for (const auto& [deployment, seeds, checks_made, skipped, first_mutant_seed] : backends) {
    const CampaignReport report = run_seeds(deployment, redis_plan(), campaign_seeds(seeds));
    EXPECT_EQ(first_violation(report), "") << deployment;
    const auto made = std::ranges::count_if(report.checks, [](const CheckTally& check) {
      return check.name.starts_with("redis_") && check.evaluations > 0;
    });
    EXPECT_EQ(made, checks_made) << deployment;
    EXPECT_EQ(SimulatedDeployment{deployment}.simulator->left_out(redis_plan()).size(), skipped)
        << deployment;
  }
}

TEST(RedisWorkloadTest, OnEveryBackendASeededBugIsFound) {
  for (const SimulatedBackend& backend : backends) {
    Plan plan = redis_plan();
    plan.first_seed = backend.first_mutant_seed;
    const std::string found = first_violation(
        run_seeds(backend.deployment, plan, 2'000, ServiceMutation::PipelineContinues));
    EXPECT_TRUE(found.starts_with("redis_pipeline_prefix")) << backend.deployment << ": " << found;
    std::cout << backend.deployment << ": " << found << '\n';
  }
}

TEST(RedisWorkloadTest, TheFrontendTemplatePassesAndFlawedFrontendsAreFound) {
  const SimulatedDeployment lab{"kv_frontend.toml", {}, {.properties = false}};
  const CampaignReport report = run_on(*lab.simulator, redis_plan(), campaign_seeds(30));
  EXPECT_EQ(first_violation(report), "");
  const auto reads = std::ranges::find(report.checks, "frontend_read", &CheckTally::name);
  ASSERT_NE(reads, report.checks.end());
  EXPECT_GT(reads->evaluations, 100U);
  const Tables& tables = lab.simulator->tables();
  const Plugin* const memcached = tables.catalogue->find(PARLEY_KIND_FRONTEND, "memcached");
  using enum FrontendFlaw;
  for (const FrontendFlaw flaw : {ReadsItsReplica, AcknowledgesAtOnce, IgnoresFailures}) {
    Catalogue catalogue;
    catalogue.add(flawed_frontend(memcached->descriptor, flaw));
    add_plugins(catalogue, *tables.catalogue);
    const auto flawed =
        Simulator::make(tables.deployment, catalogue, &sha256, lab.simulator->options());
    const std::string found = first_violation(run_on(**flawed, redis_plan(), 200));
    EXPECT_TRUE(found.starts_with("frontend_read")) << static_cast<int>(flaw) << ": " << found;
  }
}

TEST(RedisWorkloadTest, ASeedGivesTheSameRun) {
  EXPECT_EQ(run_seeds("kv_redis_store.toml", redis_plan(), 3).digest,
            run_seeds("kv_redis_store.toml", redis_plan(), 3).digest);
}

TEST(RedisWorkloadTest, EverySeededBugIsFound) {
  using enum ServiceMutation;
  struct Mutant {
    ServiceMutation mutation;
    const char* check;
  };
  const Mutant mutants[] = {{UnstampedCommand, "redis_key_lifetime"},
                            {StampSurvivesDelay, "redis_key_lifetime"},
                            {LostWakeUp, "redis_wake_up"},
                            {PipelineContinues, "redis_pipeline_prefix"},
                            {ForgetsFailedWatch, "redis_watch"},
                            {PopOutlivesClient, "redis_job_kept"},
                            {OvertakesParkedClient, "redis_parked_first"},
                            {DeliversEarlierMessages, "redis_message_order"},
                            {RepliesBeforeInvalidation, "redis_invalidation"},
                            {KillStaysLocal, "redis_user_rules"},
                            {UnblockStaysLocal, "redis_client_control"},
                            {PauseStaysLocal, "redis_client_control"}};
  for (const auto& [mutation, check] : mutants) {
    const std::string found =
        first_violation(run_seeds("kv_redis_store.toml", redis_plan(), 3'000, mutation));
    EXPECT_TRUE(found.starts_with(check))
        << "mutant " << static_cast<int>(mutation) << ": " << found;
    std::cout << found << '\n';
  }
}

TEST(RedisWorkloadTest, ADryRunThatMissesAChangeIsFound) {
  const auto misses_change = static_cast<std::int64_t>(kv::DryRunMutation::MissesChange);
  const std::string found =
      first_violation(run_store_mutant(redis_plan(), 300, "dry_run_mutation", misses_change));
  EXPECT_TRUE(found.starts_with("redis_")) << found;
  std::cout << found << '\n';
}

Plan returned_jobs_plan() {
  Plan plan = redis_plan();
  plan.workloads.at(0).variant = "returned_jobs";
  plan.first_seed = 61;  // Few seeds lose the reply to a return. This shortens the search for one.
  return plan;
}

TEST(RedisWorkloadTest, EveryJobIsDeliveredOrStaysQueuedInOrder) {
  for (const auto& [deployment, seeds] : {std::pair{"kv_redis_store.toml", 30U},
                                          {"kv_chain.toml", 6U},
                                          {"kv_redis_standby.toml", 10U},
                                          {"kv_raft.toml", 4U},
                                          {"byzantine/pbft.toml", 4U}}) {
    const CampaignReport report =
        run_seeds(deployment, returned_jobs_plan(), campaign_seeds(seeds));
    EXPECT_EQ(first_violation(report), "") << deployment;
    EXPECT_TRUE(std::ranges::any_of(report.checks, [](const CheckTally& check) {
      return check.name == "redis_job_kept" && check.evaluations > 0;
    })) << deployment;
  }
}

TEST(RedisWorkloadTest, ATransactionThatPopsAndPushesKeepsItsPop) {
  Plan plan = redis_plan();
  plan.workloads.at(0).variant = "requeued_jobs";
  const CampaignReport report = run_seeds("kv_redis_store.toml", plan, campaign_seeds(8));
  EXPECT_EQ(first_violation(report), "");
  EXPECT_TRUE(std::ranges::any_of(report.checks, [](const CheckTally& check) {
    return check.name == "redis_job_kept" && check.evaluations > 0;
  }));
}

TEST(RedisWorkloadTest, AJobThatReturnsNeverOrTwiceOrToTheWrongEndIsFound) {
  const auto expect_found = [](const CampaignReport& report, const char* symptom) {
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, symptom, first_violation(report));
    std::cout << first_violation(report) << '\n';
  };
  const Plan plan = returned_jobs_plan();
  for (const char* deployment : {"kv_redis_store.toml", "byzantine/pbft.toml"})
    expect_found(run_seeds(deployment, plan, 40, ServiceMutation::ReturnsNoJob), " is lost");
  for (const auto& [mutation, symptom] : {std::pair{kv::ReturnMutation::RepeatsOnRetry, " times"},
                                          {kv::ReturnMutation::UsesOtherEnd, "out of order"}}) {
    expect_found(
        run_store_mutant(plan, 400, "return_mutation", static_cast<std::int64_t>(mutation)),
        symptom);
  }
}

TEST(CacheWorkloadTest, AFullCacheCostsNoDurableKeyAndRefusesNoWrite) {
  for (const auto& [file, seeds] : {std::pair{"kv_redis_store.toml", 30U},
                                    {"kv_chain.toml", 6U},
                                    {"kv_raft.toml", 3U},
                                    {"byzantine/pbft.toml", 3U}}) {
    const CampaignReport report =
        run_seeds(file, redis_plan("kv_cache.toml"), campaign_seeds(seeds));
    EXPECT_EQ(first_violation(report), "") << file;
    for (const char* name :
         {"redis_durable_kept", "redis_cache_read", "redis_cache_room", "redis_eviction_policy"}) {
      EXPECT_TRUE(std::ranges::any_of(
          report.checks,
          [&](const CheckTally& check) { return check.name == name && check.evaluations > 0; }))
          << file << ": " << name;
    }
  }
}

TEST(CacheWorkloadTest, EverySeededBugIsFound) {
  using enum kv::EvictionMutation;
  for (const auto& [mutation, check] : {std::pair{IgnoresDatabase, "redis_durable_kept"},
                                        {ImportSetsCaches, "redis_durable_kept"},
                                        {ReadsUsage, "compared_states"},
                                        {WithinScripts, "redis_cache_read"},
                                        {NoInvalidation, "redis_invalidation"},
                                        {ScriptsGetNoAllowance, "redis_cache_room"}}) {
    const std::string found = first_violation(run_store_mutant(
        redis_plan("kv_cache.toml"), 30, "eviction_mutation", static_cast<std::int64_t>(mutation)));
    EXPECT_TRUE(found.starts_with(check))
        << "mutant " << static_cast<int>(mutation) << ": " << found;
    std::cout << found << '\n';
  }
}

TEST(RedisWorkloadTest, ReadersOfAProgramGetEachOutputOrLearnOfTheGap) {
  const CampaignReport report =
      run_seeds("kv_outputs_store.toml", redis_plan("kv_outputs.toml"), campaign_seeds(30));
  EXPECT_EQ(first_violation(report), "");
  EXPECT_TRUE(std::ranges::any_of(report.checks, [](const CheckTally& check) {
    return check.name == "redis_program_outputs" && check.evaluations > 0;
  }));
}

TEST(RedisWorkloadTest, APauseHoldsTheWritesOfNodesThatWereStoppedFrozenOrCutOff) {
  Plan plan = redis_plan();
  plan.swarm = false;
  plan.hurt_ticks = 12'000;
  plan.workloads.at(0).variant = "long_pause";
  plan.faults.clear();
  for (const FaultClass fault :
       {FaultClass::CrashRestart, FaultClass::Pause, FaultClass::Partition})
    plan.faults.push_back({.fault = fault, .every_ticks = 8'000, .lasts_ticks = {100, 5'000}});
  const std::pair<const char*, std::uint32_t> deployments[] = {
      {"kv_redis_store.toml", 20}, {"kv_chain.toml", 4}, {"byzantine/pbft.toml", 2}};
  for (const auto& [deployment, seeds] : deployments) {
    const CampaignReport report = run_seeds(deployment, plan, campaign_seeds(seeds));
    EXPECT_EQ(first_violation(report), "") << deployment;
  }
  for (const ServiceMutation mutation :
       {ServiceMutation::PauseIgnoresLeases, ServiceMutation::StartsUnpaused}) {
    const std::string found =
        first_violation(run_seeds("kv_redis_store.toml", plan, 200, mutation));
    EXPECT_TRUE(found.starts_with("redis_client_control")) << found;
    std::cout << found << '\n';
  }
}

// Goal: only a replica that commits without a peer applies an entry before that entry is synced.
TEST(RedisWorkloadTest, AMessageThatIsDeliveredBeforeItsSyncIsFound) {
  Plan plan = redis_plan();
  plan.swarm = false;
  plan.hurt_ticks = 5'000;
  plan.faults = {{.fault = FaultClass::SlowDisk},
                 {.fault = FaultClass::CrashRestart, .every_ticks = 1'500}};
  const CampaignReport mutant =
      run_seeds("kv_redis_alone.toml", plan, 1'000, ServiceMutation::DeliversBeforeSync);
  EXPECT_TRUE(first_violation(mutant).starts_with("redis_message_durable"))
      << first_violation(mutant);
  std::cout << first_violation(mutant) << '\n';
  EXPECT_EQ(first_violation(run_seeds("kv_redis_alone.toml", plan, mutant.runs)), "");
}

// Goal: a leader that resumes finds forwarded writes in its queue before any of its timers has run.
TEST(RedisWorkloadTest, AWriteThatIsStampedWithTheTimeBeforeAPauseIsFound) {
  Plan plan = redis_plan();
  plan.swarm = false;
  plan.hurt_ticks = 10'000;
  plan.faults = {{.fault = FaultClass::Pause, .every_ticks = 1'000, .lasts_ticks = {1'200, 1'800}}};
  const CampaignReport mutant =
      run_seeds("kv_redis_patient.toml", plan, 1'000, ServiceMutation::StampSurvivesPause);
  EXPECT_TRUE(first_violation(mutant).starts_with("redis_key_lifetime")) << first_violation(mutant);
  std::cout << first_violation(mutant) << '\n';
  EXPECT_EQ(first_violation(run_seeds("kv_redis_patient.toml", plan, mutant.runs)), "");
}

TEST(RedisWorkloadTest, AGatewayThatBelievesTheEventsOfOneReplicaIsFound) {
  Plan plan = redis_plan();
  plan.faults.clear();
  plan.hurt_ticks = 2'000;
  plan.byzantine.count = 1;
  plan.byzantine.behaviours = {{Behaviour::Equivocate}};
  for (const char* deployment : {"byzantine/pbft.toml", "byzantine/hotstuff.toml"}) {
    const CampaignReport mutant =
        run_seeds(deployment, plan, 100, ServiceMutation::TrustsOneReplica);
    // The event that the replica leaves out may be a message, a signal or an invalidation.
    const std::string found = first_violation(mutant);
    EXPECT_TRUE(found.starts_with("redis_message_order") || found.starts_with("redis_wake_up") ||
                found.starts_with("redis_invalidation"))
        << found;
    std::cout << first_violation(mutant) << '\n';
    EXPECT_EQ(first_violation(run_seeds(deployment, plan, mutant.runs)), "") << deployment;
  }
}

TEST(RedisWorkloadTest, AGatewayThatLosesAWakeUpIsFound) {
  Plan plan = redis_plan();
  // The bug shows only if an event overtakes the reply to a pop, so many replies must be lost.
  plan.swarm = false;
  plan.hurt_ticks = 5'000;
  plan.faults = {{.fault = FaultClass::Loss, .per_million = 300'000}};
  const CampaignReport mutant =
      run_seeds("byzantine/pbft.toml", plan, 500, ServiceMutation::LostWakeUp);
  ASSERT_TRUE(first_violation(mutant).starts_with("redis_wake_up")) << first_violation(mutant);
  plan.first_seed = mutant.violations.front().seed;
  EXPECT_EQ(first_violation(run_seeds("byzantine/pbft.toml", plan, 1)), "");
}

TEST(RedisWorkloadTest, AStandbyThatLosesAWakeUpIsFound) {
  Plan plan = redis_plan();
  plan.swarm = false;
  plan.hurt_ticks = 5'000;
  plan.faults = {{.fault = FaultClass::Loss, .per_million = 300'000}};
  const CampaignReport mutant =
      run_seeds("kv_redis_standby.toml", plan, 500, ServiceMutation::LostWakeUpWithoutReplica);
  ASSERT_TRUE(first_violation(mutant).starts_with("redis_wake_up")) << first_violation(mutant);
  std::cout << first_violation(mutant) << '\n';
  plan.first_seed = mutant.violations.front().seed;
  EXPECT_EQ(first_violation(run_seeds("kv_redis_standby.toml", plan, 1)), "");
}

// Goal: the members change, so that clients are also at nodes that gain or lose their replica.
TEST(RedisWorkloadTest, NodesWithoutAReplicaPassAndAFeedThatSkipsEventsIsFound) {
  Plan plan = redis_plan();
  plan.swarm = false;
  plan.hurt_ticks = 4'000;
  plan.faults = {{.fault = FaultClass::Loss, .per_million = 100'000},
                 {.fault = FaultClass::CrashRestart, .every_ticks = 2'000},
                 {.fault = FaultClass::ChangeMembers, .every_ticks = 1'000}};
  const CampaignReport mutant =
      run_seeds("kv_redis_standby.toml", plan, 40, ServiceMutation::FeedSkipsEvents);
  const std::string found = first_violation(mutant);
  EXPECT_TRUE(found.starts_with("redis_message_order") || found.starts_with("redis_wake_up") ||
              found.starts_with("redis_invalidation"))
      << found;
  std::cout << found << '\n';
  const std::uint64_t seeds = std::max<std::uint64_t>(mutant.runs, campaign_seeds(30));
  EXPECT_EQ(first_violation(run_seeds("kv_redis_standby.toml", plan, seeds)), "");
}

TEST(RedisWorkloadTest, APlanThatCannotRunIsRefused) {
  Plan plan = redis_plan();
  EXPECT_FALSE(SimulatedDeployment{"register.toml"}.simulator->check(plan).ok());
  const SimulatedDeployment store{"kv_redis_store.toml"};
  EXPECT_TRUE(store.simulator->check(plan).ok());
  plan.workloads.emplace_back();
  EXPECT_FALSE(store.simulator->check(plan).ok());
}

// In these seeds a node loses one record, and restarts again before any peer has answered it.
TEST(RedisWorkloadSeeds, TheSimulatorLetsNoUnansweredStartHideALostRecord) {
  Plan plan = redis_plan();
  for (const std::uint64_t seed : {562U, 1398U}) {
    plan.first_seed = seed;
    const CampaignReport report = run_seeds("kv_program.toml", plan, 1);
    for (const RunReport& run : report.violations) {
      ADD_FAILURE() << "seed " << seed << ": " << run.violation->message;
    }
    EXPECT_TRUE(report.notes.contains("kernel_refused"));
  }
}

// In these seeds clients write through a gateway before 2f + 1 replicas have offered it a quota.
TEST(RedisWorkloadSeeds, AGatewaySendsNoWriteBeforeItKnowsTheQuota) {
  Plan plan = redis_plan();
  for (const std::uint64_t seed : {678U, 1843U}) {
    plan.first_seed = seed;
    const CampaignReport report = run_seeds("byzantine/pbft.toml", plan, 1);
    EXPECT_EQ(first_violation(report), "");
    EXPECT_TRUE(std::ranges::any_of(report.checks, [](const CheckTally& check) {
      return check.name == "redis_quota" && check.evaluations > 0;
    })) << seed;
  }
}

}  // namespace
}  // namespace parley::redis_workload_test
