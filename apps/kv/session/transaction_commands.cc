// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/session/transaction_commands.h"

#include <algorithm>
#include <utility>

#include "apps/kv/client_control.h"

namespace parley::resp {
namespace {

/// A version as EXEC's method takes it.
std::optional<std::string> version_text(const CommandReply& reply) {
  if (const auto* number = std::get_if<std::int64_t>(&reply.value)) return std::to_string(*number);
  if (const auto* text = std::get_if<std::string>(&reply.value)) return *text;
  return std::nullopt;
}

}  // namespace

bool PortFacts::runs_exec_in_batch(const DataCommands& known) {
  const CommandReply one_empty_result{CommandReply::Array(1, CommandReply{CommandReply::Array{}})};
  return known.has_batch() &&
         known.ask_empty({"PARLEY.BATCH", "2", "PARLEY.EXEC", "0"}) == one_empty_result;
}

void TransactionCommands::multi() {
  if (is_open())
    return context_.replies.refuse(ErrorKind::Command, "ERR MULTI calls can not be nested");
  queued_.begin();
  queued_database_ = context_.client.database();
  context_.replies.add(ok_reply());
}

void TransactionCommands::discard() {
  if (!is_open()) return context_.replies.refuse(ErrorKind::Command, "ERR DISCARD without MULTI");
  tracking_.begin_command();
  queued_.end();
  context_.replies.add(ok_reply());
}

bool TransactionCommands::intercepts(const OwnCommand& command, Words& words) {
  if (!is_open()) return false;
  ReplyQueue& replies = context_.replies;
  using Id = OwnCommandId;
  const bool sets_replies = command.id == Id::Client && equal_words(words[1], "REPLY");
  if (context_.facts.like_valkey &&
      (command.id == Id::Multi || !command.in_transaction || sets_replies)) {
    queued_.spoil();
    replies.refuse(ErrorKind::Command, "ERR Command '" + std::string{command.name} +
                                           (sets_replies ? "|reply" : "") +
                                           "' not allowed inside a transaction");
    return true;
  }
  if (command.id == Id::Exec || command.id == Id::Discard || command.id == Id::Multi ||
      command.id == Id::Quit || command.id == Id::Reset)
    return false;
  // The transaction's reads would be submitted before their keys are tracked.
  const bool tracks = command.id == Id::Client && equal_words(words[1], "TRACKING");
  if (command.in_transaction && !tracks) {
    if (command.id == Id::Select)
      queued_database_ = database_named(context_.facts, words[1]).value_or(queued_database_);
    add(std::move(words), &command);
  } else if (command.id == Id::Watch) {
    replies.refuse(ErrorKind::Command, "ERR WATCH inside MULTI is not allowed");
  } else {
    queued_.spoil();
    replies.refuse(ErrorKind::Command, "ERR Command not allowed inside a transaction");
  }
  return true;
}

void TransactionCommands::add(Words words, const OwnCommand* own) {
  const PortFacts& facts = context_.facts;
  ReplyQueue& replies = context_.replies;
  Words query =
      own == nullptr ? Words{} : Consultation{own, words}.transaction_query(facts, context_.host);
  access_.audit().add_sender(query);
  if (queued_.queue(std::move(words), own != nullptr, std::move(query), queued_database_))
    return replies.add({CommandReply::Status{"QUEUED"}});
  queued_.spoil();
  replies.refuse(ErrorKind::Command, "ERR the transaction is too long: at most " +
                                         std::to_string(Transaction::words_max) + " words and " +
                                         std::to_string(facts.limits.request_max) +
                                         " bytes are accepted");
}

void TransactionCommands::watch(Words words) {
  words.front() = context_.facts.commands.has_watch() ? "PARLEY.WATCH" : "PARLEY.VERSION";
  Bytes method = encode_words(unstamped, words, context_.client.database());
  words.erase(words.begin());
  context_.awaited.begin(AwaitedCall::Versions{std::move(words)},
                         ask_for(std::move(method), true, true));
}

void TransactionCommands::on_answer(AwaitedCall::Versions& asked, std::optional<ByteView> value) {
  const CommandReply answer = watch_versions(asked.keys, context_.reply_in(value, true));
  if (answer != ok_reply() && context_.facts.mutation != ServiceMutation::ForgetsFailedWatch)
    queued_.fail_watch();
  context_.replies.add(answer);
}

/// Returns the reply to WATCH.
CommandReply TransactionCommands::watch_versions(Words& keys, const CommandReply& answer) {
  if (std::holds_alternative<CommandReply::Failure>(answer.value)) return answer;
  const auto* versions = std::get_if<CommandReply::Array>(&answer.value);
  const bool has_all = versions != nullptr && versions->size() == keys.size();
  for (std::size_t i = 0; i < keys.size(); ++i) {
    std::optional<std::string> version = has_all ? version_text((*versions)[i]) : std::nullopt;
    if (!version) {
      context_.host.count_error(ErrorKind::Object);
      return failure("ERR the object does not tell versions of keys");
    }
    if (queued_.watch(std::move(keys[i]), *std::move(version), context_.client.database()))
      continue;
    context_.host.count_error(ErrorKind::Command);
    return failure("ERR too many keys are watched: they and the transaction may have " +
                   std::to_string(context_.facts.limits.request_max) + " bytes in " +
                   std::to_string(Transaction::words_max) + " words");
  }
  return ok_reply();
}

void TransactionCommands::exec(const std::string& name) {
  if (!is_open()) return context_.replies.refuse(ErrorKind::Command, "ERR EXEC without MULTI");
  Transaction transaction = queued_.end();
  bool is_tracked = tracking_.begin_command();
  for (const Transaction::Item& item : transaction.items()) {
    if (transaction.spoiled()) break;
    // A queued CLIENT CACHING takes effect only with the reply. Tracking too much is harmless.
    is_tracked = is_tracked || (item.own && equal_words(item.words.front(), "CLIENT"));
    if (is_tracked && !item.own) tracking_.remember(access_.words_of(item));
    context_.recorder.show_to_monitors(access_.words_of(item));
  }
  context_.recorder.show_to_monitors({&name, 1});
  if (transaction.spoiled()) {
    return context_.replies.refuse(ErrorKind::Command,
                                   "EXECABORT Transaction discarded because of previous errors.");
  }
  submit(std::move(transaction), name);
}

void TransactionCommands::submit(Transaction transaction, std::string_view name) {
  std::vector<KeyVersion> watched;
  for (const Transaction::Watched& each : transaction.watched()) {
    watched.push_back({each.key, each.version, each.database});
  }
  const std::vector<DatabaseCommand> commands = commands_of(transaction);
  if (watched.empty() && commands.empty()) return confirm_executed({std::move(transaction)});
  Bytes method = encode_exec(unstamped, watched, commands);
  const ReplyEstimate replies = estimate_replies(transaction);
  const bool is_silent = !context_.replies.are_wanted();
  const bool pops = !is_silent && only_pops(transaction);
  if (joins_data_queue(transaction)) {
    context_.recorder.cancel();  // The queue times it.
    return calls_.data.push_transaction(method, name, replies, is_silent, pops);
  }
  const bool reads = context_.facts.object.reads_only(method);
  if (pops) method = calls_.pops.begin_with(std::move(method));
  context_.awaited.begin(
      AwaitedCall::Executing{std::move(transaction), std::max(replies.bytes(), scalar_reply_bytes)},
      ask_for(std::move(method), reads, replies.is_scalar()));
}

void TransactionCommands::on_answer(AwaitedCall::Executing& asked, std::optional<ByteView> value) {
  ReplyQueue& replies = context_.replies;
  CommandReply answer = context_.reply_in(value, false);
  if (calls_.pops.end(value, std::holds_alternative<CommandReply::Array>(answer.value)))
    answer = failure(PopTicket::withheld_error);
  if (auto* results = std::get_if<CommandReply::Array>(&answer.value)) {
    return confirm_executed({std::move(asked.transaction), std::move(*results)});
  }
  // A watched key had changed.
  if (std::holds_alternative<CommandReply::Nil>(answer.value)) {
    if (replies.are_wanted()) append_null_array(replies.output(), replies.protocol());
    return;
  }
  replies.add(answer);
}

void TransactionCommands::confirm_executed(AwaitedCall::Confirming executed) {
  for (; executed.item < executed.transaction.items().size(); ++executed.item) {
    const Transaction::Item& item = executed.transaction.items()[executed.item];
    if (!item.own || !item.query.empty()) ++executed.passed_replies;
    if (!item.own || !controls_clients(item.words)) continue;
    Consultation control{find_own_command(item.words.front()), item.words};
    if (!item.query.empty() && executed.passed_replies <= executed.replies.size())
      control.take_stored(executed.replies[executed.passed_replies - 1]);
    if (std::optional<Ask> ask = control.ask_peers(context_.facts, context_.host))
      return context_.awaited.begin(std::move(executed), *std::move(ask));
  }
  reply_executed(executed);
}

void TransactionCommands::on_answer(AwaitedCall::Confirming& asked, std::optional<ByteView> value) {
  asked.answers[&asked.transaction.items()[asked.item++]] = reply_if_applied(value).value_or(
      CommandReply{CommandReply::Array(1, unconfirmed_by("the other nodes"))});
  confirm_executed(std::move(asked));
}

/// The port's own commands of the transaction find their places among the object's. The object
/// bounds its replies. Those of the port may take output_max together, and the last one's size.
void TransactionCommands::reply_executed(AwaitedCall::Confirming& executed) {
  SessionHost& host = context_.host;
  ReplyQueue& replies = context_.replies;
  const Protocol protocol = replies.protocol();
  const Transaction& transaction = executed.transaction;
  const CommandReply::Array& results = executed.replies;
  const CommandReply no_room = failure("ERR the replies of this transaction are too long");
  const CommandReply missing = failure("ERR the object's answer is malformed");
  auto next = results.begin();
  std::string all;
  std::size_t own_bytes = 0;
  for (const Transaction::Item& item : transaction.items()) {
    if (!item.own) {
      const CommandReply& answer = next == results.end() ? missing : *next++;
      if (item.words.size() == 3 && equal_words(item.words[0], "PUBLISH") &&
          answer == number_reply(0) && !host.counts_across_nodes()) {
        append_reply(all, number_reply(host.subscriptions.receivers_of(item.words[1])), protocol);
      } else {
        append_reply(all, answer, protocol, context_.facts.like_valkey);
      }
      continue;
    }
    const std::size_t before = all.size();
    const bool has_room = own_bytes < ReplyQueue::output_max;
    Consultation asked{find_own_command(item.words.front()), item.words};
    if (auto answers = executed.answers.extract(&item)) asked.peers = std::move(answers.mapped());
    if (!item.query.empty()) asked.take_stored(next == results.end() ? missing : *next++);
    append_reply(all, has_room ? node_.answer(asked) : no_room, protocol);
    if (has_room) own_bytes += all.size() - before;
  }
  tracking_.begin_command();
  if (!replies.are_wanted()) return;
  append_array_header(replies.output(), transaction.items().size());
  replies.output() += all;
  context_.recorder.note_reply(std::ssize(all));
}

/// The object's commands of a transaction, each in the database that is selected at its place.
std::vector<DatabaseCommand> TransactionCommands::commands_of(
    const Transaction& transaction) const {
  std::vector<DatabaseCommand> commands;
  std::uint32_t selected = context_.client.database();
  for (const Transaction::Item& item : transaction.items()) {
    if (!item.own) {
      commands.push_back({&item.words, selected});
    } else if (!item.query.empty()) {
      commands.push_back({&item.query});
    } else if (equal_words(item.words.front(), "SELECT")) {
      selected = database_named(context_.facts, item.words[1]).value_or(selected);
    }
  }
  return commands;
}

/// Whether the object takes WATCH and EXEC inside a batch.
bool TransactionCommands::shares_batches() const {
  return context_.facts.batches_transactions && context_.facts.shares_batches() &&
         context_.host.cluster_version() >= cluster_version_batched_transactions;
}

/// That queue passes the object's reply on as it is, so the port must have nothing to add.
bool TransactionCommands::joins_data_queue(const Transaction& transaction) const {
  SessionHost& host = context_.host;
  const bool counts_receivers = !host.subscriptions.empty() && !host.counts_across_nodes();
  return shares_batches() && !counts_receivers && tracking_.mode() == nullptr &&
         transaction.watched().empty() && !transaction.items().empty() &&
         transaction.bytes() <= DataQueue::queue_bytes_max &&
         std::ranges::none_of(transaction.items(), &Transaction::Item::own);
}

/// Whether the transaction pops and changes nothing else. Only then does a return undo all of it.
bool TransactionCommands::only_pops(const Transaction& transaction) const {
  bool has_pop = false;
  for (const Transaction::Item& item : transaction.items()) {
    const CommandInfo* const info =
        item.own ? nullptr : context_.facts.commands.find(access_.words_of(item)[0]);
    if (info == nullptr || !(info->pops || info->reads)) return false;
    has_pop = has_pop || info->pops;
  }
  return has_pop;
}

ReplyEstimate TransactionCommands::estimate_replies(const Transaction& transaction) const {
  constexpr CommandInfo scalar{.reply = ReplyClass::Scalar};
  ReplyEstimate replies;
  for (const Transaction::Item& item : transaction.items()) {
    const std::span<const std::string> words = access_.words_of(item);
    const CommandInfo* info = item.own ? nullptr : context_.facts.commands.find(words.front());
    // These commands return a status or their argument.
    if (item.own && is_self_contained(find_own_command(words.front())->id) &&
        words.back().size() < scalar_reply_bytes / 2)
      info = &scalar;
    replies.add(ReplyEstimate::of(info, words));
  }
  return replies;
}

/// The call of WATCH or EXEC, which may share a batch with the calls of other clients.
Ask TransactionCommands::ask_for(Bytes method, bool reads, bool scalar_replies) const {
  const bool is_batchable = shares_batches() && method.size() <= DataQueue::queue_bytes_max;
  Ask ask = context_.call_store(std::move(method), reads);
  ask.batchable = is_batchable ? 1U : 0U;
  ask.reads = reads;
  ask.scalar_replies = scalar_replies;
  return ask;
}

}  // namespace parley::resp
