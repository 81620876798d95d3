// SPDX-License-Identifier: Apache-2.0
//
// What every command of a connection needs: the port, the connection's identity, and a way to make
// a call and to reply. The state of a family of commands does not belong here. It stays in the
// class of that family, and another class that needs it takes that class in its constructor. Pure.
#pragma once

#include <functional>

#include "apps/kv/session/awaited_call.h"
#include "apps/kv/session/client_profile.h"
#include "apps/kv/session/command_recorder.h"
#include "apps/kv/session/reply_queue.h"

namespace parley::resp {

struct CommandContext {
  /// The port and the requests outlive it.
  CommandContext(const PortFacts& port_facts, SessionHost& port_host, ClientProfile profile,
                 UnansweredRequests unanswered, std::function<ClientInfo()> describe_client)
      : facts(port_facts),
        host(port_host),
        client(std::move(profile)),
        recorder(host, client),
        replies(facts, host, client.id(), unanswered, recorder),
        describe(std::move(describe_client)) {}
  CommandContext(const CommandContext&) = delete;
  CommandContext& operator=(const CommandContext&) = delete;

  const PortFacts& facts;
  SessionHost& host;
  ClientProfile client;
  CommandRecorder recorder;
  ReplyQueue replies;
  AwaitedCall awaited;
  /// The connection's line of CLIENT LIST, to which all of its classes contribute.
  std::function<ClientInfo()> describe;

  /// A call of the port's object. `reads`: the method changes no state.
  Ask call_store(Bytes method, bool reads) const {
    return {.port = port_call, .value = encode_call(call_of(facts, std::move(method), reads))};
  }
  /// What the answer to a call tells the client. This counts an error.
  CommandReply reply_in(std::optional<ByteView> answer, bool reads) const {
    return reply_of(facts, answer ? decode_result(*answer) : std::nullopt, reads, host);
  }
};

}  // namespace parley::resp
