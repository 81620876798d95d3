// SPDX-License-Identifier: Apache-2.0
//
// How the domains of a hierarchy follow a change of its nodes. A node's number decides its domain,
// and numbers are never reused. A new node may therefore open a domain, and a domain closes with
// its last node. The hierarchy keeps running in both cases, because the Oracle above the domains
// admits and excludes them like components.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "core/kernel/deployment.h"

namespace parley::revision {

/// The program's wires before and after a change, without those of domains that open or close.
std::pair<std::vector<Wire>, std::vector<Wire>> lasting_wires(const ProgramEntry& was,
                                                              const Deployment& running,
                                                              const ProgramEntry& now,
                                                              const Deployment& wanted);

/// Whether the object is the Oracle of a domain that has no node in `wanted`.
bool is_of_closing_domain(InstanceId object, const Deployment& running, const Deployment& wanted);

/// Appends placeholders to the names of the cluster's nodes if a node that `wanted` adds would fall
/// into a domain that keeps none of its nodes. That domain would get an empty Oracle, whose epochs
/// the Oracle above would ignore as outdated. Returns whether it has appended any.
bool skip_closed_domain(std::vector<std::string>& principals, const Deployment& wanted);

/// How many members a domain's Oracle lacks because nodes of the domain were removed. New nodes
/// join only the last domain, so they do not replace those. It is 0 for any other instance.
std::size_t lost_oracle_members(InstanceId object, const Deployment& deployment);

/// One warning for each domain whose Oracle a change leaves with too few members for a failure.
std::vector<std::string> small_oracle_warnings(const Deployment& running, const Deployment& wanted);

}  // namespace parley::revision
