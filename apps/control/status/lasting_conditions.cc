// SPDX-License-Identifier: Apache-2.0
#include "apps/control/status/lasting_conditions.h"

#include <utility>

#include "apps/control/health/condition.h"

namespace parley {
namespace {

/// A start or an election takes less time.
constexpr Duration usual_condition_patience = 6s;
/// A running change logs its own steps. The alert ParleyApplyStuck waits as long.
constexpr Duration running_change_patience = 600s;

}  // namespace

LastingConditions::Lines LastingConditions::poll(
    const std::vector<dashboard::ConditionView>& conditions, bool is_change_running) {
  Lines lines;
  std::map<std::string, Held> earlier = std::exchange(held_, {});
  bool is_unready = false;
  for (const dashboard::ConditionView& each : conditions) {
    is_unready = is_unready || each.effect == effect_name(ConditionEffect::Unready);
    const std::string subject =
        "condition " + each.name + (each.instance.empty() ? "" : " of " + each.instance);
    const auto [entry, is_first] = held_.emplace(subject, earlier[subject]);
    if (!is_first) continue;
    Held& held = entry->second;
    held.time += poll_interval;
    const bool is_planned =
        is_change_running && each.name == rule_of(ConditionKind::ChangeUnfinished).name;
    const Duration patience = is_planned ? running_change_patience : usual_condition_patience;
    if (held.time >= patience && !std::exchange(held.is_logged, true))
      lines.begun.push_back(subject + ": " + each.remedy);
  }
  for (const auto& [subject, held] : earlier) {
    if (!held.is_logged) continue;
    // A node that cannot serve does not see its lesser conditions.
    if (is_unready) held_.emplace(subject, held);
    if (!held_.contains(subject)) lines.cleared.push_back(subject + " has cleared");
  }
  return lines;
}

}  // namespace parley
