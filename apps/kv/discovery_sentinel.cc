// SPDX-License-Identifier: Apache-2.0
//
// SENTINEL: the subcommands that clients use to discover a master.
#include <algorithm>
#include <utility>

#include "apps/kv/command_words.h"
#include "apps/kv/discovery.h"

namespace parley::resp {
namespace {

constexpr Subcommand sentinel_commands[] = {{"ckquorum", 3},  {"get-master-addr-by-name", 3},
                                            {"master", 3},    {"masters", 2},
                                            {"myid", 2},      {"replicas", 3},
                                            {"sentinels", 3}, {"slaves", 3}};

using SentinelFields = std::vector<std::pair<const char*, std::string>>;

CommandReply sentinel_entry(const ClusterView& view, const ClusterView::Node& node,
                            const std::string& name, const std::string& flags,
                            const SentinelFields& more) {
  const SentinelFields common{{"name", name},
                              {"ip", node.host},
                              {"port", std::to_string(node.port)},
                              {"runid", view.id_of(node)},
                              {"flags", flags}};
  CommandReply::Map map;
  for (const SentinelFields* fields : {&common, &more}) {
    for (const auto& [key, value] : *fields) map.emplace_back(bulk_reply(key), bulk_reply(value));
  }
  return {std::move(map)};
}

CommandReply sentinel_master(const ClusterView& view, const ClusterView& sentinels,
                             const std::string& name) {
  const ClusterView::Node* const master = view.master();
  return sentinel_entry(view, view.master_or_stand_in(), name,
                        master == nullptr ? "s_down,o_down,master,disconnected" : "master",
                        {{"role-reported", "master"},
                         {"config-epoch", std::to_string(view.term)},
                         {"num-slaves", std::to_string(view.replicas_count())},
                         {"num-other-sentinels", std::to_string(sentinels.nodes.size() - 1)},
                         {"quorum", std::to_string(view.members_count / 2 + 1)}});
}

CommandReply sentinel_replicas(const ClusterView& view) {
  const ClusterView::Node* const master = view.master();
  CommandReply::Array entries;
  for (const ClusterView::Node& node : view.nodes) {
    if (master == nullptr || &node == master || node.port == 0) continue;
    entries.push_back(sentinel_entry(view, node, node.host + ":" + std::to_string(node.port),
                                     node.available ? "slave" : "s_down,slave,disconnected",
                                     {{"role-reported", "slave"},
                                      {"master-link-status", node.available ? "ok" : "err"},
                                      {"master-host", master->host},
                                      {"master-port", std::to_string(master->port)}}));
  }
  return {std::move(entries)};
}

CommandReply sentinel_peers(const ClusterView& view) {
  CommandReply::Array entries;
  for (const ClusterView::Node& node : view.nodes) {
    if (&node == &view.nodes[view.self]) continue;
    entries.push_back(sentinel_entry(view, node, view.id_of(node),
                                     node.available ? "sentinel" : "s_down,sentinel,disconnected",
                                     {}));
  }
  return {std::move(entries)};
}

}  // namespace

CommandReply answer_sentinel(const ClusterView& view, const ClusterView& sentinels,
                             const Words& words) {
  if (auto refusal = check_subcommand(words, sentinel_commands)) return *std::move(refusal);
  const auto is = [&](std::string_view name) { return equal_words(words[1], name); };
  const std::vector<std::string> names = view.master_names();
  if (is("MYID")) return bulk_reply(view.id_of(view.nodes[view.self]));
  if (is("MASTERS")) {
    CommandReply::Array masters;
    for (const std::string& name : names) masters.push_back(sentinel_master(view, sentinels, name));
    return {std::move(masters)};
  }
  const bool is_known = std::ranges::contains(names, words[2]);
  if (is("GET-MASTER-ADDR-BY-NAME")) {
    const ClusterView::Node* const master = view.master();
    if (!is_known || master == nullptr) return {{}, CommandReply::Shape::NullArray};
    return {
        CommandReply::Array{bulk_reply(master->host), bulk_reply(std::to_string(master->port))}};
  }
  if (!is_known) {
    return failure("ERR No such master with that name: expected '" + view.deployment + "', found " +
                   quoted_word(words[2]));
  }
  if (is("MASTER")) return sentinel_master(view, sentinels, words[2]);
  if (is("SENTINELS")) return sentinel_peers(sentinels);
  if (!is("CKQUORUM")) return sentinel_replicas(view);
  if (!view.is_ready()) return failure("NOQUORUM " + view.unready_because);
  return {CommandReply::Status{"OK this node observes a working quorum"}};
}

}  // namespace parley::resp
