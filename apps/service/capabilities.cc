// SPDX-License-Identifier: Apache-2.0
#include "apps/service/capabilities.h"

#include <array>

#include "core/kernel/tables.h"
#include "plugins/kit/backend/partitions.h"

namespace parley {
namespace {

constexpr auto all_capabilities = std::to_array<CapabilityName>({
    {Capability::Log, "log", "sequences of writes"},
    {Capability::WholeState, "whole_state", "commands on several keys or the whole state"},
    {Capability::Scripts, "scripts", "scripts"},
    {Capability::Events, "events", "blocking commands and subscriptions"},
    {Capability::LargeValues, "large_values", "requests above 1 MiB"},
    {Capability::RequestIds, "request_ids", "request ids"},
    {Capability::Export, "export", "exports and imports"},
    {Capability::MembershipChange, "membership_change", "membership changes"},
    {Capability::Repair, "repair", "repairs of a lost or damaged disk"},
});

}  // namespace

std::span<const CapabilityName> capability_names() {
  return all_capabilities;
}

Capabilities::Capabilities(const Tables& tables, const ObjectEntry& object)
    : Capabilities(backend_name_of(object), tables.backend_guarantees(object)) {}

std::string_view Capabilities::reason_against(Capability capability) const {
  if (!declares(PARLEY_GUARANTEE_LOG)) return "it commits only one method";
  const std::string_view registers =
      declares(PARLEY_GUARANTEE_PARTITIONS) ? "it keeps one register for each key" : "";
  switch (capability) {
    case Capability::Log:
      break;
    case Capability::Scripts:
      if (declares(PARLEY_GUARANTEE_BYZANTINE))
        return "one replica would run the script, and no single replica is trusted";
      [[fallthrough]];
    case Capability::Export:
      if (declares(guarantee_manages_partitions)) break;
      return registers;
    case Capability::WholeState:
    case Capability::Events:
    case Capability::LargeValues:
    case Capability::RequestIds:
      return registers;
    case Capability::MembershipChange:
      if (declares(PARLEY_GUARANTEE_RECONFIGURES | PARLEY_GUARANTEE_NEEDS_CONFIGURATION)) break;
      if (registers.empty()) break;  // The object is handed over to the new members.
      return "its members are fixed";
    case Capability::Repair:
      if (declares(PARLEY_GUARANTEE_RECOVERS) || registers.empty()) break;
      return "it cannot restore the votes that a member has forgotten";
  }
  return {};
}

std::string Capabilities::refusal(Capability capability) const {
  return std::string{all_capabilities.at(static_cast<std::size_t>(capability)).description} +
         " are not supported by backend " + backend_ + ": " +
         std::string{reason_against(capability)};
}

std::string backend_name_of(const ObjectEntry& object) {
  return object.backend.name.substr(object.backend.name.rfind('/') + 1);
}

}  // namespace parley
