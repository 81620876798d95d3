// SPDX-License-Identifier: Apache-2.0
#include "apps/control/health/failure_margin.h"

#include <algorithm>

#include "core/api/configuration.h"
#include "core/api/settings_advice.h"
#include "core/kernel/wires.h"

namespace parley {
namespace {

std::optional<std::size_t> stated_failures(const Tables& tables, const ObjectEntry& object,
                                           std::size_t members) {
  if (object.is_byzantine()) return faulty_max(members);
  const auto* const advisor =
      dynamic_cast<const SettingsAdvisor*>(tables.plugins_of(object).backend(object.backend.name));
  if (advisor == nullptr) return std::nullopt;
  const auto tolerance = advisor->advise(object.backend.config, members).tolerance;
  return tolerance ? std::optional{tolerance->failures} : std::nullopt;
}

FailureMargin margin_of_members(const Tables& tables, PrincipalId self, const NodeHealth& health,
                                InstanceId instance) {
  const InstanceHealth* const watched = health.find(instance);
  const ObjectEntry* const object = tables.deployment.object(instance);
  if (watched == nullptr || object == nullptr) return {};
  const Duration now = health.now();
  const InstanceHealth::Verdict verdict = watched->verdict(now);
  const PrincipalSet& members =
      verdict.leader ? verdict.leader->members : watched->view().membership->members;
  if (!verdict.has_quorum || members.empty()) return {};
  const std::size_t expected = std::max(members.size(), health.wanted_members(instance));
  const std::optional<std::size_t> stated = stated_failures(tables, *object, expected);
  FailureMargin margin{.failures = stated.value_or(FaultTolerance::of_majority(expected).failures),
                       .assumes_majorities = !stated};
  members.for_each([&](PrincipalId member) {
    const InstanceReport* const report = watched->report_since(member, now - health_window);
    const bool works = member == self ? watched->view().available && !verdict.far_behind
                                      : report != nullptr && report->available;
    if (works) margin.relies_on.insert(member);
  });
  margin.failures -= std::min(margin.failures, expected - margin.relies_on.size());
  return margin;
}

void limit_margin(FailureMargin& margin, const FailureMargin& needed, const std::string& name) {
  margin.relies_on |= needed.relies_on;
  margin.assumes_majorities = margin.assumes_majorities || needed.assumes_majorities;
  if (needed.failures >= margin.failures) return;
  margin.failures = needed.failures;
  margin.limited_by = name;
}

}  // namespace

std::optional<FailureMargin> failure_margin(const Tables& tables, PrincipalId self,
                                            const NodeHealth& health, InstanceId instance) {
  const InstanceHealth* const watched = health.find(instance);
  const ObjectEntry* const object = tables.deployment.object(instance);
  if (watched == nullptr || object == nullptr) return std::nullopt;
  const bool is_member = watched->view().membership->members.contains(self);
  if (!is_member && !object->clients.contains(self)) return std::nullopt;
  FailureMargin margin = margin_of_members(tables, self, health, instance);
  if (const Wire* const master = wire_from(port_configuration, object->wires)) {
    limit_margin(margin, margin_of_members(tables, self, health, master->to),
                 "object " + tables.instance(master->to)->name);
  }
  if (object->is_byzantine()) {
    // Gateways ping only the replicas, so only a replica can tell which of them are running.
    PrincipalSet gateways = object->clients;
    if (is_member) gateways &= health.probes().callers(health.now()) | PrincipalSet{self};
    limit_margin(margin,
                 {.failures = std::max<std::size_t>(gateways.size(), 1) - 1,
                  .relies_on = is_member ? gateways : PrincipalSet{}},
                 "its gateways");
  }
  return margin;
}

}  // namespace parley
