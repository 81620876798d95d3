// SPDX-License-Identifier: Apache-2.0
//
// What a backend with a leader reports about itself for readiness checks, logs and metrics.
// Optional: the backend's Machine also derives from ReplicaReporter. The host reads the status
// between steps. No protocol decision depends on it, and reading it changes nothing.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/duration.h"
#include "core/base/ids.h"
#include "core/base/principal_set.h"

namespace parley {

struct ReplicaStatus {
  /// Whether this node acts as the leader.
  bool leads = false;
  /// The node to which this node sends calls while it does not lead.
  std::optional<PrincipalId> follows{};
  /// The ballot or epoch in which it leads. A later leader has a greater one.
  std::uint64_t term = 0;
  /// Log entries that this node has applied. Comparable between nodes.
  std::uint64_t committed = 0;
  /// The index of its last log entry.
  std::uint64_t last = 0;
  /// How often a leader begins a heartbeat round. 0: there are no heartbeats, and a leader is
  /// elected only when a call needs one.
  Duration heartbeat{};
  /// On a leader: the latest round that it has begun in this term.
  std::uint64_t round = 0;
  /// On a leader: the latest round that enough members to commit have acknowledged.
  std::uint64_t round_confirmed = 0;
  // A Byzantine backend has no heartbeats. On its clients, `round` is the latest call and
  // `round_confirmed` the latest that enough replicas answered. On its replicas, both count the
  // slots that this node has executed since it started.

  /// Under a configuration master: the wanted members (roster.h). Empty if they are not known.
  PrincipalSet wanted{};
};

class ReplicaReporter {
 public:
  /// Precondition: the machine has taken its Start input.
  virtual ReplicaStatus replica_status() const = 0;

 protected:
  ~ReplicaReporter() = default;
};

}  // namespace parley
