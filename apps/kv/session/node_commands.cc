// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/session/node_commands.h"

#include <utility>

#include "apps/kv/access/acl_command.h"
#include "apps/kv/command_words.h"
#include "apps/kv/config_command.h"
#include "apps/kv/node_status.h"
#include "apps/kv/session/client_command.h"

namespace parley::resp {
namespace {

CommandReply hello_reply(const CommandContext& context) {
  const auto entry = [](const char* key, CommandReply value) {
    return std::pair{bulk_reply(key), std::move(value)};
  };
  return {CommandReply::Map{
      entry("server", bulk_reply(context.facts.like_valkey ? "redis" : "parley")),
      entry("version", bulk_reply(redis_version_of(context.facts))),
      entry("proto", number_reply(static_cast<std::uint64_t>(context.replies.protocol()))),
      entry("id", number_reply(context.client.id())), entry("mode", bulk_reply("standalone")),
      entry("role", bulk_reply(context.host.cluster_view().is_ready() ? "master" : "replica")),
      entry("modules", {CommandReply::Array{}})}};
}

}  // namespace

void NodeCommands::run(Consultation asked) {
  std::optional<Ask> ask = asked.ask_store(context_.facts, context_.host, access_.audit());
  if (!ask) return conclude(std::move(asked));
  context_.awaited.begin(std::move(asked), *std::move(ask));
}

void NodeCommands::on_answer(Consultation& asked, std::optional<ByteView> value) {
  std::optional<CommandReply> result = reply_if_applied(value);
  if (!result && !asked.tolerates_failure())
    return context_.replies.add(context_.reply_in(value, asked.reads));
  if (result && asked.stage == Consultation::Stage::Peers) {
    asked.peers = *std::move(result);
  } else if (result && asked.stage == Consultation::Stage::Store) {
    asked.take_stored(*std::move(result));
  }
  conclude(std::move(asked));
}

/// Runs the stages that follow the store's.
void NodeCommands::conclude(Consultation asked) {
  SessionHost& host = context_.host;
  std::optional<Ask> ask = asked.ask_peers(context_.facts, host);
  if (!ask) ask = access_.ask_password_hash(asked);
  if (ask) return context_.awaited.begin(std::move(asked), *std::move(ask));
  if (asked.command->id == OwnCommandId::Auth) return access_.authenticate(asked);
  if (asked.command->id == OwnCommandId::Hello) return hello(asked);
  context_.replies.add(answer(asked));
  if (has_subcommands(asked.command->id)) context_.recorder.count_subcommand(asked.words);
  // CONFIG SET may have evicted tracked keys.
  if (host.tracker.has_work()) send_owed_invalidations(host);
}

CommandReply NodeCommands::answer(const Consultation& asked) {
  const PortFacts& facts = context_.facts;
  SessionHost& host = context_.host;
  const Words& words = asked.words;
  using Id = OwnCommandId;
  switch (asked.command->id) {
    case Id::Acl:
      return answer_acl(facts, host, access_.login(), asked);
    case Id::Latency:
      return host.latency.answer(words, facts.commands, host.statistics);
    case Id::Ping:
      return ping(words);
    case Id::Echo:
      return bulk_reply(words[1]);
    case Id::Client:
      return answer_client(context_, access_, tracking_, asked);
    case Id::Command:
      return answer_command(facts, words);
    case Id::Config:
      return access_.audit().configure(words, asked.stored);
    case Id::Info:
      return {"txt:" + info_text(facts, host, asked, context_.client.database()),
              CommandReply::Shape::Verbatim};
    case Id::SlowLog:
      return host.slow_log.answer(words);
    case Id::CommandLog:
      return host.command_log.answer(words, host.slow_log);
    case Id::PubSub:
      return answer_pubsub(host.subscriptions, asked);
    case Id::Sentinel: {
      const ClusterView view = host.view_for(context_.client.id());
      return answer_sentinel(view, view, words);
    }
    case Id::Cluster:
      return facts.is_standalone ? answer_cluster_disabled(words, facts.like_valkey)
                                 : answer_cluster(host.view_for(context_.client.id()), words);
    case Id::Asking:
      return facts.is_standalone ? cluster_support_disabled() : ok_reply();
    case Id::Role:
      return answer_role(host.cluster_view());
    case Id::Wait:
      return answer_wait(host.cluster_view(), words);
    case Id::WaitForSync:
      return answer_waitaof(host.cluster_view(), words);
    case Id::ReadMode:
      if (facts.is_standalone && !facts.like_valkey) return cluster_support_disabled();
      context_.client.set_read_only(equal_words(words[0], "READONLY"));
      return ok_reply();
    case Id::Status:
      return branch_.status();
    case Id::Select:
      return context_.client.select(facts, words[1]);
    case Id::Unwatch:
      return ok_reply();  // TransactionCommands has forgotten the keys already.
    default:
      return failure("ERR Command not allowed inside a transaction");
  }
}

CommandReply NodeCommands::ping(const Words& words) const {
  if (words.size() > 2) return failure("ERR wrong number of arguments for 'ping' command");
  if (subscriptions_.only_listens()) {
    return {CommandReply::Array{bulk_reply("pong"), bulk_reply(words.size() == 2 ? words[1] : "")}};
  }
  return words.size() == 2 ? bulk_reply(words[1]) : CommandReply{CommandReply::Status{"PONG"}};
}

/// HELLO [version [AUTH user password] [SETNAME name]]
void NodeCommands::hello(const Consultation& asked) {
  ReplyQueue& replies = context_.replies;
  const Words& words = asked.words;
  std::optional<Protocol> protocol;
  if (words.size() > 1) {
    if (words[1] == "2") protocol = Protocol::Resp2;
    if (words[1] == "3") protocol = Protocol::Resp3;
    if (!protocol) {
      return replies.refuse(ErrorKind::Command,
                            integer_of(words[1])
                                ? "NOPROTO unsupported protocol version"
                                : "ERR Protocol version is not an integer or out of range");
    }
  }
  const std::string* name = nullptr;
  for (std::size_t i = 2; i < words.size();) {
    const std::size_t left = words.size() - i - 1;
    if (equal_words(words[i], "AUTH") && left >= 2) {
      if (!access_.log_in(words[i + 1], words[i + 2], asked)) return;
      i += 3;
    } else if (equal_words(words[i], "SETNAME") && left >= 1) {
      name = &words[i + 1];
      i += 2;
    } else {
      return replies.refuse(ErrorKind::Command,
                            "ERR Syntax error in HELLO option '" +
                                words[i].substr(0, ClientProfile::name_bytes_max) + "'");
    }
  }
  if (!access_.is_authenticated()) {
    return replies.refuse(ErrorKind::Authentication,
                          "NOAUTH HELLO must be called with the client already authenticated, "
                          "otherwise the HELLO <proto> AUTH <user> <pass> option can be used to "
                          "authenticate the client and select the RESP protocol version at the "
                          "same time");
  }
  if (name != nullptr) {
    if (const CommandReply named = context_.client.set_name(*name); named != ok_reply())
      return replies.refuse(ErrorKind::Command, std::string{error_in(named)});
  }
  if (protocol) replies.set_protocol(*protocol);
  replies.add(hello_reply(context_));
}

}  // namespace parley::resp
