// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/session.h"

#include <utility>

#include "apps/kv/access/acl_command.h"
#include "apps/kv/access/secrets.h"
#include "apps/kv/command_words.h"
#include "core/base/assert.h"

namespace parley::resp {
namespace {

constexpr std::size_t remembered_name_size_max = 64;

constexpr const char* no_data_commands =
    "ERR this port takes no data commands, because [resp] names no `object`; call what it serves "
    "with PARLEY.CALL NAME METHOD [ARGUMENT...]";

bool keeps_scripts_in_node(const Capabilities& backend) {
  return backend.declares(PARLEY_GUARANTEE_PARTITIONS) && backend.has(Capability::Scripts);
}

/// Whether PARLEY.CALL or PARLEY.INVOKE carries a command that the port will refuse. `used` is the
/// object of PARLEY.USE.
bool carries_refused_command(const PortFacts& facts, const ParsedCommand& command,
                             std::string_view used) {
  const Words& words = command.words;
  const bool is_call = command.is(OwnCommandId::Call) && words.size() > 1;
  if (!is_call && !command.is(OwnCommandId::Invoke)) return false;
  const std::size_t at = is_call ? position_of_called_name(facts, words[1]) + 1 : 1;
  return at < words.size() &&
         (is_call ? std::string_view{words[at - 1]} : used) == facts.object_name &&
         refusal_of_carried(facts.object, facts.commands, std::span{words}.subspan(at));
}

template <class Step, class... Kinds>
constexpr bool is_step_among = (std::is_same_v<Step, Kinds> || ...);

}  // namespace

Session::Session(const PortFacts& facts, SessionHost& host, std::uint64_t id, std::string peer)
    : parser_(facts.limits),
      data_(facts),
      context_(facts, host, {id, std::move(peer)}, {parser_, data_}, [this] { return info(); }) {}

void Session::receive(ByteView bytes) {
  // Nothing was left of the pipeline that failed.
  if (data_.empty() && admission_.held() == nullptr && parser_.held() == 0)
    context_.replies.end_pipeline();
  if (!closing()) parser_.receive(bytes);
  admission_.note_arrival();
  context_.host.on_request(admission_.pause().received_at());
}

std::size_t Session::requests_bytes() const {
  return parser_.held() + admission_.held_bytes() + data_.bytes() + transactions_.queued().bytes() +
         context_.awaited.requests_bytes();
}

std::size_t Session::reply_bytes_max() const {
  return context_.awaited.is<AwaitedCall::Data>() ? data_.replies_bytes_max()
                                                  : context_.awaited.reply_bytes_max();
}

bool Session::wants_input() const {
  if (closing()) return false;
  // While something can be done with it, what is not a whole request needs the rest.
  return parser_.buffered() < input_max ||
         (!waiting() && admission_.held() == nullptr && !context_.replies.is_full());
}

ClientInfo Session::info() const {
  const SessionHost& host = context_.host;
  const Transaction& transaction = transactions_.queued();
  ClientInfo client = context_.client.info(context_.facts);
  client.last_command =
      last_own_ == nullptr && last_info_ == nullptr ? "NULL" : lower_case(last_name_);
  client.protocol = static_cast<int>(protocol());
  client.channels = host.subscriptions.count_of(id(), Subscriptions::channels);
  client.patterns = host.subscriptions.count_of(id(), Subscriptions::patterns);
  client.shard_channels = host.subscriptions.count_of(id(), Subscriptions::shard_channels);
  if (transaction.is_open()) client.queued = transaction.items().size();
  client.queued_bytes = transaction.bytes();
  client.watched_keys = transaction.watched().size();
  client.blocked = parked();
  client.monitors = host.monitor.has(id());
  client.user = access_.login().name();
  client.redirect = tracking_.redirect();
  return client;
}

std::optional<Ask> Session::advance() {
  std::optional<Ask> ask = next_ask();
  if (ask) access_.audit().on_ask(*ask);
  if (!context_.replies.is_pipeline_stopped()) return ask;
  for (; ask; ask = next_ask()) refuse(PipelineGuard::reason);
  if (!pauses_) context_.replies.end_pipeline();
  return std::nullopt;
}

std::optional<Ask> Session::next_ask() {
  AwaitedCall& awaited = context_.awaited;
  pauses_ = false;
  // An answer led to the next question.
  if (awaited.has_ask()) return awaited.take_ask();
  for (int commands = 0; !waiting() && !closing(); ++commands) {
    pauses_ = context_.replies.is_full() || commands == commands_per_turn_max;
    if (pauses_) return std::nullopt;
    if (download_.is_active()) {
      std::optional<Ask> ask = download_.continue_file();
      pauses_ = !ask && download_.is_active();
      return ask;
    }
    if (admission_.held() == nullptr && take_request()) continue;
    const ParsedCommand* const held = admission_.held();
    if (held != nullptr && is_plain_data(*held) && data_.has_room() &&
        !admission_.pause().holds(*held)) {
      queue_data(std::vector<std::string_view>{held->words.begin(), held->words.end()}, held->info);
      admission_.release();
      continue;
    }
    if (!data_.empty() && (held == nullptr || !runs_ahead(*held))) return ask_data();
    if (held == nullptr) {
      if (parser_.fault().empty()) return std::nullopt;
      context_.host.count_error(ErrorKind::Protocol);
      append_reply(output(), failure("ERR " + parser_.fault()), protocol());
      context_.replies.close_after_output();
      return std::nullopt;
    }
    if (std::optional<Ask> ask = admission_.ask()) return ask;
    run(admission_.release());
    if (awaited.has_ask()) return awaited.take_ask();
  }
  return std::nullopt;
}

/// Takes the next request from the parser, if there is one. True: it went straight into the queue
/// of data commands. Otherwise it is held.
bool Session::take_request() {
  const WordViews words = parser_.next();
  if (words.empty()) return false;
  const PortFacts& facts = context_.facts;
  ParsedCommand command = classify(words);
  std::optional<Words> resolved;
  if (keeps_scripts_in_node(facts.capabilities) && command.info != nullptr && !command.refusal) {
    command.is_for_script_cache = equal_words(words.front(), "SCRIPT");
    resolved = context_.host.scripts.resolve(facts.object, words);
  }
  if (!resolved && is_plain_data(command) && data_.has_room() && admission_.pause().admits_all())
    return queue_data(words, command.info), true;
  command.words = resolved ? *std::move(resolved) : Words(words.begin(), words.end());
  admission_.hold(std::move(command));
  parser_.drop_taken();
  return false;
}

ParsedCommand Session::classify(WordViews words) {
  const PortFacts& facts = context_.facts;
  SessionHost& host = context_.host;
  if (words.front() != last_name_) {
    // No command has a name that long.
    last_name_ = words.front().substr(0, remembered_name_size_max);
    last_own_ = find_own_command(words.front());
    last_info_ = last_own_ == nullptr ? facts.commands.find(words.front()) : nullptr;
  }
  ParsedCommand command{.own = last_own_};
  if (command.own != nullptr) host.count_command(true, command.own_index());
  // A client that has not authenticated must not learn which commands exist.
  if (!authenticated()) return command;
  // The arguments of an unknown command may hold a secret.
  if (last_own_ != nullptr || last_info_ != nullptr) context_.recorder.log_if_large(words);
  if (command.own == nullptr) {
    command.info = last_info_;
    host.count_command(false, last_info_ ? last_info_->index : facts.commands.names().size());
    command.refusal = refusal_before_call(facts.object, facts.commands, command.info, words);
    if (!facts.has_object()) command.refusal = failure(no_data_commands);
    // A transaction goes to one node only.
    if (facts.all_primaries && last_info_ != nullptr && last_info_->covers_all_keys &&
        !command.refusal && !transactions_.is_open())
      command.refusal = host.view_for(id()).refusal_of_all_keys();
    if (last_info_ != nullptr && last_info_->blocks) command.blocking = blocking_form(words);
  }
  admission_.examine(command, words);
  return command;
}

/// Whether the command goes to the object as it is, and may wait for others.
bool Session::is_plain_data(const ParsedCommand& command) const {
  return authenticated() && command.own == nullptr && !command.refusal && command.version == 0 &&
         !transactions_.is_open() && !command.blocking && !command.is_for_script_cache &&
         !command.reads_user && !only_listens();
}

/// Whether the command may run before the queue of data commands has been answered.
bool Session::runs_ahead(const ParsedCommand& command) const {
  if (!shares_batches() || !data_.has_room() || command.version > 0 || command.reads_user ||
      admission_.pause().holds(command))
    return false;
  // A client may rely on getting the invalidations of its writes before its next reply.
  if (tracking_.mode() != nullptr || subscribed()) return false;
  if (command.own == nullptr) return transactions_.is_open() || command.refusal;
  return command.is(OwnCommandId::Exec) ? transactions_.joins_data_queue()
                                        : is_self_contained(command.own->id);
}

void Session::queue_data(WordViews words, const CommandInfo* info) {
  data_.push(words, info, context_.client.database(), !context_.replies.are_wanted(),
             access_.audit().prefix_for(info), tracking_.begin_command());
  if (!context_.host.monitor.empty())
    context_.recorder.show_to_monitors(Words(words.begin(), words.end()));
  context_.replies.forget_skip();
}

std::optional<Ask> Session::ask_data() {
  SessionHost& host = context_.host;
  context_.awaited.begin(AwaitedCall::Data{});
  const Duration now = context_.recorder.restart_clock();
  // The reply to a client that tracks keys waits for its invalidations, which only a call's can.
  if (host.offers_direct_reads(now) && tracking_.mode() == nullptr &&
      (data_.can_read_directly() || data_.expects_no_change(host)))
    return data_.take_for_direct_read();
  for (std::size_t i = 0; !host.tracker.empty() && i < data_.size(); ++i) {
    if (data_.is_tracked(i)) tracking_.remember(data_.words_asked(i));
  }
  // Earlier versions cannot limit the replies.
  const bool splits =
      data_.size() > 1 && !shares_batches() && host.cluster_version() >= cluster_version_waits;
  if (splits) return data_.take_by_partition();
  return data_.take(data_.has_pops() ? pops_.begin() : Bytes{});
}

void Session::read_directly(ReadPermit* permit, std::size_t room) {
  PARLEY_ASSERT(context_.awaited.is<AwaitedCall::Data>());
  SessionHost& host = context_.host;
  context_.awaited.end();
  if (permit == nullptr || closing()) return data_.require_call();
  const std::size_t before = output().size();
  const std::size_t count = data_.read_directly(*permit, room, host, output(), protocol());
  data_.learn_from_dry_runs(count, host);
  if (count == 0) return;
  const Duration took = context_.recorder.elapsed();
  context_.recorder.log_batch(data_, took, output().size() - before);
  data_.end_direct_read(count, host, took);
}

void Session::on_data(std::optional<ByteView> value) {
  const Duration took = context_.recorder.elapsed();
  context_.recorder.log_batch(data_, took, value ? value->size() : 0);
  if (pops_.end(value)) data_.withhold_pops();
  data_.answer(value, context_.host, output(), protocol(), took);
}

/// A command that is the port's own, refused, blocking, or part of a transaction.
void Session::run(ParsedCommand command) {
  SessionHost& host = context_.host;
  ReplyQueue& replies = context_.replies;
  if (subscriptions_.refuses(command)) return replies.forget_skip();
  using Id = OwnCommandId;
  const bool in_transaction = transactions_.is_open();
  context_.recorder.cancel();
  // As with any refused command, its words are not recorded, because they may hold a secret.
  const bool is_hidden =
      authenticated() && carries_refused_command(context_.facts, command, branch_.object_name());
  if (authenticated() && !command.refusal && (command.own != nullptr || command.info != nullptr))
    context_.recorder.begin(command, is_hidden || (in_transaction && !command.is(Id::Exec)));
  const bool runs_now = !command.refusal && !in_transaction;
  if (runs_now && authenticated() && !is_hidden) context_.recorder.show_to_monitors(command.words);
  // CLIENT CACHING applies to a whole transaction, and outlasts other subcommands of CLIENT.
  if (runs_now && !command.is(Id::Client) && !command.is(Id::Multi)) tracking_.begin_command();
  if (!authenticated() && (command.own == nullptr || !command.own->before_auth)) {
    replies.refuse(ErrorKind::Authentication, "NOAUTH Authentication required.");
  } else if (command.own != nullptr) {
    if (!refuses_words(*command.own, command.words) &&
        !transactions_.intercepts(*command.own, command.words))
      run_own(*command.own, std::move(command.words));
  } else if (command.refusal) {
    transactions_.spoil();
    host.count_error(command.refusal_kind);
    if (command.info != nullptr) ++host.statistics.of(false, command.info->index).rejected;
    replies.add(*command.refusal);
  } else if (command.is_for_script_cache && !in_transaction) {
    const CommandReply result = host.scripts.answer(context_.facts.object, command.words);
    if (std::holds_alternative<CommandReply::Failure>(result.value))
      host.count_error(ErrorKind::Object);
    replies.add(result);
  } else if (command.blocking && !in_transaction) {
    blocking_.begin({*command.blocking, std::move(command.words), context_.client.database()});
    if (blocking_.take_lost_client()) close();
  } else {
    // Outside a transaction it would have joined the queue of data commands.
    transactions_.queue(std::move(command.words));
  }
  // A call's reply comes later, and is then the one to be skipped.
  if (!waiting()) replies.end_command();
}

/// Replies with an error if the command has the wrong number of words, or exceeds its budget.
bool Session::refuses_words(const OwnCommand& command, const Words& words) {
  const auto count = static_cast<std::int64_t>(words.size());
  if (command.arity >= 0 ? count != command.arity : count < -command.arity) {
    transactions_.spoil();
    context_.replies.refuse(ErrorKind::Command, "ERR wrong number of arguments for '" +
                                                    std::string{command.name} + "' command");
    return true;
  }
  std::optional<std::string> refusal =
      check_budget(command, words, context_.facts.limits.request_max);
  if (!refusal) return false;
  transactions_.spoil();
  if (command.id == OwnCommandId::Watch) transactions_.fail_watch();
  context_.replies.refuse(ErrorKind::Command, *std::move(refusal));
  return true;
}

void Session::run_own(const OwnCommand& command, Words words) {
  ReplyQueue& replies = context_.replies;
  using Id = OwnCommandId;
  switch (command.id) {
    case Id::Monitor:
      context_.host.monitor.join(id());
      return replies.add(ok_reply());
    case Id::Multi:
      return transactions_.multi();
    case Id::Discard:
      return transactions_.discard();
    case Id::Exec:
      return transactions_.exec(last_name_);
    case Id::Watch:
      if (!context_.facts.has_object()) return replies.refuse(ErrorKind::Command, no_data_commands);
      return transactions_.watch(std::move(words));
    case Id::Unwatch:
      transactions_.unwatch();
      break;
    case Id::Call:
      return named_.call(words);
    case Id::Read:
      return named_.read_outputs(ProgramRead{words});
    case Id::Use:
      return branch_.use(words[1]);
    case Id::Pull:
      return branch_.pull(words);
    case Id::Invoke:
      return branch_.invoke(std::move(words));
    case Id::Push:
      return branch_.push();
    case Id::ReplConf:
      return download_.replconf(words);
    case Id::Sync:
      return download_.sync(subscriptions_.has_any());
    case Id::Quit:
      replies.add(ok_reply());
      return replies.close_after_output();
    case Id::Reset:
      return reset();
    case Id::ShardSubscribe:
      return subscriptions_.subscribe(Subscriptions::shard_channels, words);
    case Id::ShardUnsubscribe:
      return subscriptions_.unsubscribe(Subscriptions::shard_channels, words);
    case Id::Subscribe:
      return subscriptions_.subscribe(Subscriptions::channels, words);
    case Id::PatternSubscribe:
      return subscriptions_.subscribe(Subscriptions::patterns, words);
    case Id::Unsubscribe:
      return subscriptions_.unsubscribe(Subscriptions::channels, words);
    case Id::PatternUnsubscribe:
      return subscriptions_.unsubscribe(Subscriptions::patterns, words);
    case Id::Client:
      if (equal_words(words[1], "REPLY")) return replies.choose_mode(words);
      break;
    default:
      break;
  }
  node_.run({&command, std::move(words)});
}

bool Session::delays_answer(ByteView value) {
  const AwaitedCall& awaited = context_.awaited;
  return tracking_.mode() != nullptr && awaited.reflects_keys() &&
         (awaited.is_on_branch() || !is_cluster_failure(value)) &&
         context_.host.answer_after_changes(id(), value);
}

void Session::answer(std::optional<ByteView> value) {
  SessionHost& host = context_.host;
  AwaitedCall& awaited = context_.awaited;
  access_.audit().on_answer(value);
  if (tracking_.mode() != nullptr) {
    tracking_.send(host.tracker.take_before_reply(id()));
    if (tracking_.mode() == nullptr) return;  // Its unread output has disconnected the client.
  }
  const bool is_outage = !awaited.is_on_branch() && !awaited.tolerates_failure() &&
                         (is_cluster_failure(value) || data_.has_failed_part(value));
  const bool closes = is_outage && context_.replies.stop_pipeline(admission_.held() != nullptr);
  const std::size_t earlier_replies = output().size();
  const bool runs_command = awaited.runs_command();
  AwaitedCall::Step step = awaited.take_step();
  pass_answer(step, value);
  if (closes) output().resize(earlier_replies);
  if (runs_command && !waiting()) context_.replies.end_command();
  if (data_.empty() && !transactions_.is_open() && !awaited.has_ask()) access_.audit().on_drained();
  if (host.tracker.empty()) return;
  send_invalidations();
  send_owed_invalidations(host);
}

/// Passes the answer to the class that has begun the step.
void Session::pass_answer(AwaitedCall::Step& step, std::optional<ByteView> value) {
  using Awaited = AwaitedCall;
  const auto pass = [this, value]<class Kind>([[maybe_unused]] Kind& asked) {
    if constexpr (is_step_among<Kind, Awaited::Data>) {
      on_data(value);
    } else if constexpr (is_step_among<Kind, Awaited::Paused, Awaited::AwaitingVersion>) {
      admission_.on_answer(asked, value);
    } else if constexpr (is_step_among<Kind, Awaited::ReadingUser>) {
      if (!admission_.on_user(value)) close();
    } else if constexpr (is_step_among<Kind, Awaited::Versions, Awaited::Executing,
                                       Awaited::Confirming>) {
      transactions_.on_answer(asked, value);
    } else if constexpr (is_step_among<Kind, Awaited::Resolving, Awaited::Attempting>) {
      blocking_.on_answer(asked, value);
      if (blocking_.take_lost_client()) close();
    } else if constexpr (is_step_among<Kind, PendingSubscription, Awaited::Unsubscribing>) {
      subscriptions_.on_answer(asked, value);
    } else if constexpr (is_step_among<Kind, Awaited::Calling, Awaited::Submitting, ProgramRead>) {
      named_.on_answer(asked, value);
    } else if constexpr (is_step_among<Kind, Awaited::Pulling, Awaited::Invoking,
                                       Awaited::Pushing>) {
      branch_.on_answer(asked, value);
    } else if constexpr (is_step_among<Kind, Awaited::Syncing, Awaited::Downloading>) {
      download_.on_answer(asked, value);
    } else if constexpr (is_step_among<Kind, Consultation>) {
      node_.on_answer(asked, value);
    } else {
      static_assert(is_step_among<Kind, Awaited::Idle, Awaited::Parked>, "only these have no call");
    }
  };
  std::visit(pass, step);
}

void Session::refuse(std::string_view why) {
  if (!context_.awaited.is_on_branch()) {
    return answer(encode_result({CallResultKind::NotApplied, to_bytes(why)}));
  }
  context_.awaited.end();
  context_.replies.refuse(ErrorKind::NotApplied,
                          "CLUSTERDOWN " + std::string{why} + ", not applied");
  context_.replies.end_command();
}

void Session::send_unasked(std::string_view bytes) {
  if (closing() || download_.is_active()) return;
  output() += bytes;
  context_.host.on_unasked_output(id());
}

void Session::reset() {
  leave_services();
  access_.log_out();
  transactions_.end();
  branch_.reset();
  context_.client.reset();
  context_.replies.reset();
  context_.replies.add({CommandReply::Status{"RESET"}});
}

void Session::close() {
  pops_.abandon();
  blocking_.leave();
  leave_services();
  download_.end();
  if (parked()) context_.awaited.end();
  context_.replies.close_after_output();
}

/// Ends all that the node sends to this client unasked.
void Session::leave_services() {
  SessionHost& host = context_.host;
  subscriptions_.leave();
  host.tracker.disable(id());
  host.monitor.leave(id());
  host.pause.leave(id());
  host.named_clients.erase(id());
}

}  // namespace parley::resp
