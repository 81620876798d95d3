// SPDX-License-Identifier: Apache-2.0
//
// The blocking commands of one connection. Each attempt is a call of the object. After a nil reply
// the connection is parked, and makes no call until the node's Waiters wake it.
//
// As in Redis, a key that gets another type does not release a blocked client, unless that client
// reads a consumer group. A member sees the types in its replica before it tries again. A node
// without a replica reads them from the store after an attempt has failed. Pure.
#pragma once

#include "apps/kv/pop_ticket.h"
#include "apps/kv/session/client_access.h"
#include "apps/kv/wait_ticket.h"

namespace parley::resp {

class BlockingCalls {
 public:
  /// The arguments outlive it.
  BlockingCalls(CommandContext& context, ClientAccess& access, ClientTracking& tracking,
                PopTicket& pops)
      : context_(context), access_(access), tracking_(tracking), pops_(pops) {}

  void begin(BlockingCommand command);
  void on_answer(AwaitedCall::Resolving& asked, std::optional<ByteView> value);
  void on_answer(AwaitedCall::Attempting& asked, std::optional<ByteView> value);
  /// Whether `begin` or `on_answer` has just found that the client has left. The caller must then
  /// close the session.
  bool take_lost_client() { return std::exchange(has_lost_client_, false); }

  // As in Session.
  void wake(Waiters::Wake wake);
  void unblock(const std::string& error);
  /// Ends the wait without a reply.
  void leave();

 private:
  using Attempting = AwaitedCall::Attempting;

  void join_waiters(BlockingCommand command, bool has_begun);
  void attempt(Attempting attempting);
  void attempt_again(Attempting attempting);
  void ask_types(Attempting attempting, CommandReply error);
  void on_types(Attempting& asked, const CommandReply& types);
  void park(Attempting& asked, bool is_behind, bool has_wrong_type);
  void finish(const Attempting& asked, CommandReply answer, bool may_be_recorded);
  void abandon_pop();
  void ensure_ticket();
  void cancel_wait();
  void leave_waiters();
  const BlockingCommand& waiting_command() const {
    return context_.host.waiters.command_of(context_.client.id());
  }
  Bytes method_of(const Words& words) const {
    return encode_words(unstamped, words, context_.client.database());
  }

  CommandContext& context_;
  ClientAccess& access_;
  ClientTracking& tracking_;
  PopTicket& pops_;
  std::optional<WaitTicket> ticket_;  ///< Of the blocking command, if the object records waits.
  bool has_lost_client_ = false;
};

}  // namespace parley::resp
