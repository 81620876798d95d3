// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/session/blocking_calls.h"

#include <utility>

#include "apps/kv/command_words.h"

namespace parley::resp {
namespace {

constexpr const char* cannot_block =
    "ERR this node cannot wait for elements, because it has no replica that it can read: use a "
    "member of multi_paxos, chain, primary_backup or vertical_paxos";
constexpr const char* not_a_member = "CLUSTERDOWN this node is not a member, not applied";

CommandReply timed_out() {
  return {{}, CommandReply::Shape::NullArray};
}

/// Precondition: the words are those of a blocking command, perhaps for some of its keys.
BlockingCommand attempted_command(const Words& words) {
  const std::vector<std::string_view> views{words.begin(), words.end()};
  return {blocking_form(views).value(), words};
}

}  // namespace

void BlockingCalls::begin(BlockingCommand command) {
  if (context_.replies.is_pipeline_stopped()) {
    return context_.replies.refuse(
        ErrorKind::NotApplied,
        std::string{"CLUSTERDOWN "} + PipelineGuard::reason + ", not applied");
  }
  // The client may have left while the command waited behind earlier ones.
  const std::uint64_t id = context_.client.id();
  if (command.consumes() && context_.host.idle_time(id) > WaitTicket::fresh_time_min &&
      context_.host.peer_has_closed(id)) {
    return abandon_pop();
  }
  if (!command.needs_last_ids()) return join_waiters(std::move(command), false);
  Words words{"PARLEY.LASTID"};
  words.insert(words.end(), command.keys().begin(), command.keys().end());
  // Through the log, so that `$` does not include an entry that this node received later.
  context_.awaited.begin(AwaitedCall::Resolving{std::move(command)},
                         context_.call_store(encode_tick(method_of(words)), false));
}

void BlockingCalls::on_answer(AwaitedCall::Resolving& asked, std::optional<ByteView> value) {
  const CommandReply answer = context_.reply_in(value, true);
  const auto* const items = std::get_if<CommandReply::Array>(&answer.value);
  if (items == nullptr) return context_.replies.add(answer);
  Words ids;
  for (const CommandReply& item : *items) {
    if (const auto* id = std::get_if<std::string>(&item.value)) ids.push_back(*id);
  }
  if (ids.size() != asked.command.keys().size())
    return context_.replies.refuse(ErrorKind::Object, "ERR the object's answer is malformed");
  asked.command.set_last_ids(ids);
  join_waiters(std::move(asked.command), true);
}

/// `has_begun`: the object has accepted the types of the keys, when it resolved `$`.
void BlockingCalls::join_waiters(BlockingCommand command, bool has_begun) {
  SessionHost& host = context_.host;
  host.watch_replica();
  if (context_.replies.is_closing()) return;
  const std::uint64_t id = context_.client.id();
  Words words = command.words;
  const bool outlasts_type = has_begun && command.keys().size() == 1;
  const Duration now = host.steady_time();
  if (host.records_waits()) ticket_.emplace(context_.facts, id, command);
  switch (host.waiters.join(id, std::move(command), now, ticket_.has_value())) {
    case Waiters::Joined::Attempts:
      return attempt({.words = std::move(words), .outlasts_type = outlasts_type});
    case Waiters::Joined::Parked:
      context_.awaited.begin(AwaitedCall::Parked{});
      return host.review_waiters();
    case Waiters::Joined::Refused:
      ticket_.reset();
      return context_.replies.refuse(ErrorKind::Command,
                                     "ERR the blocked clients of this node wait for too many keys");
  }
}

void BlockingCalls::attempt(Attempting attempting) {
  Bytes method = method_of(access_.with_caller(attempting.words));
  bool reads = context_.facts.object.reads_only(method);
  // A command that only reads is logged once it has to wait, and not at its first attempt.
  const bool has_read = std::exchange(attempting.reads, reads);
  if (ticket_ && (!reads || has_read || ticket_->is_used())) {
    method = method_of(access_.with_caller(ticket_->wrap(attempting.words, context_.host)));
    reads = false;
  }
  const CommandInfo* const info = context_.facts.commands.find(attempting.words.front());
  if (info != nullptr && info->pops && context_.replies.are_wanted())
    method = pops_.begin_with(std::move(method));
  if (attempting.reads) tracking_.remember(attempting.words);
  Ask ask = context_.call_store(std::move(method), reads);
  // Clients that are woken together then share one log entry, in their order.
  ask.batchable = 1;
  ask.reads = reads;
  context_.awaited.begin(std::move(attempting), std::move(ask));
}

/// A client that has closed only its sending side can still read why.
void BlockingCalls::abandon_pop() {
  context_.replies.refuse(
      ErrorKind::Command,
      "ERR the connection was closed during a blocking command, so nothing was taken");
  has_lost_client_ = true;
}

/// The client may have left during the last attempt, and the next one could take a later element.
void BlockingCalls::attempt_again(Attempting attempting) {
  if (!attempting.reads && context_.host.peer_has_closed(context_.client.id()))
    return abandon_pop();
  if (ticket_ && ticket_->is_exhausted())
    return unblock("CLUSTERDOWN this node's pops reach the leader too late, not applied");
  attempt(std::move(attempting));
}

void BlockingCalls::on_answer(Attempting& asked, std::optional<ByteView> value) {
  CommandReply answer = context_.reply_in(value, asked.reads || asked.error.has_value());
  if (asked.error) return on_types(asked, answer);
  if (pops_.end(value, std::holds_alternative<CommandReply::Array>(answer.value)))
    answer = failure(PopTicket::withheld_error);
  if (ticket_ && ticket_->take_ready(answer)) return attempt_again(std::move(asked));
  const bool has_wrong_type = error_in(answer).starts_with("WRONGTYPE");
  if (asked.checks_types && (has_wrong_type || error_in(answer).starts_with("NOGROUP")))
    return ask_types(std::move(asked), std::move(answer));
  const bool is_behind = ticket_ && WaitTicket::is_behind(answer);
  if (is_behind || std::holds_alternative<CommandReply::Nil>(answer.value) ||
      (has_wrong_type && asked.outlasts_type))
    return park(asked, is_behind, has_wrong_type);
  // The object keeps the waits of a client that it has denied, or that has found the wrong type.
  const bool may_be_recorded = error_in(answer).starts_with("NOPERM") ||
                               (has_wrong_type && asked.is_retry) ||
                               !value_if(CallResultKind::Ok, value);
  finish(asked, std::move(answer), may_be_recorded);
}

void BlockingCalls::ask_types(Attempting attempting, CommandReply error) {
  const BlockingCommand tried = attempted_command(attempting.words);
  std::vector<Words> questions;
  for (const std::string& key : tried.keys()) questions.push_back({"TYPE", key});
  std::vector<DatabaseCommand> commands;
  commands.reserve(questions.size());
  for (const Words& question : questions)
    commands.push_back({&question, context_.client.database()});
  attempting.error = std::move(error);
  context_.awaited.begin(std::move(attempting),
                         context_.call_store(encode_exec(unstamped, {}, commands), true));
}

/// Decides as Waiters::take_ready does with a replica.
void BlockingCalls::on_types(Attempting& asked, const CommandReply& types) {
  CommandReply error = std::exchange(asked.error, std::nullopt).value();
  const BlockingCommand tried = attempted_command(asked.words);
  if (items_in(types).size() != tried.keys().size())
    return finish(asked, error_in(types).empty() ? std::move(error) : CommandReply{types}, true);
  const std::vector<std::size_t> kept = tried.keys_of_its_type(items_in(types));
  if (tried.form.kind == BlockingForm::Kind::ConsumerGroup) {
    asked.lost_key = kept.size() < tried.keys().size();
    return finish(asked, std::move(error), true);
  }
  if (kept.empty()) return park(asked, false, false);
  asked.words = tried.words_for(kept);
  // If a move fails again, the wrong type is that of its destination, and the client must know.
  asked.checks_types = !tried.moves();
  asked.outlasts_type = false;
  attempt_again(std::move(asked));
}

/// The attempt has found nothing for the client.
void BlockingCalls::park(Attempting& asked, bool is_behind, bool has_wrong_type) {
  const Capabilities& backend = context_.facts.capabilities;
  SessionHost& host = context_.host;
  const std::uint64_t id = context_.client.id();
  if (!backend.has(Capability::Events))
    return unblock("ERR " + backend.refusal(Capability::Events));
  if (!host.follows_events()) {
    // A configuration master removes a slow node for a while, so the client should try another.
    return unblock(host.is_outside_members() ? not_a_member : cannot_block);
  }
  ensure_ticket();
  if (ticket_ && !ticket_->is_used()) return attempt_again(std::move(asked));
  // Only a replica shows whether the earlier clients will leave an element.
  const bool polls = is_behind && (asked.is_retry || host.replica() == nullptr);
  if (is_behind && !polls) host.waiters.forget_attempt(id);
  if (is_behind) {
    host.waiters.note_behind(id, host.steady_time() + WaitTicket::behind_lease);
  } else {
    // A key of another type ends the attempt, so only the first key is known to have no element.
    host.waiters.note_empty(id, has_wrong_type ? 1 : waiting_command().keys().size());
  }
  const Duration renewal =
      host.steady_time() + (polls ? WaitTicket::behind_interval : WaitTicket::renewal_interval);
  host.waiters.park(id, ticket_ ? std::optional{renewal} : std::nullopt);
  context_.awaited.begin(AwaitedCall::Parked{});
  host.review_waiters();
}

void BlockingCalls::finish(const Attempting& asked, CommandReply answer, bool may_be_recorded) {
  auto* const failed = std::get_if<CommandReply::Failure>(&answer.value);
  if (failed != nullptr && asked.is_retry && !context_.facts.like_valkey) {
    const bool lacks_group = failed->text.starts_with("NOGROUP");
    if (asked.lost_key && (lacks_group || failed->text.starts_with("WRONGTYPE"))) {
      failed->text = "UNBLOCKED the stream key no longer exists";
    } else if (lacks_group) {
      failed->text = "NOGROUP the consumer group this client was blocked on no longer exists";
    }
  }
  // An attempt for some of the keys leaves the waits for the others.
  if (ticket_ && (may_be_recorded || asked.words.size() < waiting_command().words.size()))
    cancel_wait();
  leave_waiters();
  context_.replies.add(answer);
}

/// The cluster version may have risen since the command began.
void BlockingCalls::ensure_ticket() {
  if (ticket_ || !context_.host.records_waits()) return;
  ticket_.emplace(context_.facts, context_.client.id(), waiting_command());
}

/// Otherwise the object would defer commands for a client that takes nothing.
void BlockingCalls::cancel_wait() {
  if (!ticket_ || !ticket_->is_used()) return;
  Ask ask = context_.call_store(method_of(ticket_->cancellation(waiting_command().words)), false);
  ask.batchable = 1;
  ask.scalar_replies = true;
  context_.host.submit_unanswered(ask);
}

void BlockingCalls::leave_waiters() {
  ticket_.reset();
  context_.host.waiters.leave(context_.client.id());
  context_.host.review_waiters();
}

void BlockingCalls::leave() {
  cancel_wait();
  leave_waiters();
}

void BlockingCalls::wake(Waiters::Wake wake) {
  if (wake.words.empty()) {
    ticket_.reset();  // Its lease ends with the timeout.
    return unblock({});
  }
  context_.recorder.restart_clock();
  ensure_ticket();
  attempt({.words = std::move(wake.words),
           .is_retry = true,
           .outlasts_type = wake.renews,
           .lost_key = wake.lost_key,
           .checks_types = context_.host.replica() == nullptr});
}

void BlockingCalls::unblock(const std::string& error) {
  leave();
  const bool was_parked = context_.awaited.is_parked();
  context_.awaited.end();
  if (error.empty()) {
    context_.replies.add(timed_out());
  } else {
    context_.replies.refuse(
        error.starts_with("CLUSTERDOWN") ? ErrorKind::NotApplied : ErrorKind::Command, error);
  }
  if (!was_parked) return;
  context_.recorder.restart_clock();
  context_.replies.end_command();
}

}  // namespace parley::resp
