// SPDX-License-Identifier: Apache-2.0
//
// One client's connection without its socket: bytes in, calls of the object out, answers in, bytes
// out. Commands take effect in the order in which the client sent them: at most one call is being
// made, and what follows it waits.
//
// The session reads requests and dispatches them. A plain data command joins the DataQueue, and any
// other command goes to one of the classes in session/, which also gets the answers to its calls.
// Pure; all that it keeps is bounded by the port's limits.
#pragma once

#include <optional>
#include <string>

#include "apps/kv/session/admission.h"
#include "apps/kv/session/blocking_calls.h"
#include "apps/kv/session/branch_commands.h"
#include "apps/kv/session/client_access.h"
#include "apps/kv/session/client_subscriptions.h"
#include "apps/kv/session/command_context.h"
#include "apps/kv/session/named_calls.h"
#include "apps/kv/session/node_commands.h"
#include "apps/kv/session/rdb_download.h"
#include "apps/kv/session/transaction_commands.h"

namespace parley::resp {

class Session {
 public:
  static constexpr std::size_t output_max = ReplyQueue::output_max;
  /// Bytes of a pipeline that wait; while there are more, nothing need be read.
  static constexpr std::size_t input_max = std::size_t{256} << 10;
  /// Commands between two pauses: a node has more to do than to answer one client.
  static constexpr int commands_per_turn_max = 256;

  /// Both outlive the session. `peer`: the client's address.
  Session(const PortFacts& facts, SessionHost& host, std::uint64_t id, std::string peer);
  // Its members refer to each other.
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  void receive(ByteView bytes);
  /// Effect: answers what can be answered. Returns the call that has to be made
  /// next; nullopt: one is being made, there is nothing to do until more is received,
  /// or it pauses.
  std::optional<Ask> advance();
  /// There is more to do, once the output is taken and others had their turn.
  bool pauses() const { return pauses_; }
  /// Effect: the call has been answered, by an encoded CallResult or Outcome; or
  /// not at all in time.
  void answer(std::optional<ByteView> value);
  /// Whether the host has taken the result of the call, to pass it on with its invalidations.
  bool delays_answer(ByteView value);
  /// Answers an Ask for a direct read, with about `room` bytes of replies at most. Without a
  /// permit, the next Ask is a call.
  void read_directly(ReadPermit* permit, std::size_t room);
  WordViews lone_read(std::span<std::string_view> room) const { return data_.lone_read(room); }
  /// Effect: the call was never made.
  void refuse(std::string_view why);

  /// Bytes for the client, in order; whoever sends them takes them away.
  std::string& output() { return context_.replies.output(); }
  std::size_t output_bytes() const {
    return context_.replies.bytes() + context_.awaited.output_bytes();
  }
  /// The size of the requests that are buffered, queued in a transaction or being answered.
  std::size_t requests_bytes() const;
  /// The bytes that the request being read is known to lack.
  std::size_t missing_bytes() const { return parser_.missing(); }
  /// What to reserve for the replies to the call that advance returned.
  std::size_t reply_bytes_max() const;
  bool shares_batches() const { return context_.facts.shares_batches(); }
  bool wants_input() const;
  /// The client is to be left when the output has been sent.
  bool closing() const { return context_.replies.is_closing(); }
  std::uint64_t id() const { return context_.client.id(); }
  const std::string& address() const { return context_.client.address(); }
  /// The client has said the password, if there is one.
  bool authenticated() const { return access_.is_authenticated(); }
  /// A call is being made, or the session is parked.
  bool waiting() const { return !context_.awaited.is_idle(); }
  /// The call is one of the store that does not block, and the client expects nothing meanwhile.
  bool awaits_brief_call() const {
    return context_.awaited
               .is<AwaitedCall::Data, AwaitedCall::Executing, AwaitedCall::Versions>() &&
           !subscribed() && tracking_.mode() == nullptr;
  }
  /// The node returns the elements of that call if their client has left (pop_ticket.h).
  bool awaits_pop() const { return pops_.is_open(); }
  /// Without what only the socket knows.
  ClientInfo info() const;
  /// Ends a blocking command without a reply, and all subscriptions. No further command is run.
  void close();

  /// A blocking command has found nothing, and no call is being made.
  bool parked() const { return context_.awaited.is_parked(); }
  /// Precondition: the session is parked among the Waiters.
  void wake(Waiters::Wake wake) { blocking_.wake(std::move(wake)); }
  /// Ends the blocking command with that error, or as a timeout if it is empty.
  void unblock(const std::string& error) { blocking_.unblock(error); }
  /// The client waits for messages, or for the lines of MONITOR.
  bool subscribed() const { return subscriptions_.has_any() || context_.host.monitor.has(id()); }
  bool only_listens() const { return subscriptions_.only_listens(); }
  Protocol protocol() const { return context_.replies.protocol(); }
  void deliver(const Subscriptions::Delivery& delivery) { subscriptions_.deliver(delivery); }
  /// Sends encoded bytes between two replies.
  void send_unasked(std::string_view bytes);
  /// While a call is in flight, they are left until its reply has been written.
  void send_invalidations() {
    if (!waiting() || parked()) tracking_.send_invalidations();
  }
  /// Takes ObjectEvent::Kind::UserChanged. Returns false if the client must be disconnected.
  bool on_user_changed(std::string_view user, std::string_view record, std::uint64_t revision) {
    return access_.on_user_changed(user, record, revision);
  }
  /// An RDB file is being written into the output.
  bool downloads() const { return download_.is_writing(); }

 private:
  // Reading requests.
  std::optional<Ask> next_ask();
  bool take_request();
  ParsedCommand classify(WordViews words);
  bool is_plain_data(const ParsedCommand& command) const;
  bool runs_ahead(const ParsedCommand& command) const;

  // Dispatching to the DataQueue.
  void queue_data(WordViews words, const CommandInfo* info);
  std::optional<Ask> ask_data();
  void on_data(std::optional<ByteView> value);

  // Dispatching to the other classes.
  void run(ParsedCommand command);
  bool refuses_words(const OwnCommand& command, const Words& words);
  void run_own(const OwnCommand& command, Words words);
  void pass_answer(AwaitedCall::Step& step, std::optional<ByteView> value);
  void reset();
  void leave_services();

  RequestParser parser_;
  /// The latest command's name and what was found for it, since most pipelines repeat one.
  std::string last_name_;
  const OwnCommand* last_own_ = nullptr;
  const CommandInfo* last_info_ = nullptr;
  bool pauses_ = false;
  DataQueue data_;

  // Each of these refers only to members above it.
  CommandContext context_;
  PopTicket pops_{context_.host, id()};
  ClientTracking tracking_{context_.facts, context_.host, id()};
  ClientAccess access_{context_, parser_, tracking_};
  ClientSubscriptions subscriptions_{context_};
  BlockingCalls blocking_{context_, access_, tracking_, pops_};
  NamedCalls named_{context_, access_};
  BranchCommands branch_{context_, access_, named_};
  RdbDownload download_{context_};
  NodeCommands node_{context_, access_, tracking_, subscriptions_, branch_};
  TransactionCommands transactions_{context_, access_, tracking_, node_, {data_, pops_}};
  Admission admission_{context_, access_, transactions_, branch_};
};

}  // namespace parley::resp
