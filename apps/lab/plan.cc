// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/plan.h"

#include <algorithm>

#include "core/base/prng.h"

namespace parley {

std::optional<FaultClass> fault_named(std::string_view name) {
  const auto found = std::find(fault_names.begin(), fault_names.end(), name);
  if (found == fault_names.end()) return std::nullopt;
  return static_cast<FaultClass>(found - fault_names.begin());
}

std::optional<Behaviour> behaviour_named(std::string_view name) {
  const auto found = std::find(behaviour_names.begin(), behaviour_names.end(), name);
  if (found == behaviour_names.end()) return std::nullopt;
  return static_cast<Behaviour>(found - behaviour_names.begin());
}

bool ByzantinePlan::lists(Behaviour behaviour) const {
  return behaviours && std::ranges::find(*behaviours, behaviour) != behaviours->end();
}

bool Plan::has(FaultClass fault) const {
  return std::ranges::count(faults, fault, &FaultPlan::fault) > 0;
}

bool Plan::has_cluster_faults() const {
  return std::ranges::any_of(faults, is_cluster_fault, &FaultPlan::fault);
}

const WorkloadPlan* Plan::redis_workload() const {
  const auto found = std::ranges::find(workloads, Asking::Redis, &WorkloadPlan::asking);
  return found == workloads.end() ? nullptr : &*found;
}

Plan default_plan() {
  Plan plan;
  for (std::size_t i = 0; i < fault_names.size(); ++i) {
    const auto fault = static_cast<FaultClass>(i);
    if (fault != FaultClass::DriftBeyondBound && !is_cluster_fault(fault))
      plan.faults.push_back({.fault = fault});
  }
  plan.workloads.emplace_back();
  plan.varies_inputs = true;
  return plan;
}

Plan hierarchy_plan() {
  Plan plan = default_plan();
  plan.hurt_ticks = 12'000;
  plan.inputs = 10;
  for (FaultPlan& fault : plan.faults) {
    fault.every_ticks = 2'000;
    fault.lasts_ticks = {50, 6'000};
  }
  return plan;
}

Plan drawn(const Plan& plan, std::uint64_t seed) {
  Plan run = plan;
  Prng asking{seed ^ 0x61736B};
  const Asking either =
      asking.below(2) == 0 && !plan.has_cluster_faults() ? Asking::Submit : Asking::Call;
  for (WorkloadPlan& workload : run.workloads) {
    if (workload.asking == Asking::Either) workload.asking = either;
  }
  if (!plan.swarm) return run;
  run.swarm = false;
  Prng prng{seed ^ 0x737761726D};
  const std::uint64_t on = prng.next();
  std::erase_if(run.faults, [&](const FaultPlan& fault) {
    return ((on >> static_cast<unsigned>(fault.fault)) & 1) == 0;
  });
  constexpr std::uint64_t durations_count = 8;
  // Short storms as well as long ones: what matters may be over in a few ticks.
  run.hurt_ticks = std::max(1u, plan.hurt_ticks >> prng.below(durations_count));
  if (plan.has_operator || plan.has_cluster_faults())
    run.hurt_ticks = plan.hurt_ticks;  // They take seconds.
  // A storage fault stops a node of most backends for the rest of the run. Nearly every run would
  // have one of the five classes, and hardly any would reach the bugs that need many restarts.
  constexpr std::uint64_t runs_per_storage_run = 4;
  if (prng.below(runs_per_storage_run) != 0) {
    std::erase_if(run.faults, [](const FaultPlan& each) { return is_storage_fault(each.fault); });
  }
  return run;
}

}  // namespace parley
