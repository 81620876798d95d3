// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/stopped_peers.h"

#include "apps/kv/command_words.h"
#include "core/api/configuration.h"
#include "core/kernel/wires.h"

namespace parley::resp {
namespace {

/// Whether these nodes could serve the instance, with the help of members that are never asked.
bool may_serve_apart(const ObjectService& service, InstanceId instance, const PrincipalSet& peers,
                     const PrincipalSet& nodes) {
  const SharedMembership membership = service.driver().membership(instance);
  const ObjectEntry* const object = service.tables().deployment.object(instance);
  if (membership == nullptr || object == nullptr) return true;
  const PrincipalSet& members = membership->members;
  const Wire* const master = wire_from(port_configuration, object->wires);
  return !peers.includes(members - PrincipalSet{service.self()}) ||
         2 * (nodes & members).size() >= members.size() ||
         (master != nullptr && may_serve_apart(service, master->to, peers, nodes));
}

}  // namespace

/// Programs of release 0.3.0 expect a count from KILL and UNBLOCK while a node is down, and it is
/// true without that node. The OK of a pause would not be, because the node may return at any time.
bool can_skip_stopped(const ObjectService& service, InstanceId object, const Words& command,
                      const PrincipalSet& peers, const PrincipalSet& stopped) {
  return (equal_words(command[1], "KILL") || equal_words(command[1], "UNBLOCK")) &&
         !may_serve_apart(service, object, peers, stopped);
}

void StoppedPeers::note_skipped(const PrincipalSet& peers, Duration now) {
  peers.for_each([&](PrincipalId peer) { skipped_at_[peer] = now; });
}

void StoppedPeers::keep_only(const PrincipalSet& peers) {
  std::erase_if(skipped_at_, [&](const auto& each) { return !peers.contains(each.first); });
}

std::optional<Words> StoppedPeers::fence_for(PrincipalId peer, Duration now) const {
  const auto found = skipped_at_.find(peer);
  if (found == skipped_at_.end()) return std::nullopt;
  return Words{"FENCE", std::to_string((now - found->second) / 1ms)};
}

void StoppedPeers::note_fenced(PrincipalId peer, Duration asked_at) {
  if (const auto found = skipped_at_.find(peer);
      found != skipped_at_.end() && found->second <= asked_at)
    skipped_at_.erase(found);
}

bool is_fence(const Words& question) {
  return question.size() == 2 && question[0] == "FENCE" && integer_of(question[1]);
}

CommandReply fence_clients(SessionHost& host, const Words& question) {
  std::vector<ClientInfo> clients = host.clients();
  const std::int64_t age_min_ms = integer_of(question[1]).value();
  std::erase_if(clients, [&](const ClientInfo& client) { return client.age / 1ms < age_min_ms; });
  for (const ClientInfo& client : clients) host.disconnect(client.id);
  return number_reply(clients.size());
}

}  // namespace parley::resp
