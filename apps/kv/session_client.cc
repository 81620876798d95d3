// SPDX-License-Identifier: Apache-2.0
//
// Session: the subcommands of CLIENT that concern other connections of this node.
#include <algorithm>
#include <set>
#include <utility>

#include "apps/kv/command_words.h"
#include "apps/kv/session.h"

namespace parley::resp {
namespace {

std::string client_flags(const ClientInfo& client) {
  std::string flags;
  if (client.channels + client.patterns > 0) flags += 'P';
  if (client.queued) flags += 'x';
  if (client.blocked) flags += 'b';
  return flags.empty() ? "N" : flags;
}

/// The fields of Redis 7, in its order. Those of buffers that Parley does not have are 0.
CommandReply client_lines(const std::vector<ClientInfo>& clients, const std::string& port_address) {
  std::string text = "txt:";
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
        {"ssub", "0"},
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
        {"user", "default"},
        {"redir", "-1"},
        {"resp", number(client.protocol)},
        {"lib-name", client.library_name},
        {"lib-ver", client.library_version}};
    for (const auto& [name, value] : fields) text.append(name).append("=").append(value) += ' ';
    text.back() = '\n';
  }
  return {std::move(text), CommandReply::Shape::Verbatim};
}

/// Keeps the clients of that type. Returns an error if there is no such type.
std::optional<CommandReply> keep_client_type(std::vector<ClientInfo>& clients,
                                             const std::string& type) {
  const std::string name = lower_case(type);
  if (name != "normal" && name != "pubsub" && name != "master" && name != "replica" &&
      name != "slave") {
    return failure("ERR Unknown client type " + quoted_word(type));
  }
  std::erase_if(clients, [&](const ClientInfo& client) {
    return name != (client.channels + client.patterns > 0 ? "pubsub" : "normal");
  });
  return std::nullopt;
}

/// Applies one filter of CLIENT KILL. Returns an error if it is malformed.
std::optional<CommandReply> keep_clients(std::vector<ClientInfo>& clients, std::string_view filter,
                                         const std::string& value, const PortFacts& facts) {
  if (equal_words(filter, "TYPE")) return keep_client_type(clients, value);
  if (equal_words(filter, "ID")) {
    const std::int64_t id = integer_of(value).value_or(0);
    if (id < 1) return failure("ERR client-id should be greater than 0");
    std::erase_if(clients, [&](const auto& each) { return std::cmp_not_equal(each.id, id); });
  } else if (equal_words(filter, "ADDR")) {
    std::erase_if(clients, [&](const auto& each) { return each.address != value; });
  } else if (equal_words(filter, "LADDR")) {
    if (value != facts.address) clients.clear();
  } else if (!equal_words(filter, "USER")) {
    return failure("ERR syntax error");
  } else if (value != "default") {
    return failure("ERR No such user " + quoted_word(value));
  }
  return std::nullopt;
}

}  // namespace

ClientInfo Session::info() const {
  return {
      .id = id_,
      .address = peer_,
      .name = name_,
      .library_name = library_name_,
      .library_version = library_version_,
      .last_command =
          last_own_ == nullptr && last_info_ == nullptr ? "NULL" : lower_case(last_name_),
      .protocol = static_cast<int>(protocol_),
      .database = database_,
      .channels = host_.subscriptions.count_of(id_, Subscriptions::channels),
      .patterns = host_.subscriptions.count_of(id_, Subscriptions::patterns),
      .queued = transaction_.is_open() ? std::optional{transaction_.items().size()} : std::nullopt,
      .queued_bytes = transaction_.bytes(),
      .blocked = parked()};
}

CommandReply Session::client_info() {
  ClientInfo own = host_.with_socket_info(info());
  own.last_command = "client|info";
  return client_lines({own}, facts_.address);
}

/// CLIENT LIST [TYPE type | ID id ...]
CommandReply Session::list_clients(const Words& words) {
  std::vector<ClientInfo> clients = host_.clients();
  for (ClientInfo& each : clients) {
    if (each.id == id_) each.last_command = "client|list";
  }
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
  return client_lines(clients, facts_.address);
}

/// CLIENT KILL address, or CLIENT KILL filter value ...
CommandReply Session::kill_clients(const Words& words) {
  constexpr std::size_t words_max = 64;
  const bool by_address = words.size() == 3;
  const Words filters =
      by_address ? Words{"ADDR", words[2], "SKIPME", "no"} : Words{words.begin() + 2, words.end()};
  if (filters.size() % 2 == 1 || filters.size() > words_max) return failure("ERR syntax error");
  std::vector<ClientInfo> clients = host_.clients();
  bool skips_self = true;
  for (std::size_t i = 0; i < filters.size(); i += 2) {
    const std::string& value = filters[i + 1];
    if (equal_words(filters[i], "SKIPME")) {
      skips_self = equal_words(value, "yes");
      if (!skips_self && !equal_words(value, "no")) return failure("ERR syntax error");
    } else if (auto refusal = keep_clients(clients, filters[i], value, facts_)) {
      return *std::move(refusal);
    }
  }
  if (skips_self) std::erase_if(clients, [&](const ClientInfo& each) { return each.id == id_; });
  for (const ClientInfo& client : clients) {
    if (client.id == id_) {
      closing_ = true;
    } else {
      host_.disconnect(client.id);
    }
  }
  if (!by_address) return number_reply(clients.size());
  return clients.empty() ? failure("ERR No such client") : ok_reply();
}

/// CLIENT UNBLOCK id [TIMEOUT | ERROR]
CommandReply Session::unblock_client(const Words& words) {
  const bool with_error = words.size() == 4 && equal_words(words[3], "ERROR");
  if (words.size() > 4) return failure("ERR syntax error");
  if (words.size() == 4 && !with_error && !equal_words(words[3], "TIMEOUT")) {
    return failure("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
  }
  const std::optional<std::int64_t> id = integer_of(words[2]);
  if (!id) return not_an_integer();
  const auto client = static_cast<std::uint64_t>(*id);
  if (!host_.waiters.is_parked(client)) return number_reply(0);
  host_.unblock(client, with_error ? "UNBLOCKED client unblocked via CLIENT UNBLOCK" : "");
  return number_reply(1);
}

}  // namespace parley::resp
