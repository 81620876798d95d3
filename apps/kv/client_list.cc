// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/client_list.h"

#include "apps/kv/client_filter.h"
#include "apps/kv/command_words.h"

namespace parley::resp {

std::string client_lines(const std::vector<ClientInfo>& clients, const PortFacts& facts) {
  std::string text;
  for (const ClientInfo& client : clients) {
    const auto number = [](auto value) { return std::to_string(value); };
    const std::pair<std::string_view, std::string> fields[] = {
        {"id", number(client.id)},
        {"addr", client.address},
        {"laddr", client.local_address.empty() ? facts.address : client.local_address},
        {"fd", number(client.descriptor)},
        {"name", client.name},
        {"age", number(client.age / 1s)},
        {"idle", number(client.idle / 1s)},
        {"flags", client.flags()},
        {"capa", client.takes_redirects ? "r" : ""},
        {"db", number(client.database)},
        {"sub", number(client.channels)},
        {"psub", number(client.patterns)},
        {"ssub", number(client.shard_channels)},
        {"multi", client.queued ? number(*client.queued) : "-1"},
        {"watch", number(client.watched_keys)},
        {"qbuf", number(client.requests_bytes)},
        {"qbuf-free", "0"},
        {"argv-mem", "0"},
        {"multi-mem", number(client.queued_bytes)},
        {"rbs", "0"},
        {"rbp", "0"},
        {"obl", "0"},
        {"oll", "0"},
        {"omem", number(client.replies_bytes)},
        {"tot-mem", number(client.requests_bytes + client.replies_bytes)},
        {"events", client.replies_bytes > 0 ? "rw" : "r"},
        {"cmd", client.last_command},
        {"user", client.user},
        {"redir", number(client.redirect)},
        {"resp", number(client.protocol)},
        {"lib-name", client.library_name},
        {"lib-ver", client.library_version}};
    for (const auto& [name, value] : fields) {
      if (facts.like_valkey || (name != "capa" && name != "watch"))
        text.append(name).append("=").append(value) += ' ';
    }
    text.back() = '\n';
  }
  return text;
}

CommandReply list_clients(const PortFacts& facts, std::vector<ClientInfo> clients,
                          const Words& words, std::span<const CommandReply> peers,
                          const ControlCaller& caller) {
  const ClientFilter filter{words, facts.like_valkey};
  if (auto refusal = filter.refusal(caller.named_user_exists)) return *std::move(refusal);
  filter.apply(clients, facts, caller.id);
  constexpr std::string_view format = "txt:";
  std::string lines = std::string{format} + client_lines(clients, facts);
  for (const CommandReply& peer : peers) {
    if (text_in(peer).starts_with(format)) lines += text_in(peer).substr(format.size());
  }
  return {std::move(lines), CommandReply::Shape::Verbatim};
}

}  // namespace parley::resp
