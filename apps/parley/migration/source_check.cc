// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/migration/source_check.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "apps/parley/migration/change_watch.h"
#include "apps/parley/migration/source_settings.h"
#include "apps/text/quantity.h"
#include "core/text/text.h"

namespace parley::migration {
namespace {

/// The flags of a command; nullopt if the server says that it has no such command.
std::optional<Words> flags_of_command(RedisConnection& server, const std::string& name) {
  server.send({"COMMAND", "INFO", name});
  const CommandReply reply = server.read_reply();
  if (reply_items(reply).empty()) return Words{};
  const std::span<const CommandReply> facts = reply_items(reply_items(reply)[0]);
  if (facts.size() < 3) return std::nullopt;
  Words flags;
  for (const CommandReply& flag : reply_items(facts[2])) flags.push_back(reply_string(flag));
  return flags;
}

/// Leaves out the commands of administrators and replicas, which no application needs.
std::set<std::string> missing_commands_of(SourceServers& source, RedisConnection& node) {
  std::set<std::string> missing;
  for (std::size_t shard = 0; shard < source.size(); ++shard) {
    for (const auto& [name, counts] : command_statistics_of(source[shard])) {
      if (counts.starts_with("calls=0,") || flags_of_command(node, name.substr(0, name.find('|'))))
        continue;
      const Words flags = flags_of_command(source[shard], name).value_or(Words{});
      if (!std::ranges::contains(flags, std::string_view{"admin"})) missing.insert(printable(name));
    }
  }
  return missing;
}

struct SourceTotals {
  std::int64_t data_bytes = 0;  ///< An estimate of what Parley charges.
  std::int64_t clients = 0;     ///< Of the shard that has most, since each client uses all shards.
  std::int64_t scripts = 0;
};

/// Redis's size of its data leaves out most of what it spends on each key.
std::int64_t charge_per_key(const Served& served) {
  RedisMirror store{served};
  const std::uint64_t before = store.memory_used();
  store.run({0, {"set", "", ""}});
  return static_cast<std::int64_t>(store.memory_used() - before);
}

SourceTotals totals_of(SourceServers& source, std::int64_t key_bytes) {
  SourceTotals totals;
  for (std::size_t shard = 0; shard < source.size(); ++shard) {
    const CommandReply info = source[shard].require({"INFO"});
    const auto number = [&](const char* name) { return leading_number(info_field(info, name)); };
    totals.data_bytes += number("used_memory_dataset");
    for (std::int64_t database = 0; database < cluster_databases_count; ++database) {
      const std::string counts = info_field(info, fmt::format("db{}", database));
      totals.data_bytes += key_bytes * leading_number(counts.substr(counts.find('=') + 1));
    }
    totals.clients = std::max(totals.clients, number("connected_clients"));
    totals.scripts = std::max(totals.scripts, number("number_of_cached_scripts"));
  }
  return totals;
}

void check_capacity(const SourceTotals& totals, RedisConnection& node,
                    std::vector<std::string>& findings) {
  const std::int64_t quota = leading_number(setting_of(node, "maxmemory").value_or(""));
  if (quota > 0 && totals.data_bytes > quota) {
    findings.push_back(fmt::format(
        "the source's data takes about {} MiB in Parley, and may not fit into the quota of {} MiB; "
        "raise memory_quota in [resp]",
        totals.data_bytes >> 20, quota >> 20));
  }
  const std::int64_t clients_max = leading_number(setting_of(node, "maxclients").value_or(""));
  if (clients_max > 0 && totals.clients > clients_max) {
    findings.push_back(
        fmt::format("the source has {} clients, and a node accepts {}; raise clients_max in [resp]",
                    totals.clients, clients_max));
  }
  if (setting_of(node, "maxmemory-policy").value_or("noeviction") != "noeviction") {
    findings.emplace_back(
        "the cluster has cache databases, and a key that it evicts during the import counts as a "
        "difference");
  }
}

}  // namespace

std::vector<std::string> check_source(const Served& served, SourceServers& source,
                                      const client::Options& cluster) {
  std::vector<std::string> findings;
  const std::unique_ptr<RedisConnection> node = connect_to_cluster(cluster);
  if (const std::set<std::string> missing = missing_commands_of(source, *node); !missing.empty()) {
    findings.push_back(fmt::format("the source's clients have used commands that Parley lacks: {}",
                                   fmt::join(missing, ", ")));
  }
  if (const std::int64_t last = *source.databases().rbegin(); last >= cluster_databases_count) {
    findings.push_back(fmt::format(
        "the source has keys in database {}, and Parley has only 0 to {}; move them with SWAPDB",
        last, cluster_databases_count - 1));
  }
  const SourceTotals totals = totals_of(source, charge_per_key(served));
  check_capacity(totals, *node, findings);
  if (totals.scripts > 0) {
    findings.push_back("the source has " + quantity(totals.scripts, "cached script") +
                       " that cannot be copied; clients must load scripts again after NOSCRIPT");
  }
  if (const Status opened = ChangeWatch{source, cluster, true}.open_source(); !opened) {
    findings.push_back("the cut-over will read all keys, because CLIENT TRACKING cannot be used: " +
                       opened.error().message);
  }
  return findings;
}

}  // namespace parley::migration
