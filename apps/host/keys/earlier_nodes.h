// SPDX-License-Identifier: Apache-2.0
//
// The nodes that get the first keys of a deployment are its founders. The key folder of each later
// node lists the nodes before it, so that it never founds a second cluster while they are silent.
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/kernel/deployment.h"

namespace parley {

/// The nodes that have data or keys on this machine, or for which a node here has a key.
PrincipalSet existing_nodes(const Deployment& deployment);
/// Writes the list into the key folder of every other node that has one.
Status record_earlier_nodes(const Deployment& deployment, const PrincipalSet& earlier);
/// None for a founder.
std::vector<std::string> earlier_nodes_of(const Deployment& deployment, PrincipalId node);
/// The names for which these nodes' folders have a key, whether or not the deployment lists them.
std::vector<std::string> keyed_nodes_of(const Deployment& deployment,
                                        const std::vector<PrincipalId>& nodes);

}  // namespace parley
