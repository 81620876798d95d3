// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/electorate.h"

namespace parley::revision {

PrincipalSet present_nodes(const Deployment& deployment) {
  PrincipalSet nodes;
  for (std::uint32_t i = 0; i < deployment.principals.size(); ++i) {
    if (!deployment.principals[i].removed) nodes.insert(PrincipalId{i});
  }
  return nodes;
}

PrincipalSet preferred_voters(const Deployment& deployment,
                              const std::map<InstanceId, ObjectFacts>& objects,
                              const PrincipalSet& excluded) {
  constexpr std::size_t voters_count_max = 7;
  const PrincipalSet eligible = present_nodes(deployment) - excluded;
  PrincipalSet gateways;
  PrincipalSet members;
  for (const ObjectEntry& object : deployment.objects) {
    const auto facts = objects.find(object.instance);
    gateways |= object.clients;
    members |= facts == objects.end() ? object.membership.members : facts->second.members;
  }
  const PrincipalSet preferred = (gateways.empty() ? members : gateways) & eligible;
  PrincipalSet voters;
  (preferred.empty() ? eligible : preferred).for_each([&](PrincipalId node) {
    if (voters.size() < voters_count_max) voters.insert(node);
  });
  return voters;
}

Electorate electorate_of(const Deployment& deployment, const PrincipalSet& voters) {
  Electorate electorate{.voters = voters};
  PrincipalSet replicas;
  for (const ObjectEntry& object : deployment.objects) {
    if (!object.is_byzantine()) continue;
    electorate.trusted |= object.clients;
    if (!replicas.includes(object.membership.members)) {
      electorate.faulty_max += faulty_max(object.membership.members.size());
    }
    replicas |= object.membership.members;
  }
  electorate.trusted |= replicas.empty() ? present_nodes(deployment) | voters : voters;
  return electorate;
}

}  // namespace parley::revision
