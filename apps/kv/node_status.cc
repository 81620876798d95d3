// SPDX-License-Identifier: Apache-2.0
#include "apps/kv/node_status.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <utility>
#include <vector>

#include "apps/kv/command_words.h"
#include "apps/kv/consultation.h"
#include "apps/kv/own_commands.h"
#include "apps/kv/reply_encoder.h"
#include "apps/kv/served_programs.h"
#include "apps/kv/store_info.h"
#include "core/base/digest.h"
#include "core/base/prng.h"

namespace parley::resp {
namespace {

/// Lines of one section: "name:value".
class Lines {
 public:
  Lines& add(std::string_view name, std::string_view value) {
    text_.append(name).append(":").append(value).append("\r\n");
    return *this;
  }
  Lines& add(std::string_view name, const char* value) {
    return add(name, std::string_view{value});
  }
  Lines& add(std::string_view name, std::uint64_t value) {
    return add(name, std::to_string(value));
  }
  Lines& add_if(bool wanted, const Lines& more) {
    if (wanted) text_ += more.text_;
    return *this;
  }
  Lines& add(std::string_view name, double value) { return add(name, std::to_string(value)); }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

/// As Redis writes bytes for people: 1.50M.
std::string human_bytes(std::uint64_t bytes) {
  constexpr std::string_view units = "BKMGT";
  auto size = static_cast<double>(bytes);
  std::size_t unit = 0;
  for (; size >= 1024 && unit + 1 < units.size(); ++unit) size /= 1024;
  std::array<char, 32> text;
  std::snprintf(text.data(), text.size(), unit == 0 ? "%.0f%c" : "%.2f%c", size, units[unit]);
  return text.data();
}

/// What the node is to the object. One that led until it was removed owns nothing.
const char* role_of(const PortFacts& facts, const ObjectStatus& object,
                    const Served* used = nullptr) {
  if (used == nullptr && !facts.has_object()) return "none";
  if (used == nullptr ? facts.is_client : used->is_client) return "client";
  const std::string& node = facts.node;
  const auto among = [&](const std::vector<std::string>& names) {
    return std::find(names.begin(), names.end(), node) != names.end();
  };
  if (among(object.members)) return object.owner == node ? "owner" : "member";
  return among(object.learners) ? "learner" : "standby";
}

CommandReply text(std::string value) {
  return {std::move(value)};
}

CommandReply names(const std::vector<std::string>& list) {
  CommandReply::Array array;
  for (const std::string& name : list) array.push_back(text(name));
  return {std::move(array)};
}

CommandReply place(Position position) {
  return {CommandReply::Array{number_reply(position.time), number_reply(position.version)}};
}

using Sections = std::vector<std::pair<const char*, Lines>>;

/// The same as ROLE.
Lines replication_lines(const PortStatus& now, std::uint64_t offset) {
  Lines lines;
  if (now.unready_because.empty()) {
    lines.add("role", "master");
  } else {
    lines.add("role", "slave")
        .add("master_host", "?")
        .add("master_port", "0")
        .add("master_link_status", "down");
  }
  return lines.add("connected_slaves", std::uint64_t{0}).add("master_repl_offset", offset);
}

Lines expiry_lines(SessionHost& host, const StoreInfo& store, bool like_valkey) {
  if (!store.expired) return {};
  const valkey::ExpiredCounts& now = *store.expired;
  valkey::ExpiredCounts& before = host.expired_before;
  // A replica that loads a snapshot counts from zero.
  if (now.keys < before.keys || now.fields < before.fields) before = {};
  return Lines{}
      .add("expired_keys", now.keys - before.keys)
      .add_if(like_valkey, Lines{}.add("expired_fields", now.fields - before.fields));
}

Lines cache_lines(SessionHost& host, const StoreInfo& store) {
  if (!store.counts || !store.caches) return {};
  const CacheCounts& now = *store.counts;
  CacheCounts& before = host.caches_before;
  // A replica that loads a snapshot counts from zero.
  if (now.evictions < before.evictions || now.hits < before.hits || now.misses < before.misses ||
      now.logged_hits < before.logged_hits || now.logged_misses < before.logged_misses)
    before = {};
  return Lines{}
      .add("evicted_keys", now.evictions - before.evictions)
      .add_if(
          store.counts_reads,
          Lines{}
              .add("keyspace_hits", now.hits + now.logged_hits - before.hits - before.logged_hits)
              .add("keyspace_misses",
                   now.misses + now.logged_misses - before.misses - before.logged_misses));
}

Lines traffic_lines(const PortActivity& activity) {
  const PortActivity::Rates rates = activity.rates();
  const auto kibibytes = [](double bytes) {
    std::array<char, 32> text;
    std::snprintf(text.data(), text.size(), "%.2f", bytes / 1024);
    return std::string{text.data()};
  };
  return Lines{}
      .add("instantaneous_ops_per_sec", static_cast<std::uint64_t>(std::llround(rates.commands)))
      .add("total_net_input_bytes", activity.traffic.input_bytes)
      .add("total_net_output_bytes", activity.traffic.output_bytes)
      .add("instantaneous_input_kbps", kibibytes(rates.input_bytes))
      .add("instantaneous_output_kbps", kibibytes(rates.output_bytes));
}

Lines memory_lines(const StoreInfo& store, const PortStatus& now, PortActivity& activity,
                   std::uint32_t database) {
  Lines lines;
  if (store.used) {
    const std::uint64_t peak = activity.observe_memory(*store.used);
    lines.add("used_memory", *store.used)
        .add("used_memory_human", human_bytes(*store.used))
        .add("used_memory_peak", peak)
        .add("used_memory_peak_human", human_bytes(peak));
  }
  lines.add("used_memory_rss", now.memory_bytes)
      .add("total_system_memory", now.machine_memory_bytes)
      .add("total_system_memory_human", human_bytes(now.machine_memory_bytes))
      .add("maxmemory", store.quota)
      .add("maxmemory_human", human_bytes(store.quota));
  if (const std::optional<CacheStatus>& caches = store.caches) {
    // Sidekiq and BullMQ warn unless the policy of their connection is noeviction.
    lines.add("maxmemory_policy", caches->is_cache(database) ? caches->policy : "noeviction");
    if (caches->databases != 0) lines.add("used_memory_evictable", caches->evictable_bytes);
  }
  return lines.add("lazyfree_pending_objects", "0");
}

Lines pause_lines(const ClientPause& pause, Duration now) {
  const Duration left = std::max(pause.ends_at().value_or(now), now) - now;
  return Lines{}
      .add("paused_reason", pause.ends_at() ? "client_pause" : "none")
      .add("paused_actions", pause.holds_reads() ? "all"
                             : pause.ends_at()   ? "write"
                                                 : "none")
      .add("paused_timeout_milliseconds", static_cast<std::uint64_t>(left / 1ms));
}

Lines keyspace_lines(const StoreInfo& store, bool like_valkey) {
  Lines lines;
  const auto* const databases = std::get_if<CommandReply::Array>(&store.keyspace.value);
  if (databases == nullptr) return lines;
  for (const CommandReply& database : *databases) {
    const auto* const fields = std::get_if<CommandReply::Array>(&database.value);
    if (fields == nullptr || fields->size() < 3) continue;
    const auto field = [&](std::size_t index) {
      const auto* const number = std::get_if<std::int64_t>(&(*fields)[index].value);
      return std::to_string(number == nullptr ? 0 : *number);
    };
    // Redis also reports an avg_ttl of 0 while it has no estimate.
    std::string counts = "keys=" + field(1) + ",expires=" + field(2) + ",avg_ttl=0";
    const auto number = static_cast<std::size_t>(number_in(fields->front()));
    if (like_valkey && number < store.volatile_hashes.size())
      counts += ",keys_with_volatile_items=" + std::to_string(store.volatile_hashes[number]);
    lines.add("db" + field(0), counts);
  }
  return lines;
}

Lines command_lines(const PortFacts& facts, const CommandStatistics& statistics) {
  Lines lines;
  for (const bool own : {false, true}) {
    const std::vector<CommandStatistics::Totals>& all = statistics.totals(own);
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (all[i].calls + all[i].rejected == 0) continue;
      const auto time = static_cast<unsigned long long>(all[i].time / 1us);
      std::array<char, 128> text;
      std::snprintf(text.data(), text.size(), "calls=%llu,usec=%llu,usec_per_call=%.2f",
                    static_cast<unsigned long long>(all[i].calls), time,
                    static_cast<double>(time) /
                        static_cast<double>(std::max<std::uint64_t>(all[i].calls, 1)));
      const std::string_view name = own ? own_commands()[i].name : facts.commands.names()[i];
      lines.add(std::string{"cmdstat_"}.append(name),
                std::string{text.data()} + ",rejected_calls=" + std::to_string(all[i].rejected) +
                    ",failed_calls=" + std::to_string(all[i].failed));
    }
  }
  return lines;
}

Lines error_lines(const CommandStatistics& statistics) {
  Lines lines;
  for (const auto& [code, count] : statistics.errors)
    lines.add("errorstat_" + code, "count=" + std::to_string(count));
  return lines;
}

Lines clients_lines(const PortFacts& facts, SessionHost& host,
                    std::span<const CommandReply> peers) {
  const CommandReply own = client_counts(host);
  const auto count_in = [](const CommandReply& counts, std::size_t index) {
    return index < items_in(counts).size()
               ? static_cast<std::uint64_t>(number_in(items_in(counts)[index]))
               : 0;
  };
  const auto total = [&](std::size_t index) {
    std::uint64_t sum = count_in(own, index);
    for (const CommandReply& peer : peers) sum += count_in(peer, index);
    return sum;
  };
  return Lines{}
      .add("connected_clients", total(0))
      .add("maxclients", std::uint64_t{facts.clients_max})
      .add("blocked_clients", total(1))
      .add("tracking_clients", total(2))
      .add("pubsub_clients", total(3))
      .add_if(facts.like_valkey, pause_lines(host.pause, host.steady_time()))
      .add("counted_nodes", std::uint64_t{peers.size() + 1})
      .add("node_connections", count_in(own, 0));
}

/// Tools take two connections with one id for connections to one process, and a new id for a
/// restart. It therefore differs from the node's id in SENTINEL and CLUSTER, which never changes.
std::string run_id_of(const PortFacts& facts) {
  constexpr std::size_t id_size = 40;
  Prng digits{facts.life ^ fingerprint(view_of(facts.node))};
  std::string id;
  while (id.size() < id_size) id += "0123456789abcdef"[digits.next() >> 60];
  return id;
}

Lines server_lines(const PortFacts& facts, const PortStatus& now) {
  constexpr std::uint64_t day = 86'400;
  return Lines{}
      .add("redis_version", redis_version_of(facts))
      .add_if(facts.like_valkey, Lines{}
                                     .add("server_name", "valkey")
                                     .add("valkey_version", valkey::version)
                                     .add("redis_git_sha1", "00000000"))
      .add("redis_mode", "standalone")
      .add_if(facts.like_valkey && facts.is_standalone, Lines{}.add("server_mode", "standalone"))
      .add("parley_version", facts.version)
      .add("arch_bits", std::uint64_t{64})
      .add("process_id", now.process)
      .add("run_id", run_id_of(facts))
      .add("tcp_port", facts.address.substr(facts.address.rfind(':') + 1))
      .add("uptime_in_seconds", now.uptime_seconds)
      .add("uptime_in_days", now.uptime_seconds / day);
}

Sections sections_of(const PortFacts& facts, SessionHost& host, const Consultation& asked,
                     std::uint32_t database) {
  const PortStatus now = host.status();
  const StoreInfo store = store_info(facts, host, now, asked.stored.value_or(CommandReply{}));
  return {{"Server", server_lines(facts, now)},
          {"Clients", clients_lines(facts, host, items_in(asked.peers))},
          {"Memory", memory_lines(store, now, host.activity, database)},
          {"Persistence", Lines{}
                              .add("loading", "0")
                              .add("rdb_bgsave_in_progress", "0")
                              .add("aof_rewrite_in_progress", "0")},
          {"Stats",
           Lines{}
               .add("total_connections_received", now.clients_total)
               .add("total_commands_processed", now.commands_total)
               .add("total_error_replies", now.errors_total)
               .add("rejected_connections", now.refused_clients_total)
               .add_if(true, traffic_lines(host.activity))
               .add_if(true, expiry_lines(host, store, facts.like_valkey))
               .add_if(true, cache_lines(host, store))
               .add("pubsub_channels", host.subscriptions.count(Subscriptions::channels))
               .add("pubsub_patterns", host.subscriptions.count(Subscriptions::patterns))
               .add("pubsubshard_channels", host.subscriptions.count(Subscriptions::shard_channels))
               .add("tracking_total_keys", host.tracker.keys_count())
               .add("tracking_total_items", host.tracker.items_count())
               .add("tracking_total_prefixes", host.tracker.prefixes_count())},
          {"Replication", replication_lines(now, host.cluster_view().offset)},
          {"CPU", Lines{}
                      .add("used_cpu_sys", now.cpu_system_seconds)
                      .add("used_cpu_user", now.cpu_user_seconds)},
          {"Commandstats", command_lines(facts, host.statistics)},
          {"Errorstats", error_lines(host.statistics)},
          // redis-py does not ask for CLUSTER SLOTS without this.
          {"Cluster", Lines{}.add("cluster_enabled",
                                  std::uint64_t{facts.has_object() && !facts.is_standalone})},
          {"Keyspace", keyspace_lines(store, facts.like_valkey)},
          {"Parley", Lines{}
                         .add("node", facts.node)
                         .add("deployment", facts.deployment)
                         .add("object", facts.object_name)
                         .add("object_type", facts.object_type)
                         .add("backend", facts.backend)
                         .add("parley_role", role_of(facts, now.object))
                         .add("owner", now.object.owner)
                         .add("ready", std::uint64_t{now.unready_because.empty()})
                         .add("unready_because", now.unready_because)
                         .add("cluster_version", std::uint64_t{now.object.cluster_version})}};
}

}  // namespace

bool asks_for_section(const Words& words, std::string_view section) {
  const bool is_default = section != "Commandstats";
  if (words.size() == 1) return is_default;
  return std::any_of(words.begin() + 1, words.end(), [&](const std::string& word) {
    return equal_words(word, section) || equal_words(word, "all") ||
           equal_words(word, "everything") || (is_default && equal_words(word, "default"));
  });
}

CommandReply client_counts(SessionHost& host) {
  const ServedPrograms* const programs = host.programs();
  const std::size_t blocked = host.waiters.blocked_count() + host.pause.waiting_count() +
                              (programs == nullptr ? 0 : programs->waiting_count());
  return {CommandReply::Array{number_reply(host.status().clients), number_reply(blocked),
                              number_reply(host.tracker.clients().size()),
                              number_reply(host.subscriptions.clients().size())}};
}

std::string info_text(const PortFacts& facts, SessionHost& host, const Consultation& asked,
                      std::uint32_t database) {
  std::string out;
  for (const auto& [name, lines] : sections_of(facts, host, asked, database)) {
    if (!asks_for_section(asked.words, name)) continue;
    out += (out.empty() ? "# " : "\r\n# ") + std::string{name} + "\r\n" + lines.text();
  }
  return out;
}

CommandReply status_reply(const PortFacts& facts, const PortStatus& now, Branch branch,
                          const Served* used) {
  const ObjectStatus& object = now.object;
  CommandReply::Map map;
  const auto add = [&](const char* key, CommandReply value) {
    map.push_back({text(key), std::move(value)});
  };
  add("node", text(facts.node));
  add("deployment", text(facts.deployment));
  add("object", text(used == nullptr ? facts.object_name : used->name));
  add("type", text(used == nullptr ? facts.object_type : used->type));
  add("backend", text(used == nullptr ? facts.backend : used->backend));
  add("ready", {now.unready_because.empty()});
  add("unready_because", text(now.unready_because));
  add("role", text(role_of(facts, object, used)));
  add("owner", object.owner.empty() ? CommandReply{} : text(object.owner));
  add("members", names(object.members));
  add("learners", names(object.learners));
  add("epoch", number_reply(object.epoch));
  add("time", number_reply(object.time));
  add("log", place(object.log));
  add("committed", place(object.committed));
  add("branch", number_reply(branch));
  add("cluster_version", number_reply(object.cluster_version));
  return {std::move(map)};
}

}  // namespace parley::resp
