// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/session/client_command.h"

#include <algorithm>
#include <utility>

#include "apps/kv/client_control.h"
#include "apps/kv/client_list.h"
#include "apps/kv/command_words.h"

namespace parley::resp {
namespace {

constexpr Subcommand client_commands[] = {
    {"caching", 3},   {"capa", -3},        {"getname", 2},  {"getredir", 2}, {"id", 2},
    {"info", 2},      {"kill", -3},        {"list", -2},    {"no-evict", 3}, {"no-touch", 3},
    {"on-outage", 3}, {"pause", -3},       {"reply", 3},    {"setinfo", 4},  {"setname", 3},
    {"tracking", -3}, {"trackinginfo", 2}, {"unblock", -3}, {"unpause", 2}};

/// The running command has left the buffers, and counts with the size that it had there.
void add_running_command(ClientInfo& client, const Words& words) {
  CommandReply::Array request(words.size());
  std::ranges::transform(words, request.begin(), bulk_reply);
  std::string encoded;
  append_reply(encoded, {std::move(request)}, Protocol::Resp2);
  client.requests_bytes += encoded.size();
  client.last_command = lower_case(words[0] + '|' + words[1]);
}

CommandReply answer_client_info(const CommandContext& context) {
  ClientInfo own = context.host.with_socket_info(context.describe());
  add_running_command(own, {"client", "info"});
  return {"txt:" + client_lines({own}, context.facts), CommandReply::Shape::Verbatim};
}

CommandReply answer_client_list(const CommandContext& context, const Consultation& asked) {
  const std::uint64_t id = context.client.id();
  std::vector<ClientInfo> clients = context.host.clients();
  for (ClientInfo& each : clients) {
    if (each.id == id) add_running_command(each, asked.words);
  }
  return list_clients(context.facts, std::move(clients), asked.words, items_in(asked.peers),
                      {id, asked.names_known_user()});
}

CommandReply answer_client_control(CommandContext& context, const Consultation& asked) {
  if (asked.has_stored_pause() && asked.stored != ok_reply()) return asked.stored.value();
  ControlCaller caller{context.client.id(), asked.names_known_user()};
  const CommandReply own = control_local_clients(context.facts, context.host, asked.words, caller);
  if (caller.is_killed) context.replies.close_after_output();
  return control_reply(asked.words, own, items_in(asked.peers));
}

}  // namespace

CommandReply answer_client(CommandContext& context, ClientAccess& access, ClientTracking& tracking,
                           const Consultation& asked) {
  const Words& words = asked.words;
  if (auto refusal = check_subcommand(words, client_commands)) return *std::move(refusal);
  ClientProfile& client = context.client;
  const std::string name = lower_case(words[1]);
  if (name == "id") return number_reply(client.id());
  if (name == "info") return answer_client_info(context);
  if (name == "list") return answer_client_list(context, asked);
  if (controls_clients(words)) return answer_client_control(context, asked);
  if (name == "caching") return tracking.choose_caching(words[2]);
  if (name == "getredir") return {tracking.redirect()};
  if (name == "trackinginfo") return tracking.describe();
  if (name == "tracking") {
    CommandReply result = tracking.configure(asked);
    access.update_caller();
    return result;
  }
  if (name == "reply") return failure("ERR CLIENT REPLY is not allowed inside a transaction");
  if (name == "getname") return client.name().empty() ? CommandReply{} : bulk_reply(client.name());
  if (name == "setinfo") return client.set_library(words[2], words[3]);
  if (name == "setname") return client.set_name(words[2]);
  if (name == "capa") {
    for (const std::string& word : words) {
      if (equal_words(word, "REDIRECT")) client.accept_redirects();
    }
    return ok_reply();
  }
  if (name == "on-outage") {
    const bool closes = equal_words(words[2], "CLOSE");
    if (!closes && !equal_words(words[2], "ERROR"))
      return failure("ERR CLIENT ON-OUTAGE: expected CLOSE or ERROR");
    context.replies.choose_closing_on_outage(closes);
    return ok_reply();
  }
  // Nothing is ever evicted.
  const bool known = equal_words(words[2], "ON") || equal_words(words[2], "OFF");
  return known ? ok_reply() : failure("ERR syntax error");
}

}  // namespace parley::resp
