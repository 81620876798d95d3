// SPDX-License-Identifier: Apache-2.0
//
// Session: subscriptions, and the messages that they receive. PUBLISH is a command of the object.
#include <utility>

#include "apps/kv/command_words.h"
#include "apps/kv/replica_queries.h"
#include "apps/kv/session.h"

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

/// Like messages, these confirmations are sent even after CLIENT REPLY OFF.
void Session::confirm_subscription(Subscriptions::Kind kind, std::string_view verb,
                                   const std::string* name) {
  const Subscriptions& all = host_.subscriptions;
  const std::size_t count =
      kind == Subscriptions::shard_channels
          ? all.count_of(id_, kind)
          : all.count_of(id_, Subscriptions::channels) + all.count_of(id_, Subscriptions::patterns);
  subscribed_ = all.has(id_);
  append_push_header(output_, 3, protocol_);
  append_pushed_text(output_, std::string{verb_prefixes[kind]}.append(verb));
  append_reply(output_, name == nullptr ? CommandReply{} : bulk_reply(*name), protocol_);
  append_reply(output_, number_reply(count), protocol_);
}

void Session::subscribe(Subscriptions::Kind kind, const Words& words) {
  const bool has_events = facts_.capabilities.has(Capability::Events);
  if (!has_events && !subscribes_to_sentinel(words)) {
    return refuse_command(ErrorKind::NotSupported,
                          "ERR " + facts_.capabilities.refusal(Capability::Events));
  }
  // Below version 4 nothing can be published, but the port still announces +switch-master.
  if (has_events && !host_.follows_events() && host_.cluster_version() >= cluster_version_events) {
    // A configuration master removes a slow node for a while, so the client should try another.
    if (host_.is_outside_members()) {
      return refuse_command(ErrorKind::NotApplied,
                            "CLUSTERDOWN this node is not a member, not applied");
    }
    return refuse_command(ErrorKind::NotSupported, cannot_subscribe);
  }
  host_.watch_replica();
  if (closing_) return;
  // The read is made at any cluster version, because a replica that lags also has an old version.
  const bool settles = facts_.commands.has_wait() && !subscribes_to_sentinel(words) &&
                       facts_.mutation != ServiceMutation::DeliversEarlierMessages;
  const std::size_t start = output_.size();
  Words added = add_subscriptions(kind, words, settles ? Subscriptions::unsettled : 0);
  if (added.empty()) return;
  const bool is_counted = settles && host_.counts_across_nodes();
  if (!is_counted) host_.report_subscriptions({});
  if (!settles) return;
  asked_ = PendingSubscription{kind, std::move(added), output_.substr(start)};
  output_.resize(start);
  if (is_counted) {
    ask_ = ask_to_report(host_);
    return;
  }
  ask_ = Ask{port_call, encode_call(call_of(facts_, revision_method(), true))};
  ask_->batchable = host_.records_waits() ? 1 : 0;
  ask_->reads = ask_->scalar_replies = true;
}

/// Writes the replies, and returns the names that are new to this client.
Words Session::add_subscriptions(Subscriptions::Kind kind, const Words& words,
                                 std::uint64_t after) {
  const bool to_patterns = kind == Subscriptions::patterns;
  Words added;
  for (const std::string& name : std::span{words}.subspan(1)) {
    if (to_patterns && name.size() > Subscriptions::pattern_size_max) {
      host_.count_error(ErrorKind::Command);
      reply(pattern_too_long());
      break;
    }
    const std::size_t before = host_.subscriptions.count_of(id_, kind);
    if (!host_.subscriptions.subscribe(id_, kind, name, after)) {
      refuse_command(ErrorKind::Command, "ERR no memory for more subscriptions, so " +
                                             quoted_word(name) + " was not subscribed to");
      break;
    }
    if (host_.subscriptions.count_of(id_, kind) > before) added.push_back(name);
    confirm_subscription(kind, "subscribe", &name);
  }
  return added;
}

void Session::on_answer(PendingSubscription& asked, const std::optional<ByteView>& value) {
  const CommandReply answer =
      lacks_revision(value)
          ? number_reply(0)
          : reply_of(facts_, value ? decode_result(*value) : std::nullopt, true, host_);
  Subscriptions& all = host_.subscriptions;
  const auto* const number = std::get_if<std::int64_t>(&answer.value);
  if (number == nullptr) {
    for (const std::string& name : asked.added()) all.unsubscribe(id_, asked.kind(), name);
    subscribed_ = all.has(id_);
    host_.report_subscriptions({});
    reply(answer);
    return asked.release(Subscriptions::unsettled, output_);
  }
  const auto revision = static_cast<std::uint64_t>(*number);
  for (const std::string& name : asked.added()) all.settle(id_, asked.kind(), name, revision);
  output_ += asked.confirmation();
  asked.release(revision, output_);
}

void Session::unsubscribe(Subscriptions::Kind kind, const Words& words) {
  const std::size_t start = output_.size();
  const std::size_t before = host_.subscriptions.count_of(id_, kind);
  const Words names = words.size() == 1 ? host_.subscriptions.names_of(id_, kind)
                                        : Words{words.begin() + 1, words.end()};
  if (names.empty()) confirm_subscription(kind, "unsubscribe", nullptr);
  for (const std::string& name : names) {
    host_.subscriptions.unsubscribe(id_, kind, name);
    confirm_subscription(kind, "unsubscribe", &name);
  }
  if (host_.subscriptions.count_of(id_, kind) == before) return;
  if (!host_.counts_across_nodes() || !host_.cluster_view().is_ready())
    return host_.report_subscriptions({});
  // A PUBLISH that follows the confirmation must not count this client.
  asked_ = Unsubscribing{output_.substr(start)};
  output_.resize(start);
  ask_ = ask_to_report(host_);
}

void Session::unsubscribe_all() {
  host_.subscriptions.leave(id_);
  if (std::exchange(subscribed_, false)) host_.report_subscriptions({});
}

/// In RESP2 a client could not tell other replies from messages.
bool Session::refuses_while_subscribed(const Judged& command) {
  if (!only_listens() || command.refusal) return false;
  using Id = OwnCommandId;
  for (const Id id : {Id::Subscribe, Id::Unsubscribe, Id::PatternSubscribe, Id::PatternUnsubscribe,
                      Id::ShardSubscribe, Id::ShardUnsubscribe, Id::Ping, Id::Quit, Id::Reset}) {
    if (command.own != nullptr && command.own->id == id) return false;
  }
  refuse_command(ErrorKind::Command,
                 "ERR Can't execute " + quoted_word(lower_case(command.words.front())) +
                     ": only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed "
                     "in this context");
  return true;
}

void Session::deliver(const Subscriptions::Delivery& delivery) {
  if (closing_) return;
  const std::size_t start = output_.size();
  const bool by_pattern = delivery.pattern != nullptr;
  append_push_header(output_, by_pattern ? 4 : 3, protocol_);
  const bool is_sharded = delivery.message->kind == Subscriptions::shard_channels;
  append_pushed_text(output_, by_pattern ? "pmessage" : is_sharded ? "smessage" : "message");
  if (by_pattern) append_pushed_text(output_, *delivery.pattern);
  append_pushed_text(output_, delivery.message->channel);
  append_pushed_text(output_, delivery.message->payload);
  if (auto* const pending = std::get_if<PendingSubscription>(&asked_)) {
    pending->keep(delivery, output_.substr(start));
    output_.resize(start);
  }
}

void Session::send_unasked(std::string_view bytes) {
  if (closing_ || download_) return;
  output_ += bytes;
  host_.on_unasked_output(id_);
}

/// Counts the subscriptions of this node if the store cannot count those of all.
CommandReply Session::pubsub(const Consultation& asked) const {
  const Words& words = asked.words;
  if (auto refusal = check_subcommand(words, pubsub_commands)) return *std::move(refusal);
  if (asked.stored) return *asked.stored;
  const std::string name = lower_case(words[1]);
  const auto kind =
      name.starts_with("shard") ? Subscriptions::shard_channels : Subscriptions::channels;
  const Subscriptions& all = host_.subscriptions;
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
