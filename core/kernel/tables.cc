// SPDX-License-Identifier: Apache-2.0
#include "core/kernel/tables.h"

#include <algorithm>

namespace parley {
namespace {

/// Whether `types` is empty, or has the instance or this record of it. `route` may be null.
bool names(const std::vector<std::string>& types, const InstanceRoute* route, StatementType type) {
  if (types.empty() || route == nullptr) return types.empty();
  const bool has_name = route->layout != nullptr && type.value < route->layout->names.size();
  return std::ranges::any_of(types, [&](std::string_view entry) {
    if (!entry.starts_with(base_name(route->name))) return false;
    entry.remove_prefix(base_name(route->name).size());
    return entry.empty() ||
           (has_name && entry[0] == '.' && entry.substr(1) == route->layout->names[type.value]);
  });
}

}  // namespace

const RoleMembers* InstanceRoute::role_of(PrincipalId principal) const {
  const auto found = std::find_if(roles.begin(), roles.end(), [&](const RoleMembers& role) {
    return role.members.contains(principal);
  });
  return found == roles.end() ? nullptr : &*found;
}

const InstanceRoute* Tables::instance(InstanceId id) const {
  const auto found = std::ranges::lower_bound(instances, id, {}, &InstanceRoute::id);
  return found == instances.end() || found->id != id ? nullptr : &*found;
}

const Object* Tables::initial_state(InstanceId id) const {
  const ObjectEntry* const entry = deployment.object(id);
  if (entry == nullptr) return nullptr;
  return objects[static_cast<std::size_t>(entry - deployment.objects.data())].get();
}

const InstanceRoute* Tables::instance(std::string_view name) const {
  const auto found = std::find_if(instances.begin(), instances.end(),
                                  [&](const InstanceRoute& route) { return route.name == name; });
  return found == instances.end() ? nullptr : &*found;
}

std::uint64_t Tables::backend_guarantees(const ObjectEntry& object) const {
  const Plugin* backend = plugins_of(object).find(PARLEY_KIND_BACKEND, object.backend.name);
  return backend == nullptr ? 0 : backend->descriptor->guarantees;
}

std::vector<Feed> Tables::feeds_into(InstanceId id) const {
  std::vector<Feed> found;
  for (const InstanceRoute& route : instances) {
    std::copy_if(route.feeds.begin(), route.feeds.end(), std::back_inserter(found),
                 [&](const Feed& feed) { return feed.to == id; });
  }
  return found;
}

const AuthenticationRoute* Tables::authentication(PrincipalId issuer, PrincipalId verifier,
                                                  InstanceId id, bool auditable,
                                                  StatementType type) const {
  const InstanceRoute* route = instance(id);
  const AuthenticationRoute* stronger = nullptr;
  for (const CoveredAuthentication& rule : authentication_rules) {
    // The recovery guard speaks for all instances, so any rule that covers the pair will do.
    const bool named = id == guard_instance || names(rule.scope.types, route, type);
    if (!rule.scope.covers(issuer, verifier) || !named) continue;
    // A mechanism's own statements are sealed by a mechanism that needs none.
    const bool is_kernels = is_mechanism_instance(id) || id == guard_instance;
    if (is_kernels && mechanisms[rule.route.seals].interactive()) continue;
    if (rule.auditable == auditable) return &rule.route;
    // What convinces everyone convinces the verifier too.
    if (rule.auditable && stronger == nullptr) stronger = &rule.route;
  }
  return stronger;
}

bool Tables::convinces_auditors(const AuthenticationRoute* route) const {
  return route != nullptr && std::ranges::all_of(route->accepts, [&](std::uint8_t index) {
           return mechanisms[index].convinces_auditors();
         });
}

const DisseminationRoute& Tables::dissemination(PrincipalId issuer, InstanceId id,
                                                const PrincipalSet& verifiers,
                                                StatementType type) const {
  const InstanceRoute* route = instance(id);
  for (const CoveredDissemination& rule : dissemination_rules) {
    const RuleScope& scope = rule.scope;
    const bool there = scope.from.contains(issuer) && scope.to.includes(verifiers);
    const bool back =
        scope.both_ways && scope.to.contains(issuer) && scope.from.includes(verifiers);
    if ((there || back) && names(scope.types, route, type)) return rule.route;
  }
  return unicast_to_all;
}

bool Tables::has_bundles() const {
  return std::ranges::any_of(dissemination_rules,
                             [](const CoveredDissemination& rule) { return rule.route.bundles(); });
}

bool Tables::has_digests() const {
  return std::any_of(
      dissemination_rules.begin(), dissemination_rules.end(),
      [](const CoveredDissemination& rule) { return rule.route.nested_below != always_nested; });
}

}  // namespace parley
