// SPDX-License-Identifier: Apache-2.0
//
// MULTI, WATCH and EXEC on one connection. WATCH reads the versions of keys, and EXEC is one method
// that checks them and runs the object's commands. The node answers its own commands of the
// transaction afterwards. A transaction without those and without watched keys joins the DataQueue,
// so that a pipeline of transactions shares one method. Pure.
#pragma once

#include "apps/kv/pop_ticket.h"
#include "apps/kv/session/node_commands.h"

namespace parley::resp {

class TransactionCommands {
 public:
  /// What an EXEC shares with the connection's other calls of the object.
  struct Calls {
    DataQueue& data;
    PopTicket& pops;
  };

  /// The arguments outlive it.
  TransactionCommands(CommandContext& context, ClientAccess& access, ClientTracking& tracking,
                      NodeCommands& node, Calls calls)
      : context_(context),
        access_(access),
        tracking_(tracking),
        node_(node),
        calls_(calls),
        queued_(context.facts.limits.request_max) {}

  const Transaction& queued() const { return queued_; }
  bool is_open() const { return queued_.is_open(); }
  /// The database of the next command, which follows the SELECT commands of an open transaction.
  std::uint32_t database() const {
    return is_open() ? queued_database_ : context_.client.database();
  }
  /// Whether an EXEC would now join the DataQueue.
  bool joins_data_queue() const { return joins_data_queue(queued_); }

  void multi();
  void discard();
  void watch(Words words);
  void unwatch() { queued_.unwatch(); }
  /// `name` is EXEC as the client wrote it.
  void exec(const std::string& name);
  /// Queues a command of the object. Precondition: the transaction is open.
  void queue(Words words) { add(access_.with_caller(std::move(words)), nullptr); }
  /// Queues or refuses a command of the port. Returns false if the command has to run now.
  bool intercepts(const OwnCommand& command, Words& words);

  // These are as in Transaction.
  void spoil() { queued_.spoil(); }
  void fail_watch() { queued_.fail_watch(); }
  void end() { queued_.end(); }

  void on_answer(AwaitedCall::Versions& asked, std::optional<ByteView> value);
  void on_answer(AwaitedCall::Executing& asked, std::optional<ByteView> value);
  void on_answer(AwaitedCall::Confirming& asked, std::optional<ByteView> value);

 private:
  void add(Words words, const OwnCommand* own);
  CommandReply watch_versions(Words& keys, const CommandReply& answer);
  void submit(Transaction transaction, std::string_view name);
  void confirm_executed(AwaitedCall::Confirming executed);
  void reply_executed(AwaitedCall::Confirming& executed);
  std::vector<DatabaseCommand> commands_of(const Transaction& transaction) const;
  bool shares_batches() const;
  bool joins_data_queue(const Transaction& transaction) const;
  bool only_pops(const Transaction& transaction) const;
  ReplyEstimate estimate_replies(const Transaction& transaction) const;
  Ask ask_for(Bytes method, bool reads, bool scalar_replies) const;

  CommandContext& context_;
  ClientAccess& access_;
  ClientTracking& tracking_;
  NodeCommands& node_;
  Calls calls_;
  Transaction queued_;
  std::uint32_t queued_database_ = 0;
};

}  // namespace parley::resp
