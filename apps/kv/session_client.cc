// SPDX-License-Identifier: Apache-2.0
//
// Session: the subcommands of CLIENT that concern other connections of this node.
#include <algorithm>
#include <utility>

#include "apps/kv/client_list.h"
#include "apps/kv/command_words.h"
#include "apps/kv/session.h"

namespace parley::resp {
namespace {

/// The running command has left the buffers, and counts with the size that it had there.
void add_running_command(ClientInfo& client, const Words& words) {
  CommandReply::Array request(words.size());
  std::ranges::transform(words, request.begin(), bulk_reply);
  std::string encoded;
  append_reply(encoded, {std::move(request)}, Protocol::Resp2);
  client.requests_bytes += encoded.size();
  client.last_command = lower_case(words[0] + '|' + words[1]);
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
  } else {
    std::erase_if(clients, [&](const auto& each) { return each.user != value; });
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
      .shard_channels = host_.subscriptions.count_of(id_, Subscriptions::shard_channels),
      .queued = transaction_.is_open() ? std::optional{transaction_.items().size()} : std::nullopt,
      .queued_bytes = transaction_.bytes(),
      .blocked = parked(),
      .monitors = host_.monitor.has(id_),
      .user = login_.name(),
      .redirect = tracking_.redirect()};
}

CommandReply Session::client_info() {
  ClientInfo own = host_.with_socket_info(info());
  add_running_command(own, {"client", "info"});
  return {"txt:" + client_lines({own}, facts_.address), CommandReply::Shape::Verbatim};
}

CommandReply Session::client_list(const Consultation& asked) {
  std::vector<ClientInfo> clients = host_.clients();
  for (ClientInfo& each : clients) {
    if (each.id == id_) add_running_command(each, asked.words);
  }
  return list_clients(facts_, std::move(clients), asked.words, items_in(asked.peers));
}

CommandReply Session::pause_clients(const Words& words) {
  CommandReply result = host_.pause.begin(words, host_.steady_time());
  host_.review_pause();
  return result;
}

/// CLIENT UNPAUSE always runs, so that a pause can be ended.
bool Session::is_paused(const Judged& command) const {
  if (!host_.pause.ends_at() || command.refusal || !authenticated_ || pipeline_.refuses_calls())
    return false;
  const bool holds_reads = host_.pause.holds_reads();
  const Object& store = host_.replica() == nullptr ? facts_.object : *host_.replica();
  if (command.own == nullptr)
    return holds_reads || (!transaction_.is_open() && ClientPause::may_write(store, command.words));
  using Id = OwnCommandId;
  const Id id = command.own->id;
  if (holds_reads) return id != Id::Client || !equal_words(command.words.back(), "UNPAUSE");
  if (id != Id::Exec) return id == Id::Call || id == Id::Push;
  return std::ranges::any_of(transaction_.items(), [&](const Transaction::Item& item) {
    return !item.own && ClientPause::may_write(store, words_of(item));
  });
}

void Session::show_to_monitors(std::span<const std::string> words) {
  if (!host_.monitor.empty() && !host_.monitor.has(id_))
    host_.monitor.show(host_, database_, peer_, words);
}

/// CLIENT KILL address, or CLIENT KILL filter value ...
CommandReply Session::kill_clients(const Consultation& asked) {
  const Words& words = asked.words;
  const bool has_user = asked.stored && !items_in(*asked.stored).empty();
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
    } else if (equal_words(filters[i], "USER") && value != default_user && !has_user) {
      return failure("ERR No such user " + quoted_word(value));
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
