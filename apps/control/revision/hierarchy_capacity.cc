// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/hierarchy_capacity.h"

#include <algorithm>

#include "core/kernel/open_membership.h"
#include "oracle/hierarchy/map.h"

namespace parley::revision {
namespace {

/// 0: no node has reported them.
std::uint32_t reported_levels(const Survey& survey, InstanceId program) {
  std::uint32_t levels = 0;
  for (const auto& [node, facts] : survey.local) {
    const auto found = facts.hierarchy_levels.find(program);
    if (found != facts.hierarchy_levels.end()) levels = std::max(levels, found->second);
  }
  return levels;
}

}  // namespace

Result<ChangePlan> check_hierarchy_capacity(ChangePlan plan, const Deployment& running,
                                            const Deployment& next, const Survey& survey) {
  for (const ProgramEntry& now : next.programs) {
    const ProgramEntry* const was = running.program(now.instance);
    const auto topology = std::ranges::find(next.topologies, now.topology, &TopologyEntry::name);
    if (was == nullptr || topology == next.topologies.end()) continue;
    const PrincipalSet* const from = group_constant(*was, components_constant);
    const PrincipalSet* const to = group_constant(now, components_constant);
    if (from == nullptr || to == nullptr) continue;
    const std::uint32_t levels = reported_levels(survey, now.instance);
    const std::uint32_t capacity = oracle::Map::capacity_of(topology->fanout, levels);
    PrincipalSet beyond;
    for (const PrincipalId node : to->members()) {
      if (node.value >= capacity && !from->contains(node)) beyond.insert(node);
    }
    if (beyond.empty()) continue;
    if (levels == 0) {
      plan.warnings.push_back("program " + now.name + " may have no room for " +
                              plan.next.names_of(beyond) +
                              ": no member of its root has answered; see `parley oracle status`");
      continue;
    }
    return Error{ErrorCode::Configuration,
                 "program " + now.name + " has no room for " + plan.next.names_of(beyond) +
                     ": its hierarchy admits the first " + std::to_string(capacity) +
                     " nodes, counting removed ones. Add those, then shut down all nodes and "
                     "start them again, which adds levels; or start empty with --delete " +
                     now.name};
  }
  return plan;
}

}  // namespace parley::revision
