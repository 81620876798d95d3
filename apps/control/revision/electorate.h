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
  PrincipalSet dissenting{};  ///< They know other voters, so their answers do not count either.
};

PrincipalSet present_nodes(const Deployment& deployment);

/// The gateways if there are any, or else the current members of the objects, or else any nodes.
/// They are at most seven, and none of them is `excluded`.
PrincipalSet preferred_voters(const Deployment& deployment,
                              const std::map<InstanceId, ObjectFacts>& objects,
                              const PrincipalSet& excluded);

Electorate electorate_of(const Deployment& deployment, const PrincipalSet& voters);

/// What each node that was heard recently has reported about its objects.
using ObjectReports = std::map<PrincipalId, std::map<InstanceId, ObjectFacts>>;

/// Who decides on the first revision, for which no earlier one names the voters. They are the
/// gateways of the earliest Byzantine object, or else the members of the earliest object without a
/// configuration master, or else the first hosts of the earliest program.
///
/// Only those members can change. A quorum is a majority of them in which each has logged exactly
/// these members last. Such a majority intersects one of the next membership, and cannot exist once
/// that is committed, which every later membership requires.
Electorate first_electorate(const Deployment& deployment, const ObjectReports& reports);

}  // namespace parley::revision
