// SPDX-License-Identifier: Apache-2.0
#include "apps/host/dashboard/status_json.h"

#include <array>
#include <nlohmann/json.hpp>

namespace parley {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(RecentEvent, time_ms, source, level, text)

namespace dashboard {
namespace {

constexpr std::array state_words = {"unreachable", "stale", "unready", "ready"};
constexpr std::array health_words = {"unavailable", "degraded", "partial", "healthy"};

/// An unknown word stands for the first value, which claims the least.
template <class Enum>
Enum enum_of(const nlohmann::json& word, const std::array<const char*, 4>& words) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (word == words[i]) return static_cast<Enum>(i);
  }
  return Enum{};
}

std::string one_line(const nlohmann::json& value) {
  return value.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

template <class Value>
std::optional<Value> decoded(std::string_view text, const char* required_key) {
  try {
    const nlohmann::json value = nlohmann::json::parse(text);
    if (!value.contains(required_key)) return std::nullopt;
    return value.get<Value>();
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

}  // namespace

const char* word_of(NodeState state) {
  return state_words[static_cast<std::size_t>(state)];
}

const char* word_of(ClusterHealth health) {
  return health_words[static_cast<std::size_t>(health)];
}

void to_json(nlohmann::json& out, ClusterHealth health) {
  out = word_of(health);
}

void from_json(const nlohmann::json& in, ClusterHealth& health) {
  health = enum_of<ClusterHealth>(in, health_words);
}

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(LoadSeries, age_ms, commands_per_second,
                                                messages_per_second, command_p50_us, command_p99_us,
                                                step_p99_us, sync_p99_us)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(LoadedPlugin, kind, name, version)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Firings, transition, count)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(GroupMember, host, position, full)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Group, level, position, epoch, members)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Comparison, outcome, summary, position, age_seconds)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Tolerance, failures, assumes_majorities, limited_by)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(PeerLink, peer, answers, round_trip_us)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(BackupAge, object, exists, is_late, age_seconds,
                                                failure)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(ConditionView, name, effect, node, instance, detail,
                                                remedy)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Diagnosis, condition, effect, cause, next_step)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Addresses, link, redis, http, frontends)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Caches, exist, evictable_bytes, evictions, hits,
                                                misses, logged_hits, logged_misses)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(InstanceView, name, role, available, leads, term,
                                                follower_lag, quota_used_bytes, quota_bytes,
                                                firings, groups, leader, upgrade, comparison,
                                                tolerance, relies_on, vacancies, keys, has_conflict,
                                                caches, partly_counted)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(
    NodeReport, version, config_hash, uptime_seconds, unready_because, serves_clients, clients,
    memory_resident_bytes, memory_limit_bytes, data_bytes, disk_free_bytes, disk_total_bytes,
    instances, plugins, load, events, store_damaged, writes_refused_because, disk_full, revision,
    change, revision_refused, links, backups, certificate_seconds_left, commands, errors,
    refused_for_memory, quota_warning, refuses_clients, unapplied_plugins, mixed_builds, conditions,
    other_histories, absent_founders, founds_by_majority, refused_certificates, pause_ms_left,
    pause_holds_reads)

void to_json(nlohmann::json& out, const NodeStatus& node) {
  out["name"] = node.name;
  out["state"] = word_of(node.state);
  out["reason"] = node.reason;
  out["addresses"] = node.addresses;
  out["age_ms"] = node.age_ms;
  out["report"] = node.report ? nlohmann::json(*node.report) : nlohmann::json(nullptr);
}

void from_json(const nlohmann::json& in, NodeStatus& node) {
  in.at("name").get_to(node.name);
  in.at("reason").get_to(node.reason);
  in.at("age_ms").get_to(node.age_ms);
  node.addresses = in.value("addresses", Addresses{});
  if (in.at("report").is_null()) return;
  node.report = in.at("report").get<NodeReport>();
  node.state = enum_of<NodeState>(in.at("state"), state_words);
}

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(InstanceStatus, name, kind, plugins, available,
                                                leader, term, follower_lag, quota_used_bytes,
                                                quota_bytes, firings, groups, clients, faulty_max,
                                                comparison, tolerance, vacancies, keys, caches)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(RouteStage, disseminator, escalate_after)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Route, instance, from, to, link, mechanisms,
                                                non_repudiation, dissemination)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(ClusterStatus, deployment, observer, health,
                                                summary, warnings, nodes_total, removed, nodes,
                                                instances, routes, conditions, notes, impact,
                                                diagnoses)

std::string encode_report(const NodeReport& report) {
  return one_line(report);
}

std::string encode_status(const ClusterStatus& status) {
  return one_line(status);
}

std::optional<NodeReport> decode_report(std::string_view text) {
  // Its default would claim that the node is ready.
  return decoded<NodeReport>(text, "unready_because");
}

std::optional<ClusterStatus> decode_status(std::string_view text) {
  return decoded<ClusterStatus>(text, "nodes");
}

}  // namespace dashboard
}  // namespace parley
