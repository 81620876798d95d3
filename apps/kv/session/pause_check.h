// SPDX-License-Identifier: Apache-2.0
//
// Decides whether CLIENT PAUSE holds a command of one connection. A command that reaches the store
// also waits until the node has a lease, which shows that no pause had begun when the command
// arrived (pause_keeper.h). Pure.
#pragma once

#include "apps/kv/session/branch_commands.h"
#include "apps/kv/session/client_access.h"

namespace parley::resp {

class PauseCheck {
 public:
  /// The arguments outlive it.
  PauseCheck(CommandContext& context, const ClientAccess& access, const Transaction& transaction,
             const BranchCommands& branch)
      : context_(context), access_(access), transaction_(transaction), branch_(branch) {}

  /// When the client's latest bytes arrived. The lease must cover that time.
  Duration received_at() const { return received_at_; }
  void note_arrival() { received_at_ = context_.host.steady_time(); }

  /// Whether the node knows that there is no pause, so that no command has to be examined.
  bool admits_all() const {
    return !context_.host.pause.ends_at() && context_.host.pause.is_known_at(received_at_);
  }
  /// Whether the command waits for the end of a pause, or until the node knows if there is one.
  bool holds(const ParsedCommand& command) const;
  /// Begins that wait.
  Ask ask(const ParsedCommand& command);
  /// Returns false if the command has to be refused. Otherwise it has to be checked again.
  bool on_answer(AwaitedCall::Paused asked, std::optional<ByteView> value, ParsedCommand& command);

 private:
  bool is_covered(const ParsedCommand& command) const;
  bool reaches_store(const ParsedCommand& command) const;
  std::vector<Words> questions_about(const ParsedCommand& command) const;

  CommandContext& context_;
  const ClientAccess& access_;
  const Transaction& transaction_;
  const BranchCommands& branch_;
  Duration received_at_{};
};

}  // namespace parley::resp
