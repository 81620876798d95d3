// SPDX-License-Identifier: Apache-2.0
//
// The commands of one connection that the node answers itself, such as PING, HELLO, INFO and
// CONFIG. Some of them first ask the store or the other nodes, in the stages of a Consultation.
// Pure.
#pragma once

#include "apps/kv/session/branch_commands.h"
#include "apps/kv/session/client_access.h"
#include "apps/kv/session/client_subscriptions.h"

namespace parley::resp {

class NodeCommands {
 public:
  /// The arguments outlive it.
  NodeCommands(CommandContext& context, ClientAccess& access, ClientTracking& tracking,
               const ClientSubscriptions& subscriptions, const BranchCommands& branch)
      : context_(context),
        access_(access),
        tracking_(tracking),
        subscriptions_(subscriptions),
        branch_(branch) {}

  /// Runs a command outside a transaction, and replies after its last stage.
  void run(Consultation asked);
  void on_answer(Consultation& asked, std::optional<ByteView> value);
  /// The reply to a command whose stages are over. It may be part of a transaction.
  CommandReply answer(const Consultation& asked);

 private:
  void conclude(Consultation asked);
  void hello(const Consultation& asked);
  CommandReply ping(const Words& words) const;

  CommandContext& context_;
  ClientAccess& access_;
  ClientTracking& tracking_;
  const ClientSubscriptions& subscriptions_;
  const BranchCommands& branch_;
};

}  // namespace parley::resp
