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
  // Before the first decision, these digests identify the voters and the object that names them.
  // A node votes only in a ballot whose basis is its own. Afterwards both are 0.
  std::uint64_t basis = 0;      ///< From the reports of all nodes.
  std::uint64_t own_basis = 0;  ///< From this node's log alone.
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
/// The object that names those voters; 0 if there is none.
InstanceId founding_instance(const Deployment& deployment);

/// What the nodes that were heard recently know of a first revision.
struct FirstDecision {
  ObjectReports reports{};
  PrincipalSet undecided{};  ///< They have neither accepted nor proposed one.
  PrincipalSet decided{};
  PrincipalSet outdated{};  ///< They take the voters from another object.
};

/// Whether a command that bypasses the registry may change these members. A first revision that
/// earlier members have chosen must not be lost with them, so a majority must have logged exactly
/// these members, and must either know the decision or have accepted nothing.
bool may_change_members(InstanceId object, const PrincipalSet& members, const FirstDecision& known);
/// Whether the voters may begin a ballot for the first revision. A reload may have added their
/// object, so a majority of those that voted until then must have accepted nothing, and must know
/// the object.
bool may_replace_voters(const Deployment& deployment, const FirstDecision& known);

}  // namespace parley::revision
