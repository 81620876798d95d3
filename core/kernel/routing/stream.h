// SPDX-License-Identifier: Apache-2.0
//
// A stream carries the Sends of one type that one instance emits under one dissemination rule.
//
// A Machine must tolerate any order, but a log backend takes a message that overtakes another for
// a loss, and sends its entries again. A stream therefore keeps the order for each peer. It delays
// no message by more than two heartbeats of the backend, so that no follower starts an election.
#pragma once

#include "core/api/replica_status.h"
#include "core/kernel/router.h"
#include "core/kernel/tables.h"

namespace parley::routing {

/// A shorter record, such as a heartbeat, costs less than the MACs and headers of a relay path.
inline constexpr std::size_t staged_size_min = 32;
inline constexpr Duration assumed_heartbeat = 50ms;

struct StreamSetting {
  RouterOutlet& outlet;
  const Tables& tables;
  const DisseminationRoute& rule;
  const Machine& machine;
  PrincipalId self;
  InstanceId instance;
  StatementType type;
  const ReplicaReporter* reporter;  ///< Null: the backend reports nothing.

  ReplicaStatus status() const {
    return reporter == nullptr ? ReplicaStatus{} : reporter->replica_status();
  }
  Duration heartbeat() const {
    const Duration stated = status().heartbeat;
    return stated > Duration{} ? stated : assumed_heartbeat;
  }
  bool covers(const PrincipalSet& peers) const {
    return &tables.dissemination(self, instance, peers, type) == &rule;
  }
  void send_directly(const PrincipalSet& peers, const SharedBytes& record) const {
    peers.for_each([&](PrincipalId to) {
      outlet.send_directly(instance, {to, type, record}, false);
    });
  }
};

/// The equal Sends of one step. A record below staged_size_min has a single recipient.
struct Broadcast {
  SharedBytes record;
  PrincipalSet to;
};

class Stream {
 public:
  virtual ~Stream() = default;
  virtual void send(Broadcast message, const PrincipalSet& members) = 0;
  virtual void on_heard(PrincipalId /*peer*/) {}
  virtual void on_acknowledged(PrincipalId /*peer*/, PublicationId /*id*/) {}
  virtual void on_timer(std::uint64_t timer) = 0;
  /// Sends all that waits.
  virtual void flush() = 0;
};

}  // namespace parley::routing
