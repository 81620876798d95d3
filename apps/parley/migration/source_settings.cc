// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/source_settings.h"

#include "apps/parley/migration/key_content.h"
#include "apps/parley/migration/source_servers.h"
#include "apps/service/resp_settings.h"
#include "core/text/text.h"

namespace parley::migration {
namespace {

// Each of these returns a sentence on the difference, or nothing.

std::string difference_in_mode(const SourceServers& source, const RespSettings& resp) {
  if (source.is_cluster() != resp.is_standalone) return {};
  return fmt::format(
      "the source is {}; set mode = \"{}\" in [resp] and run `parley apply` before you switch the "
      "applications",
      source.is_cluster()
          ? "a Redis Cluster, but Cluster clients cannot use this store"
          : "a standalone server, but this store presents itself as a Redis Cluster",
      source.is_cluster() ? "cluster" : "standalone");
}

std::string difference_in_notifications(const Served& served, RedisConnection& server,
                                        RedisConnection& node, bool may_change) {
  const std::string name = "notify-keyspace-events";
  const std::optional<std::string> theirs = setting_of(server, name);
  if (!theirs) {
    return "the setting " + name +
           " is unknown, because the source refuses CONFIG GET; if your applications subscribe to "
           "keyspace notifications, set it in the cluster with CONFIG SET";
  }
  const std::string found =
      fmt::format("the setting {} is {} at the source", name, quoted_word(*theirs));
  // An empty store writes the letters in the order of the cluster.
  RedisMirror store{served};
  if (is_error_reply(store.run({0, {"parley.configure", name, *theirs}})))
    return found + ", and Parley lacks some of these events; set the others with CONFIG SET";
  MirrorPipeline settings{store, 0};
  settings.send({"PARLEY.SETTINGS"});
  const std::string wanted = reply_field(settings.read_reply(), name);
  const std::string ours = setting_of(node, name).value_or("");
  if (ours == wanted) return {};
  if (!ours.empty()) return found + ", but " + quoted_word(ours) + " in the cluster";
  if (!may_change) return {};
  node.require({"CONFIG", "SET", name, wanted});
  if (!node.status()) return found + ", and cannot be copied: " + node.status().error().message;
  fmt::print(stderr, "copied the setting {}\n", name);
  return {};
}

std::string difference_in_eviction(SourceServers& source, RedisConnection& node) {
  const std::string none = "noeviction";
  const CommandReply info = source[0].require({"INFO"});
  std::string theirs = printable(info_field(info, "maxmemory_policy"));
  if (theirs.empty() || info_field(info, "maxmemory") == "0") theirs = none;
  std::set<std::int64_t> databases = source.databases();
  if (databases.size() > 1 && info_field(info, "db0").empty()) databases.erase(0);
  const std::string policy = setting_of(node, "maxmemory-policy").value_or(none);
  const std::string caches = ',' + setting_of(node, "maxmemory-databases").value_or("") + ',';
  std::string list;
  std::string difference;
  for (const std::int64_t database : databases) {
    list += fmt::format("{}{}", list.empty() ? "" : ",", database);
    const std::string& ours = !caches.contains(fmt::format(",{},", database)) ? none : policy;
    if (ours == theirs || !difference.empty()) continue;
    difference = fmt::format(
        "the setting maxmemory-policy is {} at the source, but {} for database {} of the cluster",
        theirs, ours, database);
  }
  if (difference.empty() || theirs == none) return difference;
  return fmt::format(
      "{}; to let Parley evict any such key, run `CONFIG SET maxmemory-databases {} "
      "maxmemory-policy {}` after the import",
      difference, list, theirs);
}

std::string difference_in_timeout(RedisConnection& server, RedisConnection& node) {
  const std::int64_t ours = leading_number(setting_of(node, "timeout").value_or(""));
  const std::int64_t theirs = leading_number(setting_of(server, "timeout").value_or(""));
  if (ours == 0 || (theirs > 0 && theirs <= ours)) return {};
  return fmt::format(
      "the setting timeout closes idle connections after {} s only in the cluster; change "
      "idle_timeout in [resp]",
      ours);
}

}  // namespace

std::optional<std::string> setting_of(RedisConnection& server, const std::string& name) {
  server.send({"CONFIG", "GET", name});
  const CommandReply reply = server.read_reply();
  if (reply_items(reply).size() != 2) return std::nullopt;
  return reply_field(reply, name);
}

std::vector<std::string> reconcile_settings(const Served& served, const RedisAddress& source,
                                            const client::Options& cluster, bool may_change) {
  SourceServers servers{source};
  const std::unique_ptr<RedisConnection> node = connect_to_cluster(cluster);
  std::vector<std::string> differences;
  if (servers.status() && node->status()) {
    differences = {difference_in_mode(servers, resp_of(served.deployment())),
                   difference_in_eviction(servers, *node), difference_in_timeout(servers[0], *node),
                   difference_in_notifications(served, servers[0], *node, may_change)};
  }
  std::erase(differences, std::string{});
  if (const Status read = servers.status() ? node->status() : servers.status(); !read)
    differences.push_back("the settings could not be compared: " + read.error().message);
  return differences;
}

}  // namespace parley::migration
