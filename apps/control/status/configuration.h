// SPDX-License-Identifier: Apache-2.0
//
// What the status says about the configuration in force: instances, routes and plugins. It gives
// only the names of plugins, because their settings may be secret.
#pragma once

#include <vector>

#include "apps/control/status/status.h"
#include "core/kernel/tables.h"

namespace parley::dashboard {

/// The instances that a node of `shown` hosts, without any figures.
std::vector<InstanceStatus> describe_instances(const Tables& tables, const PrincipalSet& shown);

/// The routes between the nodes of `shown`. Pairs with equal settings share one entry.
std::vector<Route> describe_routes(const Tables& tables, const PrincipalSet& shown);

std::vector<LoadedPlugin> describe_plugins(const Catalogue& catalogue);
/// One object, before any node has reported on it.
InstanceStatus describe_object(const Deployment& deployment, const ObjectEntry& object);

}  // namespace parley::dashboard
