// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/plan.h"

#include <algorithm>

namespace parley {

std::optional<FaultClass> fault_named(std::string_view name) {
  const auto found = std::find(fault_names.begin(), fault_names.end(), name);
  if (found == fault_names.end()) return std::nullopt;
  return static_cast<FaultClass>(found - fault_names.begin());
}

Plan default_plan() {
  Plan plan;
  for (std::size_t i = 0; i < fault_names.size(); ++i) {
    const auto fault = static_cast<FaultClass>(i);
    if (fault != FaultClass::DriftBeyondBound) plan.faults.push_back({.fault = fault});
  }
  plan.workloads.emplace_back();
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

}  // namespace parley
