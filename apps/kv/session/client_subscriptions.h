// SPDX-License-Identifier: Apache-2.0
//
// The subscriptions of one connection, and the messages that it receives. The node's table of all
// subscriptions is in subscriptions.h, and PUBLISH is a command of the object. Pure.
#pragma once

#include "apps/kv/session/command_context.h"

namespace parley::resp {

class ClientSubscriptions {
 public:
  explicit ClientSubscriptions(CommandContext& context) : context_(context) {}

  bool has_any() const { return has_any_; }
  /// In RESP2 a subscriber could not tell other replies from messages.
  bool only_listens() const { return has_any_ && context_.replies.protocol() == Protocol::Resp2; }
  /// Replies with an error if the client only listens and may not send the command.
  bool refuses(const ParsedCommand& command);

  void subscribe(Subscriptions::Kind kind, const Words& words);
  void unsubscribe(Subscriptions::Kind kind, const Words& words);
  /// Ends all subscriptions without a reply.
  void leave();
  void deliver(const Subscriptions::Delivery& delivery);

  void on_answer(const PendingSubscription& asked, std::optional<ByteView> value);
  void on_answer(const AwaitedCall::Unsubscribing& asked, std::optional<ByteView> value);

 private:
  bool refuses_without_events(const Words& words);
  Words add(Subscriptions::Kind kind, const Words& words, std::uint64_t after);
  void confirm(Subscriptions::Kind kind, std::string_view verb, const std::string* name);
  std::string take_output_from(std::size_t start);

  CommandContext& context_;
  bool has_any_ = false;
};

/// PUBSUB. It counts the subscriptions of this node if the store cannot count those of all.
CommandReply answer_pubsub(const Subscriptions& all, const Consultation& asked);

}  // namespace parley::resp
