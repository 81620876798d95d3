// SPDX-License-Identifier: Apache-2.0
#include "apps/service/capabilities.h"

#include <array>

#include "core/kernel/deployment.h"
#include "plugins/kit/backend/partitions.h"

namespace parley {
namespace {

constexpr auto all_capabilities = std::to_array<CapabilityName>({
    {Capability::Log, "log", "sequences of writes"},
    {Capability::WholeState, "whole_state", "commands on several keys or the whole state"},
    {Capability::Scripts, "scripts", "scripts", true},
    {Capability::Events, "events", "blocking commands and subscriptions", true},
    {Capability::Tracking, "tracking", "client tracking and keyspace notifications", true},
    {Capability::Sync, "sync", "RDB downloads", true},
    {Capability::LargeValues, "large_values", "requests above 1 MiB"},
    {Capability::RequestIds, "request_ids", "request ids"},
    {Capability::Export, "export", "exports and imports"},
    {Capability::Backup, "backup", "continuous backups"},
    {Capability::MembershipChange, "membership_change", "membership changes"},
    {Capability::Repair, "repair", "repairs of a lost or damaged disk"},
    {Capability::Recover, "recover", "recoveries from a lost quorum"},
    {Capability::MemoryMetrics, "memory_metrics", "metrics of the object's memory"},
    {Capability::LeaderReports, "leader_reports", "reports of the leader"},
    {Capability::LeadershipTransfer, "leadership_transfer", "leadership transfers"},
});

constexpr std::string_view reason_hidden_state = "it does not show its committed state to the node";
constexpr std::string_view reason_no_status = "it does not report the status of its replicas";

}  // namespace

std::span<const CapabilityName> capability_names() {
  return all_capabilities;
}

std::string_view Capabilities::reason_against(Capability capability) const {
  if (!declares(PARLEY_GUARANTEE_LOG)) return "it commits only one method";
  return declares(PARLEY_GUARANTEE_PARTITIONS) ? reason_with_partitions(capability)
                                               : reason_with_one_log(capability);
}

std::string_view Capabilities::reason_with_partitions(Capability capability) const {
  constexpr std::string_view registers = "it keeps one register for each key";
  switch (capability) {
    case Capability::Log:
    case Capability::LeaderReports:  // It has no leader that would need these two.
    case Capability::LeadershipTransfer:
      break;
    case Capability::Scripts:
    case Capability::Export:
      if (declares(guarantee_manages_partitions) && offers(&BackendInterfaces::manages_partitions))
        break;
      return registers;
    case Capability::WholeState:
    case Capability::Events:
    case Capability::Tracking:
    case Capability::Sync:
    case Capability::LargeValues:
    case Capability::RequestIds:
    case Capability::Backup:
    case Capability::Recover:
      return registers;
    case Capability::MembershipChange:
      if (declares(PARLEY_GUARANTEE_RECONFIGURES | PARLEY_GUARANTEE_NEEDS_CONFIGURATION)) break;
      return "its members are fixed";
    case Capability::Repair:
      if (declares(PARLEY_GUARANTEE_RECOVERS)) break;
      return "it cannot restore the votes that a member has forgotten";
    case Capability::MemoryMetrics:
      return offers(&BackendInterfaces::is_observable) ? "" : reason_hidden_state;
  }
  return {};
}

std::string_view Capabilities::reason_with_one_log(Capability capability) const {
  const bool is_byzantine = declares(PARLEY_GUARANTEE_BYZANTINE);
  constexpr std::string_view untrusted = "no single replica is trusted";
  switch (capability) {
    case Capability::Log:
    case Capability::WholeState:
    case Capability::LargeValues:
    case Capability::RequestIds:
    case Capability::Export:
    case Capability::MembershipChange:  // A handover does these two if the backend cannot.
    case Capability::Repair:
      break;
    case Capability::Scripts:
      return reason_against_scripts();
    case Capability::Sync:
      if (is_byzantine) return untrusted;
      [[fallthrough]];
    case Capability::Events:
    case Capability::Tracking:
    case Capability::Backup:
    case Capability::MemoryMetrics:
      return offers(&BackendInterfaces::shows_state) ? "" : reason_hidden_state;
    case Capability::Recover:
      if (is_byzantine) return untrusted;
      if (!offers(&BackendInterfaces::shows_state)) return reason_hidden_state;
      [[fallthrough]];
    case Capability::LeaderReports:
      return offers(&BackendInterfaces::reports_status) ? "" : reason_no_status;
    case Capability::LeadershipTransfer:
      if (offers(&BackendInterfaces::transfers_leadership)) break;
      return "it cannot be asked to pass on its leadership, so stopping the leader costs a "
             "failover";
  }
  return {};
}

std::string_view Capabilities::reason_against_scripts() const {
  if (declares(PARLEY_GUARANTEE_BYZANTINE))
    return "one replica would run the script, and no single replica is trusted";
  switch (probe_ == nullptr ? ScriptSupport::Prepared : probe_->scripts()) {
    case ScriptSupport::Prepared:
      break;
    case ScriptSupport::Unprepared:
      return "its leader does not run a script before it logs it";
    case ScriptSupport::NothingCommitted:
      return "it committed nothing in a simulation without faults, so none could be tried";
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
