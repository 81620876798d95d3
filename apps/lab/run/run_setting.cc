// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/run/run_setting.h"

#include "apps/lab/redis/redis_workload.h"
#include "apps/lab/run/program_workload.h"
#include "apps/lab/world/callers.h"
#include "apps/lab/world/workload.h"
#include "apps/service/disk/snapshot_schedule.h"

namespace parley {
namespace {

/// The control's heartbeats grow with the square of this number.
constexpr std::size_t whole_nodes_max = 9;

NetworkSetting draw_network(Prng& prng) {
  NetworkSetting network;
  network.delay_min = Duration{prng.between(20'000, 1'000'000)};
  network.delay_max = network.delay_min + Duration{prng.between(0, 5'000'000)};
  network.tail = prng.below(2) == 0 ? 0 : 10'000;
  return network;
}

WorldSetting draw_world(std::uint64_t seed) {
  Prng prng{seed};
  WorldSetting setting;
  setting.network = draw_network(prng);
  setting.sync_min = Duration{prng.between(20'000, 200'000)};
  setting.sync_max = setting.sync_min + Duration{prng.between(0, 2'000'000)};
  setting.seed = prng.next();
  return setting;
}

ServiceOptions draw_service(const Simulator& simulator, const Plan& plan, std::uint64_t seed,
                            Prng& prng) {
  const SimulateOptions& options = simulator.options();
  // A run is shorter than the default interval. Without faults, it keeps the deployment's limits.
  Duration interval = simulator.tables().deployment.check.compare_every;
  const Duration shorter = 50ms * (1 << prng.below(4));
  const bool shortens = prng.below(2) == 0 || plan.has(FaultClass::DivergedReplica);
  if (interval >= Deployment::Check{}.compare_every)
    interval = shortens && !plan.faults.empty() ? shorter : Duration{};
  // Settings and marks would be added to what submitters decide. Probes would keep a program from
  // ever becoming idle.
  const bool submits = only_submits(simulator, plan);
  return {.proposes_settings = !options.trusts_stores && !submits,
          .probes_replicas = false,
          .serves_managed_objects = true,
          .compares_states = !submits && plan.byzantine.count == 0 && interval > Duration{},
          .compare_every = interval,
          .admitted_calls_max = seed % 4 == 3 ? 2 : ServiceOptions{}.admitted_calls_max,
          .clock_mutation = options.clock_mutation,
          .mutation = options.service_mutation,
          .handover = {.part_size = std::size_t{128} << prng.below(6),
                       .piece_size = std::size_t{plan.redis_workload() == nullptr ? 512U : 8'192U}
                                     << prng.below(6),
                       .mutation = simulator.sources().mutation}};
}

}  // namespace

bool only_submits(const Simulator& simulator, const Plan& plan) {
  const Tables& tables = simulator.tables();
  const auto makes_calls = [](const WorkloadPlan& workload) {
    return workload.asking == Asking::Call || workload.uses_port();
  };
  return simulator.script() == nullptr && std::ranges::none_of(plan.workloads, makes_calls) &&
         std::ranges::any_of(plan.workloads, [&](const WorkloadPlan& workload) {
           return std::ranges::any_of(
               objects_of(workload, tables.deployment),
               [&](std::size_t position) { return Callers::serve(workload, tables, position); });
         });
}

const BackupSettings* backup_settings_of(const Simulator& simulator) {
  const BackupSettings* found = nullptr;
  for (const DeploymentVersion& each : simulator.sources().settings) {
    if (const auto& backup = each.tables->deployment.backup) found = backup.get();
  }
  return found;
}

bool is_operated(const Simulator& simulator, const Plan& plan) {
  return plan.has_operator || plan.has_cluster_faults() || backup_settings_of(simulator) != nullptr;
}

SimulatedCluster::Setting draw_cluster(const Simulator& simulator, const Plan& plan,
                                       std::uint64_t seed) {
  const Deployment& deployment = simulator.tables().deployment;
  const bool is_managed = is_operated(simulator, plan) || simulator.script() != nullptr;
  Prng prng{seed ^ 0x6368616E};
  SimulatedCluster::Setting setting{
      .world = draw_world(seed),
      .service = draw_service(simulator, plan, seed, prng),
      .has_whole_nodes = is_managed || (!deployment.objects.empty() &&
                                        deployment.principals.size() <= whole_nodes_max)};
  // The other workloads take no refusal for an answer.
  if (plan.redis_workload() != nullptr)
    setting.quota = resp::RedisWorkload::quota_of(
        *plan.redis_workload(), seed, plan.workloads.size() == 1 && !is_operated(simulator, plan));
  if (!plan.faults.empty() && prng.below(2) == 0)
    setting.work_per_step = SnapshotSchedule::work_min / (1 << prng.below(4));
  WorldSetting& world = setting.world;
  world.digest = simulator.options().digest;
  world.observe_steps = std::ranges::any_of(plan.workloads, &WorkloadPlan::uses_port) ||
                        ProgramWorkload::watches_steps(simulator) ||
                        plan.byzantine.lists(Behaviour::ThirdParty);
  world.evidence_detects_damage = simulator.evidence_detects_damage();
  world.reports_loss = !simulator.options().trusts_stores;
  world.keeps_disk_history =
      is_managed || (!simulator.damageable().empty() &&
                     std::ranges::any_of(plan.faults, is_storage_fault, &FaultPlan::fault));
  return setting;
}

}  // namespace parley
