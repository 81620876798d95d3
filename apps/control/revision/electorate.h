// SPDX-License-Identifier: Apache-2.0
//
// Which nodes decide on revisions, and whose word counts. In a deployment with a Byzantine backend,
// only its gateways do.
#pragma once

#include "apps/control/revision/messages.h"
#include "core/kernel/deployment.h"

namespace parley::revision {

struct Electorate {
  PrincipalSet voters{};
  PrincipalSet trusted{};      ///< They may propose, and announce a decision.
  std::size_t faulty_max = 0;  ///< A decision also counts if more other nodes announce it.
  PrincipalSet live{};
  PrincipalSet abstaining{};  ///< No ballot waits for them.
};

PrincipalSet present_nodes(const Deployment& deployment);

/// The gateways if there are any, or else the current members of the objects, or else any nodes.
/// They are at most seven, and none of them is `excluded`.
PrincipalSet preferred_voters(const Deployment& deployment,
                              const std::map<InstanceId, ObjectFacts>& objects,
                              const PrincipalSet& excluded);

Electorate electorate_of(const Deployment& deployment, const PrincipalSet& voters);

}  // namespace parley::revision
