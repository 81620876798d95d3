// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/electorate.h"

#include "core/base/codec.h"
#include "core/base/digest.h"
#include "core/kernel/wires.h"

namespace parley::revision {
namespace {

PrincipalSet at_most_seven(const PrincipalSet& nodes) {
  constexpr std::size_t voters_count_max = 7;
  PrincipalSet voters;
  nodes.for_each([&](PrincipalId node) {
    if (voters.size() < voters_count_max) voters.insert(node);
  });
  return voters;
}

/// A reload may add instances, but gives them higher numbers.
const ObjectEntry* founding_object(const Deployment& deployment, bool prefers_byzantine = true) {
  const auto rank = [&](const ObjectEntry& object) {
    return std::pair{prefers_byzantine && !object.is_byzantine(), object.instance};
  };
  const ObjectEntry* first = nullptr;
  for (const ObjectEntry& object : deployment.objects) {
    if (wire_from(port_configuration, object.wires) != nullptr) continue;
    if (first == nullptr || rank(object) < rank(*first)) first = &object;
  }
  return first;
}

PrincipalSet founding_hosts(const Deployment& deployment) {
  const auto first = std::ranges::min_element(deployment.programs, {}, &ProgramEntry::instance);
  PrincipalSet hosts;
  if (first != deployment.programs.end()) {
    for (const auto& [name, value] : first->program.config.values()) {
      if (const auto* const group = std::get_if<PrincipalSet>(&value)) hosts |= *group;
    }
  }
  return hosts.empty() ? PrincipalSet{PrincipalId{0}} : at_most_seven(hosts);
}

PrincipalSet nodes_reporting(const ObjectReports& reports, InstanceId object,
                             const PrincipalSet& members) {
  PrincipalSet nodes;
  for (const auto& [node, objects] : reports) {
    const auto facts = objects.find(object);
    if (facts != objects.end() && facts->second.members == members) nodes.insert(node);
  }
  return nodes;
}

/// Prefers members that have a quorum. An epoch alone can mislead, because a node also raises its
/// own when it drops an uncommitted change.
PrincipalSet reported_members(const ObjectEntry& object, const ObjectReports& reports) {
  PrincipalSet best = object.membership.members;
  std::pair<bool, std::uint64_t> best_rank{};
  for (const auto& [node, objects] : reports) {
    const auto facts = objects.find(object.instance);
    if (facts == objects.end()) continue;
    const PrincipalSet& members = facts->second.members;
    const PrincipalSet agreeing = nodes_reporting(reports, object.instance, members) & members;
    const std::pair rank{agreeing.size() >= majority(members.size()), facts->second.epoch};
    if (members.empty() || rank <= best_rank) continue;
    best = members;
    best_rank = rank;
  }
  return best;
}

Electorate first_voters(const Deployment& deployment, const ObjectReports& reports) {
  const ObjectEntry* const object = founding_object(deployment);
  if (object == nullptr) return electorate_of(deployment, founding_hosts(deployment));
  if (object->is_byzantine()) return electorate_of(deployment, at_most_seven(object->clients));
  Electorate electorate = electorate_of(deployment, reported_members(*object, reports));
  for (const auto& [node, objects] : reports) electorate.dissenting.insert(node);
  electorate.dissenting -= nodes_reporting(reports, object->instance, electorate.voters);
  return electorate;
}

bool hold_majority(const PrincipalSet& members, const PrincipalSet& nodes) {
  return (members & nodes).size() >= majority(members.size());
}

}  // namespace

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
  const PrincipalSet eligible = present_nodes(deployment) - excluded;
  PrincipalSet gateways;
  PrincipalSet members;
  for (const ObjectEntry& object : deployment.objects) {
    const auto facts = objects.find(object.instance);
    gateways |= object.clients;
    members |= facts == objects.end() ? object.membership.members : facts->second.members;
  }
  const PrincipalSet preferred = (gateways.empty() ? members : gateways) & eligible;
  return at_most_seven(preferred.empty() ? eligible : preferred);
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

Electorate first_electorate(const Deployment& deployment, const ObjectReports& reports) {
  Electorate electorate = first_voters(deployment, reports);
  Bytes basis;
  Writer out{basis};
  out.varint(founding_instance(deployment).value);
  electorate.voters.for_each([&](PrincipalId voter) { out.varint(voter.value); });
  electorate.basis = electorate.own_basis = fingerprint(basis) | 1U;
  return electorate;
}

InstanceId founding_instance(const Deployment& deployment) {
  const ObjectEntry* const object = founding_object(deployment);
  return object == nullptr ? InstanceId{} : object->instance;
}

bool may_change_members(InstanceId object, const PrincipalSet& members,
                        const FirstDecision& known) {
  const PrincipalSet level = nodes_reporting(known.reports, object, members);
  return hold_majority(members, level & known.undecided) ||
         hold_majority(members, level & known.decided);
}

bool may_replace_voters(const Deployment& deployment, const FirstDecision& known) {
  const ObjectEntry* const earliest = founding_object(deployment, false);
  if (earliest == nullptr) return true;
  const PrincipalSet retired = known.undecided - known.outdated;
  const auto is_earlier = [&](const ProgramEntry& each) {
    return each.instance < earliest->instance;
  };
  if (std::ranges::any_of(deployment.programs, is_earlier) &&
      !hold_majority(founding_hosts(deployment), retired))
    return false;
  if (earliest == founding_object(deployment)) return true;
  const PrincipalSet members = reported_members(*earliest, known.reports);
  return hold_majority(members,
                       nodes_reporting(known.reports, earliest->instance, members) & retired);
}

}  // namespace parley::revision
