// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/client_list.h"

#include <set>

#include "apps/kv/command_words.h"

namespace parley::resp {
namespace {

std::string client_flags(const ClientInfo& client) {
  std::string flags;
  if (client.monitors) flags += 'O';
  if (client.subscribes()) flags += 'P';
  if (client.queued) flags += 'x';
  if (client.blocked) flags += 'b';
  if (client.redirect >= 0) flags += 't';
  return flags.empty() ? "N" : flags;
}

}  // namespace

std::string client_lines(const std::vector<ClientInfo>& clients, const std::string& port_address) {
  std::string text;
  for (const ClientInfo& client : clients) {
    const auto number = [](auto value) { return std::to_string(value); };
    const std::pair<const char*, std::string> fields[] = {
        {"id", number(client.id)},
        {"addr", client.address},
        {"laddr", port_address},
        {"fd", number(client.descriptor)},
        {"name", client.name},
        {"age", number(client.age / 1s)},
        {"idle", number(client.idle / 1s)},
        {"flags", client_flags(client)},
        {"db", number(client.database)},
        {"sub", number(client.channels)},
        {"psub", number(client.patterns)},
        {"ssub", number(client.shard_channels)},
        {"multi", client.queued ? number(*client.queued) : "-1"},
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
    for (const auto& [name, value] : fields) text.append(name).append("=").append(value) += ' ';
    text.back() = '\n';
  }
  return text;
}

std::optional<CommandReply> keep_client_type(std::vector<ClientInfo>& clients,
                                             const std::string& type) {
  const std::string name = lower_case(type);
  if (name != "normal" && name != "pubsub" && name != "master" && name != "replica" &&
      name != "slave") {
    return failure("ERR Unknown client type " + quoted_word(type));
  }
  std::erase_if(clients, [&](const ClientInfo& client) {
    return name != (client.subscribes() ? "pubsub" : "normal");
  });
  return std::nullopt;
}

CommandReply list_clients(const PortFacts& facts, std::vector<ClientInfo> clients,
                          const Words& words, std::span<const CommandReply> peers) {
  if (words.size() == 4 && equal_words(words[2], "TYPE")) {
    if (auto refusal = keep_client_type(clients, words[3])) return *std::move(refusal);
  } else if (words.size() > 3 && equal_words(words[2], "ID")) {
    std::set<std::uint64_t> ids;
    for (std::size_t i = 3; i < words.size(); ++i) {
      const std::optional<std::int64_t> id = integer_of(words[i]);
      if (!id) return failure("ERR Invalid client ID");
      ids.insert(static_cast<std::uint64_t>(*id));
    }
    std::erase_if(clients, [&](const ClientInfo& each) { return !ids.contains(each.id); });
  } else if (words.size() != 2) {
    return failure("ERR syntax error");
  }
  constexpr std::string_view format = "txt:";
  std::string lines = std::string{format} + client_lines(clients, facts.address);
  for (const CommandReply& peer : peers) {
    if (text_in(peer).starts_with(format)) lines += text_in(peer).substr(format.size());
  }
  return {std::move(lines), CommandReply::Shape::Verbatim};
}

}  // namespace parley::resp
