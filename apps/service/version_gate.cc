// SPDX-License-Identifier: Apache-2.0
#include "apps/service/version_gate.h"

#include "apps/service/replica_supervisor.h"
#include "core/objects/engine.h"

namespace parley {
namespace {

/// Commands wait this long for the other members, once. Later ones are refused at once.
constexpr Duration other_members_wait = 3s;
/// A command that is about to time out is told the reason instead.
constexpr Duration verdict_margin = 50ms;

}  // namespace

std::uint32_t VersionGate::current() {
  if (supervisor_ == nullptr) return cluster_version_baseline;
  if (version_ < cluster_version_supported) version_ = supervisor_->engine().cluster_version();
  return version_;
}

bool VersionGate::is_known_below(std::uint32_t version) {
  return current() < version && (supervisor_ == nullptr || supervisor_->engine().has_announced());
}

std::optional<CallResult> VersionGate::verdict(std::uint32_t needed, Duration now, Duration left) {
  if (current() >= needed) return CallResult{};
  if (supervisor_ == nullptr) {
    return CallResult{CallResultKind::NotSupported,
                      to_bytes(capabilities_.refusal(Capability::Log))};
  }
  if (!is_known_below(needed)) return std::nullopt;
  if (!low_since_) low_since_ = now;
  if (now - *low_since_ < other_members_wait && left > verdict_margin) return std::nullopt;
  return CallResult{CallResultKind::NotSupported,
                    to_bytes("the cluster is at version " + std::to_string(current()) +
                             " until every member has run with this release and this deployment")};
}

}  // namespace parley
