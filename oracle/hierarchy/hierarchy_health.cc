// SPDX-License-Identifier: Apache-2.0
#include "oracle/hierarchy/hierarchy_health.h"

#include "oracle/hierarchy/agent_machine.h"

namespace parley {

std::string hierarchy_unready_reason(const Machine& machine) {
  const auto* component = dynamic_cast<const AgentMachine*>(&machine);
  if (component == nullptr) return {};
  switch (component->health()) {
    case ComponentHealth::Ready:
      break;
    case ComponentHealth::Joining:
      return "the component has not joined its hierarchy yet";
    case ComponentHealth::NotAdmitted:
      return "the component is not admitted to its hierarchy; see `parley oracle status`";
    case ComponentHealth::Excluded:
      return "the component was excluded from its hierarchy and is joining again";
    case ComponentHealth::CutOff:
      return "the component was excluded from its hierarchy and cannot reach its neighbours";
    case ComponentHealth::StaysOut:
      return "the component restarted, and a static hierarchy cannot take it back";
    case ComponentHealth::Leaving:
      return "the component is leaving its hierarchy";
    case ComponentHealth::NoOracle:
      return "the component's Oracle has not replied for a whole lease period";
    case ComponentHealth::AwaitsRemoved:
      return "the component waits for the last full member, which was removed from the hierarchy; "
             "see `parley oracle status` and docs/operating/hierarchy-faults.md";
    case ComponentHealth::Stalled:
      return "the rounds of the hierarchy have stalled";
    case ComponentHealth::Candidate:
      return "the component is a candidate in its hierarchy and has not caught up";
    case ComponentHealth::GroupIsCandidate:
      return "the component's group is a candidate in its hierarchy and has not caught up";
  }
  return {};
}

std::string protocol_stall_reason(const Machine& machine) {
  const auto* component = dynamic_cast<const AgentMachine*>(&machine);
  const auto stall = component == nullptr ? std::nullopt : component->stall();
  if (!stall) return {};
  switch (stall->cause) {
    case ProtocolStall::Cause::Truncated:
      return "its higher numbers do not spread, because a set has over " +
             std::to_string(set_ranges_max) +
             " ranges, all sets together have too many, or the values exceed " +
             std::to_string(round_values_bytes_max >> 10) + " KiB";
    case ProtocolStall::Cause::Malformed:
      return "its rounds are discarded, because a member sends values that are too large or "
             "cannot be decoded";
    case ProtocolStall::Cause::Regressed:
      return std::string{"its rounds are discarded, because a [mono] aggregate of protocol "} +
             component->protocols()[stall->protocol]->name() + " would regress";
  }
  return {};
}

std::uint32_t hierarchy_levels(const Machine& machine) {
  const auto* component = dynamic_cast<const AgentMachine*>(&machine);
  if (component == nullptr) return 0;
  const HierarchyPart& part = component->part();
  return !part.empty() && part.back()->is_root() ? static_cast<std::uint32_t>(part.size()) : 0;
}

}  // namespace parley
