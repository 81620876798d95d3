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

std::vector<std::pair<std::string, std::string>> switch_announcements(const std::string& name,
                                                                      const ClusterView::Node& from,
                                                                      const ClusterView::Node& to) {
  const std::string old_port = std::to_string(from.port);
  const std::string before = from.host + " " + old_port;
  const std::string after = to.host + " " + std::to_string(to.port);
  // node-redis listens to the second channel and not to the first.
  return {{"+switch-master", name + " " + before + " " + after},
          {"+slave",
           "slave " + from.host + ":" + old_port + " " + before + " @ " + name + " " + after}};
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
