// SPDX-License-Identifier: Apache-2.0
//
// Session: which transactions join a batch, and which of the port's commands leave it open.
#include <algorithm>
#include <utility>

#include "apps/kv/session.h"

namespace parley::resp {

bool PortFacts::runs_exec_in_batch(const DataCommands& known) {
  const CommandReply one_empty_result{CommandReply::Array(1, CommandReply{CommandReply::Array{}})};
  return known.has_batch() &&
         known.ask_empty({"PARLEY.BATCH", "2", "PARLEY.EXEC", "0"}) == one_empty_result;
}

bool Session::shares_batches() const {
  return !facts_.capabilities.declares(PARLEY_GUARANTEE_PARTITIONS);
}

bool Session::batches_transactions() const {
  return facts_.batches_transactions && shares_batches() &&
         host_.cluster_version() >= cluster_version_batched_transactions;
}

/// Whether the command may run before the queue of data commands has been answered.
bool Session::runs_ahead(const Judged& command) const {
  if (!shares_batches() || !data_.has_room() || command.version > 0 || command.reads_user ||
      is_paused(command))
    return false;
  // A client may rely on getting the invalidations of its writes before its next reply.
  if (tracking_.mode() != nullptr || subscribed()) return false;
  if (command.own == nullptr) return transaction_.is_open() || command.refusal;
  return command.own->id == OwnCommandId::Exec ? defers(transaction_)
                                               : is_self_contained(command.own->id);
}

/// Whether the transaction joins that queue, which passes the object's reply on as it is.
bool Session::defers(const Transaction& transaction) const {
  const bool counts_receivers = !host_.subscriptions.empty() && !host_.counts_across_nodes();
  return batches_transactions() && !counts_receivers && tracking_.mode() == nullptr &&
         transaction.watched().empty() && !transaction.items().empty() &&
         transaction.bytes() <= DataQueue::queue_bytes_max &&
         std::ranges::none_of(transaction.items(), &Transaction::Item::own);
}

/// Whether the transaction pops and changes nothing else. Only then does a return undo all of it.
bool Session::only_pops(const Transaction& transaction) const {
  bool has_pop = false;
  for (const Transaction::Item& item : transaction.items()) {
    const CommandInfo* const info = item.own ? nullptr : facts_.commands.find(words_of(item)[0]);
    if (info == nullptr || !(info->pops || info->reads)) return false;
    has_pop = has_pop || info->pops;
  }
  return has_pop;
}

ReplyEstimate Session::estimate_replies(const Transaction& transaction) const {
  constexpr CommandInfo scalar{.reply = ReplyClass::Scalar};
  ReplyEstimate replies;
  for (const Transaction::Item& item : transaction.items()) {
    const std::span<const std::string> words = words_of(item);
    const CommandInfo* info = item.own ? nullptr : facts_.commands.find(words.front());
    // These commands return a status or their argument.
    if (item.own && is_self_contained(find_own_command(words.front())->id) &&
        words.back().size() < scalar_reply_bytes / 2)
      info = &scalar;
    replies.add(ReplyEstimate::of(info, words));
  }
  return replies;
}

/// The call of WATCH or EXEC, which may share a batch with the calls of other clients.
Ask Session::transaction_ask(Bytes method, bool reads, bool scalar_replies) const {
  const bool is_batchable = batches_transactions() && method.size() <= DataQueue::queue_bytes_max;
  return {.port = port_call,
          .value = encode_call(call_of(facts_, std::move(method), reads)),
          .batchable = is_batchable ? 1U : 0U,
          .reads = reads,
          .scalar_replies = scalar_replies};
}

}  // namespace parley::resp
