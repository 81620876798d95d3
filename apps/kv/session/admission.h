// SPDX-License-Identifier: Apache-2.0
//
// Holds the next command of one connection until it may run. Besides the replies to earlier
// commands, it may have to wait for the end of a pause, for a cluster version, and for the present
// rules of its user, in that order. If a wait fails, the command gets a refusal and runs as an
// error. Pure.
#pragma once

#include "apps/kv/session/pause_check.h"
#include "apps/kv/session/transaction_commands.h"

namespace parley::resp {

class Admission {
 public:
  /// The arguments outlive it.
  Admission(CommandContext& context, ClientAccess& access, TransactionCommands& transactions,
            const BranchCommands& branch)
      : context_(context),
        access_(access),
        transactions_(transactions),
        branch_(branch),
        pause_(context, access, transactions.queued(), branch) {}

  /// Notes in the command whether it has to wait for a cluster version or for its user's rules.
  void examine(ParsedCommand& command, WordViews words) const {
    check_version(command, words);
    command.reads_user = !access_.login().is_default() && must_read_user(command, words);
  }
  const PauseCheck& pause() const { return pause_; }
  void note_arrival() { pause_.note_arrival(); }

  /// Null if no command is held.
  const ParsedCommand* held() const { return held_ ? &*held_ : nullptr; }
  void hold(ParsedCommand&& command) { held_ = std::move(command); }
  std::size_t held_bytes() const;
  // The precondition of the following functions is that a command is held.
  ParsedCommand release();
  /// Begins the next wait of the command. nullopt: it may run.
  std::optional<Ask> ask();
  void on_answer(AwaitedCall::Paused asked, std::optional<ByteView> value);
  void on_answer(AwaitedCall::AwaitingVersion asked, std::optional<ByteView> value);
  /// Takes the answer to ReadingUser. Returns false if the user has been deleted.
  [[nodiscard]] bool on_user(std::optional<ByteView> value);

 private:
  void check_version(ParsedCommand& command, WordViews words) const;
  bool must_read_user(const ParsedCommand& command, WordViews words) const;
  std::optional<Login::Denial> denial_of(const ParsedCommand& command, WordViews words) const;
  void refuse_after_failure(std::optional<ByteView> value);
  void refuse(ErrorKind kind, CommandReply refusal);

  CommandContext& context_;
  ClientAccess& access_;
  TransactionCommands& transactions_;
  const BranchCommands& branch_;
  PauseCheck pause_;
  std::optional<ParsedCommand> held_;
};

}  // namespace parley::resp
