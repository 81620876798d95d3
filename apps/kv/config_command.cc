// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/config_command.h"

#include <algorithm>
#include <utility>

#include "apps/kv/command_words.h"

namespace parley::resp {
namespace {

constexpr Subcommand config_commands[] = {{"get", -3}, {"resetstat", 2}, {"set", -4}};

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
    {"stream-node-max-bytes", "", 4'096},
    {"stream-node-max-entries", "", 100},
    {"zset-max-listpack-entries", "zset-max-ziplist-entries", 128},
    {"zset-max-listpack-value", "zset-max-ziplist-value", 64}};

struct ConfigEntry {
  std::string_view name;
  std::string value;
  std::string_view advice{};       ///< Why a setting cannot be changed.
  std::int64_t* number = nullptr;  ///< Where one that can be changed is kept.
  std::int64_t min = INT64_MIN;
  std::int64_t max = INT64_MAX;
};

std::vector<ConfigEntry> config_entries(const PortFacts& facts, SessionHost& host) {
  constexpr const char* durable = "every write is logged in the store of the deployment";
  const ObjectStatus object = host.status().object;
  SlowLog& log = host.slow_log;
  std::vector<ConfigEntry> all{
      {"appendfsync", "always", durable},
      {"appendonly", "yes", durable},
      {"databases", std::to_string(databases_count), "the number of databases is fixed"},
      {"maxclients", std::to_string(facts.clients_max), "set [resp] clients_max in the deployment"},
      {"maxmemory", std::to_string(object.memory_quota),
       "set [resp] memory_quota in the deployment"},
      {"maxmemory-policy", "noeviction", "keys are never evicted"},
      {"notify-keyspace-events", "", "keyspace notifications are not supported"},
      {"port", facts.address.substr(facts.address.rfind(':') + 1),
       "set the node's `resp` address in the deployment"},
      {"proto-max-bulk-len", std::to_string(facts.limits.bulk_max),
       "set [resp] bulk_max in the deployment"},
      {"save", "", durable},
      {"slowlog-log-slower-than", {}, {}, &log.threshold_us, -1},
      {"slowlog-max-len", {}, {}, &log.length, 0, SlowLog::length_max},
      {"timeout", std::to_string(facts.idle_timeout / 1s),
       "set [resp] idle_timeout in the deployment"}};
  for (const EncodingHint& hint : encoding_hints) {
    std::int64_t& kept = host.encoding_hints.try_emplace(hint.name, hint.initial).first->second;
    all.push_back({hint.name, {}, {}, &kept});
    if (!hint.alias.empty()) all.push_back({hint.alias, {}, {}, &kept});
  }
  for (ConfigEntry& entry : all) {
    if (entry.number != nullptr) entry.value = std::to_string(*entry.number);
  }
  return all;
}

CommandReply config_get(const std::vector<ConfigEntry>& all, const Words& words) {
  Words patterns;
  for (std::size_t i = 2; i < words.size(); ++i) patterns.push_back(lower_case(words[i]));
  CommandReply::Map found;
  for (const ConfigEntry& entry : all) {
    const auto names_it = [&](const std::string& pattern) { return matches(pattern, entry.name); };
    if (std::ranges::none_of(patterns, names_it)) continue;
    found.push_back({{std::string{entry.name}}, {entry.value}});
  }
  return {std::move(found)};
}

CommandReply config_set_failed(std::string_view name, std::string_view why) {
  return failure("ERR CONFIG SET failed (possibly related to argument " + quoted_word(name) +
                 ") - " + std::string{why});
}

/// Changes all settings or none.
CommandReply config_set(const std::vector<ConfigEntry>& all, const Words& words) {
  if (words.size() % 2 == 1) return failure("ERR syntax error");
  std::vector<std::pair<std::int64_t*, std::int64_t>> changes;
  for (std::size_t i = 2; i < words.size(); i += 2) {
    const auto entry = std::ranges::find_if(
        all, [&](const ConfigEntry& each) { return equal_words(each.name, words[i]); });
    if (entry == all.end()) {
      return failure("ERR Unknown option or number of arguments for CONFIG SET - " +
                     quoted_word(words[i]));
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
    changes.emplace_back(entry->number, *number);
  }
  for (const auto& [place, number] : changes) *place = number;
  return ok_reply();
}

}  // namespace

CommandReply answer_config(const PortFacts& facts, SessionHost& host, const Words& words) {
  if (auto refusal = check_subcommand(words, config_commands)) return *std::move(refusal);
  if (equal_words(words[1], "RESETSTAT")) return host.reset_statistics(), ok_reply();
  const std::vector<ConfigEntry> all = config_entries(facts, host);
  return equal_words(words[1], "GET") ? config_get(all, words) : config_set(all, words);
}

}  // namespace parley::resp
