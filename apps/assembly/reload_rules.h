// SPDX-License-Identifier: Apache-2.0
//
// What a reload may change in the deployment of a running node. An instance that keeps its number
// keeps running, so everything that it was created from must stay the same. Nodes
// reload one at a time, so a reloaded node must also keep understanding the others.
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/kernel/tables.h"

namespace parley {

/// Whether node `self` can change from `running` to `next`. The error has one line per reason.
Status check_reload(const Tables& running, const Tables& next, PrincipalId self);

/// The same for a revision of `parley apply`, which may also remove instances, principals and
/// hosts.
Status check_adoption(const Tables& running, const Tables& next, PrincipalId self);

/// If `next` drops the mechanism that a rule of `running` seals with, appends it to that rule,
/// because peers that have not reloaded yet still use it. Returns the names of such mechanisms.
std::vector<std::string> keep_outgoing_mechanisms(const Deployment& running, Deployment& next);

/// The names of the reloadable tables of the file that differ, such as "authentication".
std::vector<std::string> changed_tables(const Deployment& running, const Deployment& next);

}  // namespace parley
