// SPDX-License-Identifier: Apache-2.0
//
// Session: the subcommands of CLIENT that concern other connections.
#include <algorithm>
#include <utility>

#include "apps/kv/client_control.h"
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
      .redirect = tracking_.redirect(),
      .watched_keys = transaction_.watched().size(),
      .takes_redirects = takes_redirects_,
      .is_read_only = is_read_only_ && facts_.like_valkey};
}

CommandReply Session::client_info() {
  ClientInfo own = host_.with_socket_info(info());
  add_running_command(own, {"client", "info"});
  return {"txt:" + client_lines({own}, facts_), CommandReply::Shape::Verbatim};
}

CommandReply Session::client_list(const Consultation& asked) {
  std::vector<ClientInfo> clients = host_.clients();
  for (ClientInfo& each : clients) {
    if (each.id == id_) add_running_command(each, asked.words);
  }
  return list_clients(facts_, std::move(clients), asked.words, items_in(asked.peers),
                      {id_, asked.names_known_user()});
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

CommandReply Session::control_clients(const Consultation& asked) {
  const Words& words = asked.words;
  ControlCaller caller{id_, asked.names_known_user()};
  const CommandReply own = control_local_clients(facts_, host_, words, caller);
  if (caller.is_killed) closing_ = true;
  return control_reply(words, own, items_in(asked.peers));
}

}  // namespace parley::resp
