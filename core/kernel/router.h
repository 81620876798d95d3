// SPDX-License-Identifier: Apache-2.0
//
// Applies dissemination stages to Sends, and keeps relay paths away from failed nodes. A router
// only chooses when and along which path a message leaves; the kernel seals and checks it. A node
// has one while some rule has a stage. The implementation is in core/kernel/routing.
#pragma once

#include "core/api/disseminator.h"
#include "core/api/machine.h"
#include "core/api/statement.h"

namespace parley {

class RecoveryGuard;

/// What a router can ask of its node. No function calls the router back.
class RouterOutlet {
 public:
  virtual ~RouterOutlet() = default;
  /// With `bundled`, the messages of this step for one peer share a frame.
  virtual void send_directly(InstanceId instance, const Send& send, bool bundled) = 0;
  /// Sends once along the path of that stage. Returns the id that the verifiers acknowledge.
  virtual PublicationId send_relayed(const Statement& statement, std::size_t stage) = 0;
  virtual std::uint64_t set_bundle_timer(InstanceId instance, Duration delay) = 0;
  virtual void submit(InstanceId instance, PortId port, SharedBytes value) = 0;
  virtual void note(const NoteDeclaration& note, std::initializer_list<std::uint64_t> values) = 0;
  virtual const RecoveryGuard* recovery_guard() const = 0;  ///< Null: the node has none.
};

class Router {
 public:
  virtual ~Router() = default;
  /// Returns whether the router takes the message, which it then keeps at least until `end_step`.
  virtual bool take(InstanceId instance, const Send& send) = 0;
  virtual void end_step(InstanceId instance, const Machine& machine, const Membership& members) = 0;
  /// The verifiers of a relayed publication that need a direct copy, because their path is broken.
  virtual PrincipalSet cut_off(InstanceId instance, const Disseminator& plugin,
                               const RelayedStatement& statement) = 0;
  /// A relaying stage of a publication timed out without the acknowledgements of `owed`.
  virtual void on_escalated(InstanceId instance, const PrincipalSet& owed) = 0;
  virtual void on_heard(InstanceId instance, PrincipalId peer) = 0;
  virtual void on_acknowledged(InstanceId instance, PrincipalId peer, PublicationId id) = 0;
  virtual void on_timer(std::uint64_t timer) = 0;
  /// Sends all that waits. The node calls it last, before its tables change.
  virtual void stop() = 0;
};

}  // namespace parley
