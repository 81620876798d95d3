// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/discovery.h"

#include <algorithm>

#include "apps/kv/command_words.h"
#include "core/base/digest.h"

namespace parley::resp {

const ClusterView::Node* ClusterView::master() const {
  if (!is_ready()) return nullptr;
  if (leader) return &nodes[*leader];
  const auto first = std::ranges::find_if(nodes, &Node::available);
  return first == nodes.end() ? nullptr : &*first;
}

const ClusterView::Node& ClusterView::master_or_stand_in() const {
  if (const Node* const serving = master()) return *serving;
  const auto has_port = [](const Node& node) { return node.port != 0; };
  const auto other = std::ranges::find_if(nodes, has_port);
  return has_port(nodes[self]) || other == nodes.end() ? nodes[self] : *other;
}

std::size_t ClusterView::replicas_count() const {
  return nodes.size() - (nodes.size() > 1 && nodes[self].port == 0 ? 2 : 1);
}

std::vector<std::string> ClusterView::master_names() const {
  // The name in Redis's sample configuration, and the default of many applications.
  constexpr const char* customary = "mymaster";
  if (deployment == customary) return {deployment};
  return {deployment, customary};
}

std::string ClusterView::id_of(const Node& node) const {
  constexpr std::size_t id_size = 40;
  Fingerprint sum;
  sum.add(view_of(deployment));
  sum.add(view_of(node.name));
  std::string id;
  while (id.size() < id_size) {
    sum.add(id.size());
    id += "0123456789abcdef"[sum.value() >> 60];
  }
  return id;
}

void MasterWatch::begin(const ClusterView& view) {
  master_.reset();
  if (view.master() != nullptr) master_ = *view.master();
}

std::vector<MasterWatch::Switch> MasterWatch::follow(
    const ClusterView& view, Duration now, const std::function<std::uint64_t()>& audience) {
  // The clients of a master that has crashed are reconnecting already, and ioredis closes for good
  // if +switch-master arrives while it asks a Sentinel. After this time they have subscribed again.
  constexpr Duration delay = 1s;
  std::vector<Switch> due;
  const ClusterView::Node* const master = view.master();
  if (master == nullptr) return due;
  const std::optional<ClusterView::Node> before = std::exchange(master_, *master);
  if (before && before->name != master->name)
    switches_.push_back({now + delay, audience(), *before, *master});
  for (; !switches_.empty() && switches_.front().due <= now; switches_.pop_front())
    due.push_back(switches_.front());
  return due;
}

std::vector<std::pair<std::string, std::string>> switch_announcements(
    const ClusterView& view, const MasterWatch::Switch& change) {
  const auto find = [&](const ClusterView::Node& node, const ClusterView::Node& otherwise) {
    const auto found = std::ranges::find(view.nodes, node.name, &ClusterView::Node::name);
    return found == view.nodes.end() ? otherwise : *found;
  };
  const ClusterView::Node from = find(change.from, change.from);
  const ClusterView::Node to = find(change.to, view.master_or_stand_in());
  const std::string old_port = std::to_string(from.port);
  const std::string before = from.host + " " + old_port;
  const std::string after = to.host + " " + std::to_string(to.port);
  const std::string moved = " " + before + " " + after;
  const std::string replica = "slave " + from.host + ":" + old_port + " " + before + " @ ";
  std::vector<std::pair<std::string, std::string>> announcements;
  for (const std::string& name : view.master_names()) {
    announcements.emplace_back("+switch-master", name + moved);
    // node-redis listens to this channel and not to the first.
    announcements.emplace_back("+slave",
                               std::string{replica}.append(name).append(" ").append(after));
  }
  return announcements;
}

/// Every node that is ready accepts writes, so to a client it is a master. Any other node answers
/// as a replica that has lost its master.
CommandReply answer_role(const ClusterView& view) {
  if (view.is_ready()) {
    return {CommandReply::Array{
        bulk_reply("master"), number_reply(view.offset), {CommandReply::Array{}}}};
  }
  return {CommandReply::Array{bulk_reply("slave"),
                              bulk_reply("?"),
                              number_reply(0),
                              bulk_reply("connect"),
                              {std::int64_t{-1}}}};
}

/// A write is acknowledged only when a majority has it, so there is nothing to wait for.
CommandReply answer_wait(const ClusterView& view, const Words& words) {
  const std::optional<std::int64_t> timeout = integer_of(words[2]);
  if (!integer_of(words[1])) return not_an_integer();
  if (!timeout) return failure("ERR timeout is not an integer or out of range");
  if (*timeout < 0) return failure("ERR timeout is negative");
  return number_reply(view.members_count / 2);
}

CommandReply answer_waitaof(const ClusterView& view, const Words& words) {
  const std::optional<std::int64_t> local = integer_of(words[1]);
  if (!local) return not_an_integer();
  if (*local != 0 && *local != 1)
    return failure("ERR value is out of range, value must between 0 and 1");
  if (integer_of(words[2]).value_or(-1) < 0)
    return failure("ERR value is out of range, must be positive");
  CommandReply replicas = answer_wait(view, {words.begin() + 1, words.end()});
  if (std::holds_alternative<CommandReply::Failure>(replicas.value)) return replicas;
  if (view.is_durable) return {CommandReply::Array{number_reply(1), replicas}};
  if (*local == 1)
    return failure("ERR WAITAOF cannot be used when numlocal is set but the store is not durable");
  return {CommandReply::Array{number_reply(0), number_reply(0)}};
}

}  // namespace parley::resp
