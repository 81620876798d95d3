// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/session/client_subscriptions.h"

#include <utility>

#include "apps/kv/command_words.h"
#include "apps/kv/replica_queries.h"

namespace parley::resp {
namespace {

constexpr Subcommand pubsub_commands[] = {
    {"channels", -2}, {"numpat", 2}, {"numsub", -2}, {"shardchannels", -2}, {"shardnumsub", -2}};
/// By Subscriptions::Kind: what precedes `subscribe`, `unsubscribe` and `message`.
constexpr std::string_view verb_prefixes[] = {"", "p", "s"};

constexpr const char* cannot_subscribe =
    "ERR this node receives no messages, because it has no replica that it can read: use a member "
    "of multi_paxos, chain, primary_backup or vertical_paxos";

void append_pushed_text(std::string& out, std::string_view text) {
  out.append("$").append(std::to_string(text.size())).append("\r\n").append(text).append("\r\n");
}

CommandReply pattern_too_long() {
  return failure("ERR a pattern has at most " + std::to_string(Subscriptions::pattern_size_max) +
                 " bytes");
}

/// Whether the store has answered from below cluster version 4, where nothing can be published.
bool lacks_revision(const std::optional<ByteView>& answer) {
  const std::optional<CommandReply> reply = reply_if_applied(answer);
  return reply && error_in(*reply).starts_with("ERR unknown command");
}

Ask ask_to_report(SessionHost& host) {
  return Ask::of_node([&host](const Ask::Done& done) { host.report_subscriptions(done); });
}

}  // namespace

bool ClientSubscriptions::refuses(const ParsedCommand& command) {
  if (!only_listens() || command.refusal) return false;
  using Id = OwnCommandId;
  for (const Id id : {Id::Subscribe, Id::Unsubscribe, Id::PatternSubscribe, Id::PatternUnsubscribe,
                      Id::ShardSubscribe, Id::ShardUnsubscribe, Id::Ping, Id::Quit, Id::Reset}) {
    if (command.is(id)) return false;
  }
  context_.replies.refuse(
      ErrorKind::Command,
      "ERR Can't execute " + quoted_word(lower_case(command.words.front())) +
          ": only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed "
          "in this context");
  return true;
}

/// Like messages, these confirmations are sent even after CLIENT REPLY OFF.
void ClientSubscriptions::confirm(Subscriptions::Kind kind, std::string_view verb,
                                  const std::string* name) {
  const Subscriptions& all = context_.host.subscriptions;
  const std::uint64_t id = context_.client.id();
  const std::size_t count =
      kind == Subscriptions::shard_channels
          ? all.count_of(id, kind)
          : all.count_of(id, Subscriptions::channels) + all.count_of(id, Subscriptions::patterns);
  has_any_ = all.has(id);
  std::string& out = context_.replies.output();
  const Protocol protocol = context_.replies.protocol();
  append_push_header(out, 3, protocol);
  append_pushed_text(out, std::string{verb_prefixes[kind]}.append(verb));
  append_reply(out, name == nullptr ? CommandReply{} : bulk_reply(*name), protocol);
  append_reply(out, number_reply(count), protocol);
}

/// Takes back what must not be sent before a call has been answered.
std::string ClientSubscriptions::take_output_from(std::size_t start) {
  std::string& out = context_.replies.output();
  std::string taken = out.substr(start);
  out.resize(start);
  return taken;
}

/// Replies with an error if this node would not receive the messages.
bool ClientSubscriptions::refuses_without_events(const Words& words) {
  const Capabilities& backend = context_.facts.capabilities;
  SessionHost& host = context_.host;
  ReplyQueue& replies = context_.replies;
  if (!backend.has(Capability::Events)) {
    if (subscribes_to_sentinel(words)) return false;
    replies.refuse(ErrorKind::NotSupported, "ERR " + backend.refusal(Capability::Events));
    return true;
  }
  // Below version 4 nothing can be published, but the port still announces +switch-master.
  if (host.follows_events() || host.cluster_version() < cluster_version_events) return false;
  // A configuration master removes a slow node for a while, so the client should try another.
  if (host.is_outside_members()) {
    replies.refuse(ErrorKind::NotApplied, "CLUSTERDOWN this node is not a member, not applied");
  } else {
    replies.refuse(ErrorKind::NotSupported, cannot_subscribe);
  }
  return true;
}

void ClientSubscriptions::subscribe(Subscriptions::Kind kind, const Words& words) {
  if (refuses_without_events(words)) return;
  SessionHost& host = context_.host;
  host.watch_replica();
  if (context_.replies.is_closing()) return;
  // The read is made at any cluster version, because a replica that lags also has an old version.
  const bool settles = context_.facts.commands.has_wait() && !subscribes_to_sentinel(words) &&
                       context_.facts.mutation != ServiceMutation::DeliversEarlierMessages;
  const std::size_t start = context_.replies.bytes();
  Words added = add(kind, words, settles ? Subscriptions::unsettled : 0);
  if (added.empty()) return;
  const bool is_counted = settles && host.counts_across_nodes();
  if (!is_counted) host.report_subscriptions({});
  if (!settles) return;
  PendingSubscription pending{kind, std::move(added), take_output_from(start)};
  if (is_counted) return context_.awaited.begin(std::move(pending), ask_to_report(host));
  Ask ask = context_.call_store(revision_method(), true);
  ask.batchable = host.records_waits() ? 1 : 0;
  ask.reads = ask.scalar_replies = true;
  context_.awaited.begin(std::move(pending), std::move(ask));
}

/// Writes the replies, and returns the names that are new to this client.
Words ClientSubscriptions::add(Subscriptions::Kind kind, const Words& words, std::uint64_t after) {
  Subscriptions& all = context_.host.subscriptions;
  const std::uint64_t id = context_.client.id();
  Words added;
  for (const std::string& name : std::span{words}.subspan(1)) {
    if (kind == Subscriptions::patterns && name.size() > Subscriptions::pattern_size_max) {
      context_.host.count_error(ErrorKind::Command);
      context_.replies.add(pattern_too_long());
      break;
    }
    const std::size_t before = all.count_of(id, kind);
    if (!all.subscribe(id, kind, name, after)) {
      context_.replies.refuse(ErrorKind::Command, "ERR no memory for more subscriptions, so " +
                                                      quoted_word(name) + " was not subscribed to");
      break;
    }
    if (all.count_of(id, kind) > before) added.push_back(name);
    confirm(kind, "subscribe", &name);
  }
  return added;
}

void ClientSubscriptions::on_answer(const PendingSubscription& asked,
                                    std::optional<ByteView> value) {
  const CommandReply answer =
      lacks_revision(value) ? number_reply(0) : context_.reply_in(value, true);
  Subscriptions& all = context_.host.subscriptions;
  const std::uint64_t id = context_.client.id();
  std::string& out = context_.replies.output();
  const auto* const number = std::get_if<std::int64_t>(&answer.value);
  if (number == nullptr) {
    for (const std::string& name : asked.added()) all.unsubscribe(id, asked.kind(), name);
    has_any_ = all.has(id);
    context_.host.report_subscriptions({});
    context_.replies.add(answer);
    return asked.release(Subscriptions::unsettled, out);
  }
  const auto revision = static_cast<std::uint64_t>(*number);
  for (const std::string& name : asked.added()) all.settle(id, asked.kind(), name, revision);
  out += asked.confirmation();
  asked.release(revision, out);
}

void ClientSubscriptions::unsubscribe(Subscriptions::Kind kind, const Words& words) {
  SessionHost& host = context_.host;
  Subscriptions& all = host.subscriptions;
  const std::uint64_t id = context_.client.id();
  const std::size_t start = context_.replies.bytes();
  const std::size_t before = all.count_of(id, kind);
  const Words names =
      words.size() == 1 ? all.names_of(id, kind) : Words{words.begin() + 1, words.end()};
  if (names.empty()) confirm(kind, "unsubscribe", nullptr);
  for (const std::string& name : names) {
    all.unsubscribe(id, kind, name);
    confirm(kind, "unsubscribe", &name);
  }
  if (all.count_of(id, kind) == before) return;
  if (!host.counts_across_nodes() || !host.cluster_view().is_ready())
    return host.report_subscriptions({});
  // A PUBLISH that follows the confirmation must not count this client.
  context_.awaited.begin(AwaitedCall::Unsubscribing{take_output_from(start)}, ask_to_report(host));
}

void ClientSubscriptions::on_answer(const AwaitedCall::Unsubscribing& asked,
                                    std::optional<ByteView> /*value*/) {
  context_.replies.output() += asked.confirmation;
}

void ClientSubscriptions::leave() {
  context_.host.subscriptions.leave(context_.client.id());
  if (std::exchange(has_any_, false)) context_.host.report_subscriptions({});
}

void ClientSubscriptions::deliver(const Subscriptions::Delivery& delivery) {
  if (context_.replies.is_closing()) return;
  std::string& out = context_.replies.output();
  const std::size_t start = out.size();
  const bool by_pattern = delivery.pattern != nullptr;
  append_push_header(out, by_pattern ? 4 : 3, context_.replies.protocol());
  const bool is_sharded = delivery.message->kind == Subscriptions::shard_channels;
  append_pushed_text(out, by_pattern ? "pmessage" : is_sharded ? "smessage" : "message");
  if (by_pattern) append_pushed_text(out, *delivery.pattern);
  append_pushed_text(out, delivery.message->channel);
  append_pushed_text(out, delivery.message->payload);
  if (PendingSubscription* const pending = context_.awaited.subscription())
    pending->keep(delivery, take_output_from(start));
}

CommandReply answer_pubsub(const Subscriptions& all, const Consultation& asked) {
  const Words& words = asked.words;
  if (auto refusal = check_subcommand(words, pubsub_commands)) return *std::move(refusal);
  if (asked.stored) return *asked.stored;
  const std::string name = lower_case(words[1]);
  const auto kind =
      name.starts_with("shard") ? Subscriptions::shard_channels : Subscriptions::channels;
  if (equal_words(words[1], "NUMPAT")) return number_reply(all.count(Subscriptions::patterns));
  CommandReply::Array items;
  if (name.ends_with("numsub")) {
    for (const std::string& channel : std::span{words}.subspan(2)) {
      items.push_back(bulk_reply(channel));
      items.push_back(number_reply(all.subscribers_of(channel, kind)));
    }
    return {std::move(items)};
  }
  if (words.size() > 3)
    return failure("ERR wrong number of arguments for 'pubsub|channels' command");
  const std::string_view pattern = words.size() == 3 ? std::string_view{words[2]} : "*";
  if (pattern.size() > Subscriptions::pattern_size_max) return pattern_too_long();
  // The whole pattern may be tried at each position of a name.
  constexpr std::size_t comparisons_max = std::size_t{1} << 29;
  std::size_t comparisons = 0;
  for (std::string& channel : all.names(kind)) {
    comparisons += channel.size() * pattern.size();
    if (comparisons > comparisons_max)
      return failure("ERR command exceeds its budget of work: use a shorter pattern");
    if (!matches(pattern, channel)) continue;
    items.push_back(bulk_reply(std::move(channel)));
  }
  return {std::move(items)};
}

}  // namespace parley::resp
