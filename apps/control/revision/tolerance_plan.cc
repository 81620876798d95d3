// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/tolerance_plan.h"

#include <fmt/format.h>

#include "apps/control/health/failure_margin.h"
#include "apps/control/revision/electorate.h"
#include "apps/text/quantity.h"
#include "core/api/configuration.h"
#include "core/kernel/wires.h"

namespace parley::revision {
namespace {

const ObjectEntry* master_of(const ObjectEntry& object, const Deployment& deployment) {
  const Wire* const wire = wire_from(port_configuration, object.wires);
  return wire == nullptr ? nullptr : deployment.object(wire->to);
}

struct PlannedTolerance {
  std::size_t failures;
  std::string limited_by;  ///< What tolerates no more than that.
};

using CountMembers = std::function<std::size_t(const ObjectEntry&)>;

/// The reader of deployments refuses a cycle of configuration masters.
PlannedTolerance tolerance_of(const ObjectEntry& object, const Contents& contents,
                              const CountMembers& count) {
  const std::size_t members = count(object);
  const Catalogue& plugins = object.plugins == nullptr ? *contents.catalogue : *object.plugins;
  PlannedTolerance least{failures_of_members(plugins, object, members),
                         quantity(members, "member") + " on " + backend_name_of(object)};
  if (object.is_byzantine() && object.clients.size() <= least.failures) {
    least = {std::max<std::size_t>(object.clients.size(), 1) - 1,
             quantity(object.clients.size(), "gateway")};
  }
  const ObjectEntry* const master = master_of(object, contents.deployment);
  if (master == nullptr || master == &object) return least;
  const PlannedTolerance needed = tolerance_of(*master, contents, count);
  if (needed.failures >= least.failures) return least;
  return {needed.failures, "the object " + master->name + ", which has " + needed.limited_by};
}

}  // namespace

bool place_implied_oracle(const Revision& current, const Deployment& wanted, Document& document) {
  const auto oracle = std::ranges::find(wanted.objects, true, &ObjectEntry::has_implied_members);
  if (oracle == wanted.objects.end() || !document.is_proposal()) return false;
  // A repeated apply must describe the change that is running, whose steps have moved the Oracle.
  if (const Document& applied = current.documents.back();
      current.step() != nullptr && applied.content == document.content) {
    if (!applied.members.contains(oracle->name)) return false;
    document.members[oracle->name] = applied.members.at(oracle->name);
    return true;
  }
  std::vector<PrincipalId> members;
  const auto add = [&](PrincipalId node) {
    if (!std::ranges::contains(members, node)) members.push_back(node);
  };
  for (const ObjectEntry& object : wanted.objects) {
    if (master_of(object, wanted) == &*oracle) std::ranges::for_each(object.membership.order, add);
  }
  const InstanceRecord* const running = current.current(oracle->name);
  if (members.empty() && running != nullptr) {
    const PrincipalSet present = present_nodes(wanted);
    (running->members & present).for_each(add);
    for (const PrincipalId node : present.members()) {
      if (members.size() < running->members.size()) add(node);
    }
  }
  if (members.empty() || members == oracle->membership.order) return false;
  document.members[oracle->name] = std::move(members);
  return true;
}

void warn_of_lower_tolerance(const Revision& current, const Contents& running,
                             const Contents& wanted, const Survey& survey, ChangePlan& plan) {
  // A backend may have dropped a failed member, which it will take back or replace.
  const CountMembers members_now = [&](const ObjectEntry& object) {
    const InstanceRecord* const record = current.current(object.name);
    if (record == nullptr) return object.membership.members.size();
    const std::size_t asked = record->members.size();
    const auto facts = survey.objects.find(record->id);
    return facts == survey.objects.end() ? asked : std::max(asked, facts->second.members.size());
  };
  const CountMembers members_then = [&](const ObjectEntry& object) {
    const bool is_changed = std::ranges::any_of(plan.next.steps, [&](const PlanStep& step) {
      const InstanceRecord* const record = plan.next.instance(step.instance);
      return record != nullptr && record->name == object.name;
    });
    return is_changed ? object.membership.members.size() : members_now(object);
  };
  for (const ObjectEntry& object : wanted.deployment.objects) {
    const InstanceRecord* const record = current.current(object.name);
    const ObjectEntry* const was = record ? running.deployment.object(record->id) : nullptr;
    if (was == nullptr) continue;
    const std::size_t before = tolerance_of(*was, running, members_now).failures;
    const PlannedTolerance after = tolerance_of(object, wanted, members_then);
    if (after.failures >= before) continue;
    plan.warnings.push_back(
        fmt::format("{} will tolerate {} instead of {}, because it will depend on {}", object.name,
                    after.failures == 0 ? "no failure" : quantity(after.failures, "failure"),
                    before, after.limited_by));
  }
}

}  // namespace parley::revision
