// SPDX-License-Identifier: Apache-2.0
#include "apps/control/node_control.h"

#include <set>

#include "core/base/assert.h"

namespace parley {
namespace {

constexpr Duration leadership_transfer_time_max = 2s;

}  // namespace

void NodeControl::start() {
  PARLEY_ASSERT(!stop_began_);
  recovery_.start();
  health_.start();
  transfers_.start();
}

void NodeControl::follow_tables() {
  health_.follow_tables();
  recovery_.start();
}

void NodeControl::begin_stop() {
  PARLEY_ASSERT(!stop_began_);
  stop_began_ = environment_.now();
  health_.stop();
  transfers_.stop();
}

bool NodeControl::leave() {
  PARLEY_ASSERT(stop_began_.has_value());
  return environment_.now() - leadership_transfer_time_max > stop_began_ || transfers_.leave();
}

void NodeControl::finish_stop() {
  PARLEY_ASSERT(stop_began_.has_value());
  recovery_.flush();
}

Conditions NodeControl::conditions(std::optional<InstanceId> only) {
  Conditions reported;
  if (const char* const awaited = environment_.storage().awaited) {
    reported.push_back(
        {ConditionKind::StoreWaiting, "", std::string{"the store is waiting for "} + awaited});
  }
  recovery_.report(only, reported);
  health_.report(only, reported);
  Conditions causes;
  std::set<std::string> explained;
  for (const Condition& condition : reported) {
    PARLEY_ASSERT(rule_of(condition.kind).effect == ConditionEffect::Unready);
    PARLEY_ASSERT(!condition.detail.empty());
    if (explained.insert(condition.instance).second) causes.push_back(condition);
    // The remaining conditions are consequences, whose remedies would mislead.
    if (condition.instance.empty()) break;
  }
  return causes;
}

std::string NodeControl::unready_because(std::optional<InstanceId> only) {
  const Conditions found = conditions(only);
  return found.empty() ? "" : found.front().detail;
}

}  // namespace parley
