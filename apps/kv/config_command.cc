// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/config_command.h"

#include <algorithm>
#include <utility>

#include "apps/kv/command_words.h"
#include "apps/kv/replica_queries.h"
#include "apps/kv/store_info.h"

namespace parley::resp {
namespace {

constexpr Subcommand config_commands[] = {
    {"get", -3}, {"resetstat", 2}, {"rewrite", 2}, {"set", -4}};

/// A setting that tunes an encoding of Redis. Parley has no such encodings, and only stores it.
struct EncodingHint {
  std::string_view name;
  std::string_view alias;
  std::int64_t initial;
};
constexpr EncodingHint encoding_hints[] = {
    {"hash-max-listpack-entries", "hash-max-ziplist-entries", 512},
    {"hash-max-listpack-value", "hash-max-ziplist-value", 64},
    {"list-compress-depth", "", 0},
    {"list-max-listpack-size", "list-max-ziplist-size", -2},
    {"set-max-intset-entries", "", 512},
    {"set-max-listpack-entries", "", 128},
    {"set-max-listpack-value", "", 64},
    {"stream-node-max-bytes", "", 4'096},
    {"stream-node-max-entries", "", 100},
    {"zset-max-listpack-entries", "zset-max-ziplist-entries", 128},
    {"zset-max-listpack-value", "zset-max-ziplist-value", 64}};

struct ConfigEntry {
  std::string name;
  std::string value;
  std::string_view advice{};       ///< Why a setting cannot be changed.
  std::int64_t* number = nullptr;  ///< Where one that can be changed is kept.
  std::int64_t min = INT64_MIN;
  std::int64_t max = INT64_MAX;
  bool is_replicated = false;
};

/// `settings` is a reply to PARLEY.SETTINGS.
void add_replicated(std::vector<ConfigEntry>& all, const CommandReply& settings) {
  const auto* const map = std::get_if<CommandReply::Map>(&settings.value);
  if (map == nullptr) return;
  for (const auto& [key, value] : *map) {
    const std::string name{text_in(key)};
    std::erase_if(all, [&](const ConfigEntry& entry) { return entry.name == name; });
    all.push_back({.name = name, .value = std::string{text_in(value)}, .is_replicated = true});
  }
}

/// The settings that the store has. If its cluster version has none yet, a query waits for them.
CommandReply initial_settings(const PortFacts& facts, SessionHost& host) {
  const std::uint32_t version = host.cluster_version();
  const std::unique_ptr<Object> empty = facts.object.clone();
  if (version >= cluster_version_waits) empty->set_cluster_version(version);
  return rehearse(*empty, 0, {"PARLEY.SETTINGS"});
}

std::vector<ConfigEntry> config_entries(const PortFacts& facts, SessionHost& host,
                                        const CommandReply& settings) {
  constexpr const char* durable = "every write is logged in the store of the deployment";
  constexpr const char* no_caches = "eviction needs a backend with one log, and cluster version 7";
  SlowLog& log = host.slow_log;
  auto& [requests, replies] = host.command_log;
  std::vector<ConfigEntry> all{
      {"acllog-max-len", {}, {}, &host.denials.length, 0, DenialLog::length_max},
      {"appendfsync", "always", durable},
      {"appendonly", "yes", durable},
      {"bind", facts.address.substr(0, facts.address.rfind(':')),
       "set the node's `resp` address in the deployment"},
      {"commandlog-execution-slower-than", {}, {}, &log.threshold, -1},
      {"commandlog-large-reply-max-len", {}, {}, &replies.length, 0, SlowLog::length_max},
      {"commandlog-large-request-max-len", {}, {}, &requests.length, 0, SlowLog::length_max},
      {"commandlog-reply-larger-than", {}, {}, &replies.threshold, -1},
      {"commandlog-request-larger-than", {}, {}, &requests.threshold, -1},
      {"commandlog-slow-execution-max-len", {}, {}, &log.length, 0, SlowLog::length_max},
      {"daemonize", "no", "can't set immutable config"},
      {"databases", std::to_string(databases_count), "the number of databases is fixed"},
      {"latency-monitor-threshold", {}, {}, &host.latency.threshold_ms, 0},
      {"io-threads", std::to_string(facts.io_threads), "set [resp] io_threads in the deployment"},
      {"maxclients", std::to_string(facts.clients_max), "set [resp] clients_max in the deployment"},
      {"maxmemory", std::to_string(store_figures(facts, host, host.status()).quota),
       "set [resp] memory_quota in the deployment"},
      {"maxmemory-databases", "", no_caches},
      {"maxmemory-policy", "noeviction", no_caches},
      {"notify-keyspace-events", "",
       "keyspace notifications need a backend with one log, and cluster version 5"},
      {"port", facts.address.substr(facts.address.rfind(':') + 1),
       "set the node's `resp` address in the deployment"},
      {"proto-max-bulk-len", std::to_string(facts.limits.bulk_max),
       "set [resp] bulk_max in the deployment"},
      {"replicaof", "", "use `parley objects import --follow`"},
      {"save", "", durable},
      {"slaveof", "", "use `parley objects import --follow`"},
      {"slowlog-log-slower-than", {}, {}, &log.threshold, -1},
      {"slowlog-max-len", {}, {}, &log.length, 0, SlowLog::length_max},
      {"timeout", std::to_string(facts.idle_timeout / 1s),
       "set [resp] idle_timeout in the deployment"},
      {"tracking-table-max-keys", {}, {}, &host.tracker.keys_max, 0}};
  // In cluster mode it stays absent. Tools that find "yes" would stop using databases above 0.
  if (facts.is_standalone)
    all.push_back({"cluster-enabled", "no", "set [resp] mode in the deployment"});
  for (const EncodingHint& hint : encoding_hints) {
    std::int64_t& kept = host.encoding_hints.try_emplace(hint.name, hint.initial).first->second;
    all.push_back({std::string{hint.name}, {}, {}, &kept});
    if (!hint.alias.empty()) all.push_back({std::string{hint.alias}, {}, {}, &kept});
  }
  for (ConfigEntry& entry : all) {
    if (entry.number != nullptr) entry.value = std::to_string(*entry.number);
  }
  add_replicated(all, settings);
  if (facts.like_valkey) std::ranges::sort(all, {}, &ConfigEntry::name);
  return all;
}

/// Leaves out the replicated settings if neither the store nor a replica tells their values.
std::vector<ConfigEntry> known_entries(const PortFacts& facts, SessionHost& host,
                                       const std::optional<CommandReply>& stored) {
  if (stored || !facts.has_shared_state())
    return config_entries(facts, host, stored.value_or(CommandReply{}));
  if (const Object* const replica = host.replica())
    return config_entries(facts, host, rehearse(*replica->clone(), 0, {"PARLEY.SETTINGS"}));
  // A node that is not ready may not know the cluster version.
  const bool has_none =
      host.cluster_version() < cluster_version_waits && host.cluster_view().is_ready();
  std::vector<ConfigEntry> all =
      config_entries(facts, host, has_none ? CommandReply{} : initial_settings(facts, host));
  std::erase_if(all, [](const ConfigEntry& entry) { return entry.is_replicated; });
  return all;
}

CommandReply config_get(const std::vector<ConfigEntry>& all, const Words& words) {
  Words patterns;
  for (std::size_t i = 2; i < words.size(); ++i) patterns.push_back(lower_case(words[i]));
  CommandReply::Map found;
  for (const ConfigEntry& entry : all) {
    const auto names_it = [&](const std::string& pattern) { return matches(pattern, entry.name); };
    if (std::ranges::none_of(patterns, names_it)) continue;
    found.push_back({{entry.name}, {entry.value}});
  }
  return {std::move(found)};
}

CommandReply config_set_failed(std::string_view name, std::string_view why) {
  return failure("ERR CONFIG SET failed (possibly related to argument " + quoted_word(name) +
                 ") - " + std::string{why});
}

struct ConfigChanges {
  std::vector<std::pair<std::int64_t*, std::int64_t>> local{};
  Words replicated{};  ///< Names and values, which the store checks.
};

/// Changes nothing, so that CONFIG SET can change all settings or none.
CommandReply plan_changes(const std::vector<ConfigEntry>& all, const Words& words,
                          ConfigChanges& changes) {
  if (words.size() % 2 == 1) return failure("ERR syntax error");
  std::set<std::string> names;
  for (std::size_t i = 2; i < words.size(); i += 2) {
    if (!names.insert(lower_case(words[i])).second)
      return config_set_failed(words[i], "duplicate parameter");
  }
  for (std::size_t i = 2; i < words.size(); i += 2) {
    const auto entry = std::ranges::find_if(
        all, [&](const ConfigEntry& each) { return equal_words(each.name, words[i]); });
    if (entry == all.end()) {
      return failure("ERR Unknown option or number of arguments for CONFIG SET - " +
                     quoted_word(words[i]));
    }
    if (entry->is_replicated) {
      changes.replicated.insert(changes.replicated.end(), {entry->name, words[i + 1]});
      continue;
    }
    if (equal_words(entry->value, words[i + 1])) continue;
    if (entry->number == nullptr) return config_set_failed(entry->name, entry->advice);
    const std::optional<std::int64_t> number = integer_of(words[i + 1]);
    if (!number) {
      return config_set_failed(entry->name, "argument couldn't be parsed into an integer");
    }
    if (*number < entry->min || *number > entry->max) {
      return config_set_failed(entry->name, "expected " + std::to_string(entry->min) + ".." +
                                                std::to_string(entry->max));
    }
    changes.local.emplace_back(entry->number, *number);
  }
  return ok_reply();
}

}  // namespace

Words config_query(const PortFacts& facts, SessionHost& host, const Words& words) {
  if (words.size() < 3 || check_subcommand(words, config_commands)) return {};
  if (equal_words(words[1], "GET")) {
    std::vector<ConfigEntry> replicated;
    add_replicated(replicated, initial_settings(facts, host));
    const bool asks = config_get(replicated, words) != CommandReply{CommandReply::Map{}} &&
                      host.cluster_view().is_ready();
    return asks ? Words{"PARLEY.SETTINGS"} : Words{};
  }
  ConfigChanges changes;
  const CommandReply verdict =
      plan_changes(config_entries(facts, host, initial_settings(facts, host)), words, changes);
  if (verdict != ok_reply() || changes.replicated.empty()) return {};
  changes.replicated.insert(changes.replicated.begin(), "PARLEY.CONFIGURE");
  return std::move(changes.replicated);
}

CommandReply answer_config(const PortFacts& facts, SessionHost& host, const Words& words,
                           const std::optional<CommandReply>& stored) {
  if (auto refusal = check_subcommand(words, config_commands)) return *std::move(refusal);
  if (equal_words(words[1], "RESETSTAT")) {
    const StoreInfo store = store_figures(facts, host, host.status());
    host.expired_before = store.expired.value_or(valkey::ExpiredCounts{});
    host.caches_before = store.counts.value_or(CacheCounts{});
    return host.reset_statistics(), ok_reply();
  }
  if (equal_words(words[1], "REWRITE"))
    return failure("ERR The server is running without a config file");
  if (stored && !error_in(*stored).empty()) return *stored;
  if (equal_words(words[1], "GET")) return config_get(known_entries(facts, host, stored), words);
  // If the store was asked and does not know the command, its settings do not exist yet.
  const bool has_settings =
      stored || (facts.has_shared_state() && config_query(facts, host, words).empty());
  ConfigChanges changes;
  CommandReply verdict = plan_changes(
      config_entries(facts, host, has_settings ? initial_settings(facts, host) : CommandReply{}),
      words, changes);
  if (verdict != ok_reply()) return verdict;
  for (const auto& [place, number] : changes.local) *place = number;
  host.tracker.evict();
  return verdict;
}

}  // namespace parley::resp
