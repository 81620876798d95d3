// SPDX-License-Identifier: Apache-2.0
//
// Decides whether a command that needs a cluster version runs, waits or is refused. The members of
// a new cluster agree on their version a moment after they have a quorum. A cluster in which a
// member has not yet run this release stays at its version for as long as that lasts.
#pragma once

#include <optional>

#include "apps/service/capabilities.h"
#include "apps/service/cluster_versions.h"
#include "core/api/call.h"

namespace parley {

class ReplicaSupervisor;

class VersionGate {
 public:
  /// `supervisor` is null if the backend keeps no log.
  VersionGate(const ReplicaSupervisor* supervisor, Capabilities capabilities)
      : supervisor_(supervisor), capabilities_(std::move(capabilities)) {}

  std::uint32_t current();
  /// Whether the version is lower. It is false until the log has answered this node, because its
  /// replica may only be behind.
  bool is_known_below(std::uint32_t version);
  /// Ok, or NotSupported with the reason; nullopt: the command waits. It has the time `left`.
  std::optional<CallResult> verdict(std::uint32_t needed, Duration now, Duration left);

 private:
  const ReplicaSupervisor* supervisor_;
  Capabilities capabilities_;
  std::uint32_t version_ = 0;  ///< It never goes down.
  /// When a command first found the version too low, although the log had answered this node.
  std::optional<Duration> low_since_;
};

}  // namespace parley
