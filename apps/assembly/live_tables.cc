// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/live_tables.h"

#include <algorithm>
#include <utility>

namespace parley {

void LiveTables::follow(const std::shared_ptr<const Tables>& next) {
  const auto same = [](const auto& left, const auto& right, auto number) {
    return std::ranges::equal(left, right, {}, number, number);
  };
  const auto has_same_roles = [&](const InstanceRoute& left, const InstanceRoute& right) {
    return same(left.roles, right.roles, &RoleMembers::members);
  };
  Tables updated = *next;
  if (same(live_.instances, next->instances, &InstanceRoute::id) &&
      same(live_.instances, next->instances, &InstanceRoute::code) &&
      std::ranges::equal(live_.instances, next->instances, has_same_roles) &&
      same(live_.deployment.objects, next->deployment.objects, &ObjectEntry::instance) &&
      same(live_.deployment.dapps, next->deployment.dapps, &DAppEntry::instance)) {
    // Most reloads only change rules or keys, and must leave nothing behind.
    updated.instances = std::move(live_.instances);
    updated.objects = std::move(live_.objects);
    updated.dapps = std::move(live_.dapps);
    for (InstanceRoute& route : updated.instances) {
      const InstanceRoute& now = *next->instance(route.id);
      route.name = now.name;
      route.hosts = now.hosts;
      if (!route.roles.empty()) route.membership = now.membership;
      route.wires = now.wires;
      route.feeds = now.feeds;
    }
  } else {
    earlier_.push_back(next);
    earlier_.push_back(std::make_shared<const Tables>(std::exchange(live_, {})));
  }
  live_ = std::move(updated);
  latest_ = next;
}

}  // namespace parley
