// SPDX-License-Identifier: Apache-2.0
//
// CLUSTER: one shard that has all slots. No command is redirected, and keys need not share a slot.
// With ClusterView::all_primaries, followers appear as further shards, which have the same keys.
#include <algorithm>
#include <utility>

#include "apps/kv/command_words.h"
#include "apps/kv/discovery.h"

namespace parley::resp {
namespace {

constexpr Subcommand cluster_commands[] = {{"info", 2},  {"keyslot", 3}, {"myid", 2},
                                           {"nodes", 2}, {"shards", 2},  {"slots", 2}};

struct Shard {
  std::uint64_t first_slot;
  std::uint64_t last_slot;
  const ClusterView::Node* primary;
  std::vector<const ClusterView::Node*> nodes;
};

/// The master's shard comes last. There is none without a master.
std::vector<Shard> shards_of(const ClusterView& view) {
  std::vector<Shard> shards;
  Shard rest{0, cluster_slots_count - 1, view.master(), {}};
  if (rest.primary == nullptr) return shards;
  // Just after a start no follower counts as available, and a client may keep this map for good.
  const bool knows_follower = std::ranges::any_of(view.nodes, [&](const ClusterView::Node& node) {
    return node.available && &node != rest.primary;
  });
  for (const ClusterView::Node& node : view.nodes) {
    if (view.all_primaries && (node.available || !knows_follower) && &node != rest.primary) {
      shards.push_back({rest.first_slot, rest.first_slot, &node, {&node}});
      ++rest.first_slot;
    } else {
      rest.nodes.push_back(&node);
    }
  }
  shards.push_back(std::move(rest));
  return shards;
}

CommandReply cluster_text(const std::string& text) {
  return {"txt:" + text, CommandReply::Shape::Verbatim};
}

CommandReply cluster_info(const ClusterView& view) {
  const bool works = view.master() != nullptr;
  const std::string all = std::to_string(cluster_slots_count);
  const std::string term = std::to_string(view.term);
  const std::pair<const char*, std::string> fields[] = {
      {"state", works ? "ok" : "fail"},
      {"slots_assigned", all},
      {"slots_ok", works ? all : "0"},
      {"slots_pfail", "0"},
      {"slots_fail", works ? "0" : all},
      {"known_nodes", std::to_string(view.nodes.size())},
      {"size", std::to_string(works ? shards_of(view).size() : 1)},
      {"current_epoch", term},
      {"my_epoch", term}};
  std::string text;
  for (const auto& [name, value] : fields) {
    text.append("cluster_").append(name).append(":").append(value).append("\r\n");
  }
  return cluster_text(text);
}

/// Clients connect to every node that is listed, so unavailable ones are left out, as in Redis.
CommandReply slots_entry(const ClusterView& view, const Shard& shard) {
  CommandReply::Array range{number_reply(shard.first_slot), number_reply(shard.last_slot)};
  const auto add = [&](const ClusterView::Node& node) {
    range.push_back({CommandReply::Array{bulk_reply(node.host),
                                         number_reply(node.port),
                                         bulk_reply(view.id_of(node)),
                                         {CommandReply::Map{}}}});
  };
  add(*shard.primary);
  for (const ClusterView::Node* const node : shard.nodes) {
    if (node != shard.primary && node->available) add(*node);
  }
  return {std::move(range)};
}

CommandReply shards_entry(const ClusterView& view, const Shard& shard) {
  CommandReply::Array nodes;
  for (const ClusterView::Node* const listed : shard.nodes) {
    const ClusterView::Node& node = *listed;
    const bool is_self = &node == &view.nodes[view.self];
    const bool is_master = &node == shard.primary;
    nodes.push_back({CommandReply::Map{
        {bulk_reply("id"), bulk_reply(view.id_of(node))},
        {bulk_reply("port"), number_reply(node.port)},
        {bulk_reply("ip"), bulk_reply(node.host)},
        {bulk_reply("endpoint"), bulk_reply(node.host)},
        {bulk_reply("role"), bulk_reply(is_master ? "master" : "replica")},
        {bulk_reply("replication-offset"), number_reply(is_self ? view.offset : 0)},
        {bulk_reply("health"), bulk_reply(is_master || node.available ? "online" : "fail")}}});
  }
  const CommandReply::Array slots{number_reply(shard.first_slot), number_reply(shard.last_slot)};
  return {
      CommandReply::Map{{bulk_reply("slots"), {slots}}, {bulk_reply("nodes"), {std::move(nodes)}}}};
}

std::string cluster_node_line(const ClusterView& view, const ClusterView::Node& node,
                              const Shard& shard) {
  const ClusterView::Node& master = *shard.primary;
  const std::string slots =
      std::to_string(shard.first_slot) + '-' + std::to_string(shard.last_slot);
  const bool is_master = &node == &master;
  const bool is_up = is_master || node.available;
  return view.id_of(node) + " " + node.host + ":" + std::to_string(node.port) + "@0 " +
         (&node == &view.nodes[view.self] ? "myself," : "") + (is_master ? "master" : "slave") +
         (is_up ? " " : ",fail ") + (is_master ? "-" : view.id_of(master)) + " 0 0 " +
         std::to_string(view.term) + (is_up ? " connected" : " disconnected") +
         (is_master ? " " + slots : "") + "\n";
}

}  // namespace

std::optional<CommandReply> ClusterView::refusal_of_all_keys() const {
  const Node* const primary = master();
  if (!all_primaries || primary == &nodes[self]) return std::nullopt;
  if (primary == nullptr) return failure("CLUSTERDOWN " + unready_because);
  return failure("ERR all primaries have the same keys; use SCAN, or send this command only to " +
                 primary->host + ':' + std::to_string(primary->port));
}

/// The Redis Cluster specification: CRC-16/XMODEM of the key, or of its hash tag.
std::uint64_t cluster_slot_of(std::string_view key) {
  const std::size_t open = key.find('{');
  const std::size_t close = key.find('}', open);
  if (close != std::string_view::npos && close > open + 1) {
    key = key.substr(open + 1, close - open - 1);
  }
  std::uint32_t crc = 0;
  for (const char c : key) {
    crc ^= std::uint32_t{static_cast<unsigned char>(c)} << 8;
    for (int bit = 0; bit < 8; ++bit) crc = (crc << 1) ^ ((crc & 0x8000) != 0 ? 0x11021 : 0);
  }
  return crc % cluster_slots_count;
}

CommandReply cluster_support_disabled() {
  return failure("ERR This instance has cluster support disabled");
}

CommandReply answer_cluster_disabled(const Words& words, bool like_valkey) {
  // A server checks the number of arguments first. It knows more subcommands than this port.
  const bool is_known = std::ranges::any_of(
      cluster_commands, [&](const Subcommand& each) { return equal_words(each.name, words[1]); });
  if (auto refusal = is_known ? check_subcommand(words, cluster_commands) : std::nullopt)
    return *std::move(refusal);
  if (like_valkey && equal_words(words[1], "KEYSLOT"))
    return number_reply(cluster_slot_of(words[2]));
  return cluster_support_disabled();
}

CommandReply answer_cluster(const ClusterView& view, const Words& words) {
  if (auto refusal = check_subcommand(words, cluster_commands)) return *std::move(refusal);
  const auto is = [&](std::string_view name) { return equal_words(words[1], name); };
  if (is("KEYSLOT")) return number_reply(cluster_slot_of(words[2]));
  if (is("MYID")) return bulk_reply(view.id_of(view.nodes[view.self]));
  if (is("INFO")) return cluster_info(view);
  // The error makes a client ask the next node. redis-py 4 removes the code, and then does that
  // only if the rest of the text has one.
  const std::vector<Shard> shards = shards_of(view);
  if (shards.empty()) return failure("CLUSTERDOWN " + view.unready_because + " (MASTERDOWN)");
  if (!is("NODES")) {
    CommandReply::Array entries;
    for (const Shard& shard : shards)
      entries.push_back((is("SLOTS") ? slots_entry : shards_entry)(view, shard));
    return {std::move(entries)};
  }
  std::string text;
  for (const Shard& shard : shards) {
    for (const ClusterView::Node* const node : shard.nodes)
      text += cluster_node_line(view, *node, shard);
  }
  return cluster_text(text);
}

}  // namespace parley::resp
