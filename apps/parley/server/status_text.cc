// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/status_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <set>

#include "apps/control/status/diagnosis.h"
#include "apps/control/status/summary.h"
#include "apps/host/dashboard/status_json.h"
#include "apps/text/comma_separated.h"
#include "core/text/text.h"

namespace parley {
namespace {

using dashboard::ClusterStatus;
using dashboard::InstanceStatus;
using dashboard::NodeStatus;
using TextRow = std::vector<std::string>;

constexpr std::size_t printed_events_max = 8;
constexpr std::size_t printed_names_max = 5;
constexpr std::size_t printed_counts_max = 8;

/// The first row is the heading. A table without other rows is left out.
std::string aligned(const std::vector<TextRow>& rows) {
  if (rows.size() < 2) return {};
  std::vector<std::size_t> widths(rows.front().size());
  for (const TextRow& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  std::string text = "\n";
  for (const TextRow& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) {
      text += fmt::format("{:<{}}", printable(row[i]), widths[i] + 2);
    }
    text.erase(text.find_last_not_of(' ') + 1);
    text += '\n';
  }
  return text;
}

std::string short_list(const std::vector<std::string>& names) {
  if (names.size() <= printed_names_max) return comma_list(names);
  return fmt::format("{}, {} and {} more", names[0], names[1], names.size() - 2);
}

std::string rounded_bytes(std::uint64_t bytes) {
  constexpr std::array units = {"B", "KiB", "MiB", "GiB", "TiB"};
  auto value = static_cast<double>(bytes);
  std::size_t unit = 0;
  for (; value >= 1024 && unit + 1 < units.size(); ++unit) value /= 1024;
  return fmt::format("{:.{}f} {}", value, unit > 0 && value < 10 ? 1 : 0, units[unit]);
}

std::string latest_count(const std::vector<std::uint64_t>& series) {
  return series.empty() ? "-" : std::to_string(series.back());
}

std::string latest_latency(const std::vector<std::uint64_t>& series_us) {
  if (series_us.empty() || series_us.back() == 0) return "-";
  return fmt::format("{:.2f} ms", static_cast<double>(series_us.back()) / 1000);
}

std::string rounded_seconds(std::uint64_t seconds) {
  if (seconds < 120) return fmt::format("{} s", seconds);
  if (seconds < 7'200) return fmt::format("{} min", seconds / 60);
  if (seconds < 172'800) return fmt::format("{} h", seconds / 3'600);
  return fmt::format("{} days", seconds / 86'400);
}

TextRow node_row(const ClusterStatus& status, const NodeStatus& node) {
  TextRow row{node.name, dashboard::word_of(node.state)};
  if (!node.answers()) return row;
  const dashboard::NodeReport& report = *node.report;
  std::vector<std::string> roles;
  std::optional<std::uint64_t> lag;
  for (const dashboard::InstanceView& view : report.instances) {
    const auto instance = std::ranges::find(status.instances, view.name, &InstanceStatus::name);
    if (instance == status.instances.end()) continue;
    const std::string role = view.leads && instance->leader != node.name ? "deposed" : view.role;
    roles.push_back(status.instances.size() == 1 ? role : view.name + ": " + role);
    const auto behind = instance->follower_lag.find(node.name);
    if (behind != instance->follower_lag.end()) lag = std::max(lag.value_or(0), behind->second);
  }
  row.insert(row.end(),
             {comma_list(roles), lag ? std::to_string(*lag) : "-",
              report.serves_clients ? latest_count(report.load.commands_per_second) : "-",
              latest_latency(report.load.command_p99_us),
              rounded_bytes(report.memory_resident_bytes), rounded_bytes(report.data_bytes),
              rounded_bytes(report.disk_free_bytes), latest_latency(report.load.sync_p99_us)});
  return row;
}

std::string nodes_text(const ClusterStatus& status) {
  std::vector<TextRow> rows{{"NODE", "STATE", "ROLE", "LAG", "COMMANDS/S", "P99", "MEMORY", "DATA",
                             "DISK FREE", "SYNC P99"}};
  std::string reasons;
  for (const NodeStatus& node : status.nodes) {
    rows.push_back(node_row(status, node));
    if (!node.reason.empty()) reasons += printable(node.name + ": " + node.reason) + '\n';
  }
  return aligned(rows) + (reasons.empty() ? "" : '\n' + reasons);
}

/// Silent peers come first, and then the slowest, because a long list is cut short.
std::string round_trips_text(std::vector<dashboard::PeerLink> links) {
  std::ranges::stable_sort(links, std::greater<>{}, [](const dashboard::PeerLink& link) {
    return std::pair{!link.answers, link.round_trip_us};
  });
  std::vector<std::string> words;
  words.reserve(links.size());
  for (const dashboard::PeerLink& link : links) {
    words.push_back(link.peer + ' ' +
                    (link.answers ? latest_latency({link.round_trip_us}) : "no answer"));
  }
  return short_list(words);
}

/// The node's addresses for clients, by the heading of their column.
std::map<std::string, std::string> client_addresses(const dashboard::Addresses& addresses) {
  std::map<std::string, std::string> columns;
  if (!addresses.redis.empty()) columns["REDIS"] = addresses.redis;
  for (const auto& [name, address] : addresses.frontends) columns["PORT " + name] = address;
  return columns;
}

std::string connections_text(const ClusterStatus& status) {
  std::set<std::string> ports;
  for (const NodeStatus& node : status.nodes) {
    for (const auto& [heading, address] : client_addresses(node.addresses)) ports.insert(heading);
  }
  if (ports.empty()) ports.insert("REDIS");
  std::vector<TextRow> rows{{"NODE", "LINK"}};
  rows.front().insert(rows.front().end(), ports.begin(), ports.end());
  rows.front().insert(rows.front().end(), {"HTTP", "ROUND TRIPS"});
  std::vector<TextRow> certificates{{"NODE", "CERTIFICATE", "EXPIRES IN"}};
  for (const NodeStatus& node : status.nodes) {
    TextRow& row = rows.emplace_back(TextRow{node.name, node.addresses.link});
    std::map<std::string, std::string> addresses = client_addresses(node.addresses);
    for (const std::string& heading : ports) row.push_back(addresses[heading]);
    row.push_back(node.addresses.http);
    std::ranges::replace(row, std::string{}, std::string{"-"});
    if (!node.answers() || !node.report) continue;
    row.push_back(round_trips_text(node.report->links));
    for (const auto& [use, seconds] : node.report->certificate_seconds_left) {
      certificates.push_back(
          {node.name, use,
           seconds <= 0 ? "expired" : rounded_seconds(static_cast<std::uint64_t>(seconds))});
    }
  }
  return aligned(rows) + aligned(certificates);
}

/// The most frequent names, summed over the nodes that answer.
std::string counts_text(const ClusterStatus& status, const char* title,
                        std::map<std::string, std::uint64_t> dashboard::NodeReport::*counts) {
  std::map<std::string, std::uint64_t> sums;
  for (const NodeStatus& node : status.nodes) {
    if (!node.answers() || !node.report) continue;
    for (const auto& [name, count] : (*node.report).*counts) sums[name] += count;
  }
  std::multimap<std::uint64_t, std::string, std::greater<>> ranked;
  for (const auto& [name, count] : sums) ranked.emplace(count, name);
  std::vector<std::string> words;
  for (const auto& [count, name] : ranked) {
    if (words.size() < printed_counts_max) words.push_back(fmt::format("{} {}", name, count));
  }
  if (ranked.size() > words.size()) words.emplace_back("...");
  return words.empty() ? ""
                       : fmt::format("\n{} since the nodes started: {}\n", title,
                                     printable(comma_list(words)));
}

std::string latest_backup_text(const ClusterStatus& status, const std::string& object) {
  std::map<std::uint64_t, std::string> nodes_by_age;
  for (const NodeStatus& node : status.nodes) {
    if (!node.answers() || !node.report) continue;
    for (const dashboard::BackupAge& backup : node.report->backups) {
      if (backup.object == object && backup.exists)
        nodes_by_age.emplace(backup.age_seconds, node.name);
    }
  }
  if (nodes_by_age.empty()) return "-";
  return rounded_seconds(nodes_by_age.begin()->first) + " old, on " + nodes_by_age.begin()->second;
}

/// Whether a program can make progress depends on its roles, which the nodes do not assess.
const char* availability_of(const InstanceStatus& instance) {
  if (instance.kind == "program") return instance.available ? "has a majority" : "no majority";
  return instance.available ? "available" : "unavailable";
}

std::string instances_text(const ClusterStatus& status) {
  std::vector<TextRow> rows{
      {"INSTANCE", "KIND", "STATE", "LEADER", "TOLERATES", "KEYS", "QUOTA", "BACKUP", "PLUGINS"}};
  std::vector<TextRow> comparisons{{"OBJECT", "COMPARED", "REPLICAS"}};
  std::vector<TextRow> firings{{"INSTANCE", "TRANSITION", "FIRINGS"}};
  std::vector<TextRow> groups{{"HIERARCHY", "LEVEL", "GROUP", "MEMBERS (LEADER FIRST)"}};
  for (const InstanceStatus& instance : status.instances) {
    std::string quota =
        rounded_bytes(instance.quota_used_bytes) + " of " + rounded_bytes(instance.quota_bytes);
    if (instance.caches.exist)
      quota += ", " + rounded_bytes(instance.caches.evictable_bytes) + " evictable";
    rows.push_back({instance.name, instance.kind, availability_of(instance),
                    instance.leader.empty() ? "-" : instance.leader,
                    dashboard::tolerance_in_words(instance.tolerance),
                    instance.keys < 0 ? "-" : std::to_string(instance.keys),
                    instance.quota_bytes == 0 ? "-" : quota,
                    latest_backup_text(status, instance.name), comma_list(instance.plugins)});
    if (const dashboard::Comparison& latest = instance.comparison; !latest.outcome.empty()) {
      const std::string age = rounded_seconds(latest.age_seconds) + " ago";
      comparisons.push_back({instance.name, latest.position == 0 ? "-" : age, latest.summary});
    }
    for (const dashboard::Firings& fired : instance.firings) {
      firings.push_back({instance.name, fired.transition, std::to_string(fired.count)});
    }
    for (const dashboard::Group& group : instance.groups) {
      std::vector<std::string> members;
      members.reserve(group.members.size());
      for (const dashboard::GroupMember& member : group.members) {
        members.push_back(member.host + (member.full ? "" : " (candidate)"));
      }
      groups.push_back({instance.name, std::to_string(group.level + 1),
                        std::to_string(group.position + 1), comma_list(members)});
    }
  }
  return aligned(rows) + aligned(comparisons) + aligned(firings) + aligned(groups);
}

std::string routes_text(const ClusterStatus& status) {
  std::vector<TextRow> rows{{"ROUTE", "FROM", "TO", "LINK", "MECHANISMS", "DISSEMINATION"}};
  for (const dashboard::Route& route : status.routes) {
    std::string mechanisms = comma_list(route.mechanisms);
    if (!route.non_repudiation.empty()) {
      mechanisms += "; non-repudiation: " + comma_list(route.non_repudiation);
    }
    std::string chain;
    for (const dashboard::RouteStage& stage : route.dissemination) {
      chain += stage.disseminator + ", after " + stage.escalate_after + ' ';
    }
    rows.push_back({route.instance, short_list(route.from), short_list(route.to), route.link,
                    mechanisms, chain + "all at once"});
  }
  return aligned(rows);
}

std::string plugins_text(const ClusterStatus& status) {
  std::vector<std::string> names;
  for (const NodeStatus& node : status.nodes) {
    if (!node.answers()) continue;
    for (const dashboard::LoadedPlugin& plugin : node.report->plugins) {
      if (std::ranges::find(names, plugin.name) == names.end()) names.push_back(plugin.name);
    }
  }
  return names.empty() ? "" : "\nLoaded plugins: " + printable(comma_list(names)) + '\n';
}

std::string local_time(std::int64_t time_ms) {
  const std::time_t seconds = time_ms / 1000;
  std::tm parts{};
  std::array<char, 32> text{};
  if (::localtime_r(&seconds, &parts) == nullptr) return "-";
  return {text.data(), std::strftime(text.data(), text.size(), "%F %T", &parts)};
}

std::string events_text(const ClusterStatus& status) {
  std::vector<RecentEvent> events;
  for (const NodeStatus& node : status.nodes) {
    if (!node.report) continue;
    for (const RecentEvent& event : node.report->events) {
      // Nodes that share a process all report the events of the process.
      if (std::ranges::find(events, event) == events.end()) events.push_back(event);
    }
  }
  std::ranges::stable_sort(events, {}, &RecentEvent::time_ms);
  std::vector<TextRow> rows{{"TIME", "NODE", "LEVEL", "EVENT"}};
  for (std::size_t i = events.size() - std::min(events.size(), printed_events_max);
       i < events.size(); ++i) {
    rows.push_back(
        {local_time(events[i].time_ms), events[i].source, events[i].level, events[i].text});
  }
  return aligned(rows);
}

}  // namespace

std::string status_text(const ClusterStatus& status) {
  std::string text = printable(fmt::format("{}: {}. {}", status.deployment,
                                           dashboard::word_of(status.health), status.summary)) +
                     '\n';
  for (const std::string& warning : status.warnings)
    text += "warning: " + printable(warning) + '\n';
  // A node of an earlier release sends no diagnoses.
  for (const dashboard::Diagnosis& fault : dashboard::diagnose(status))
    text += printable("remedy for " + fault.condition + ": " + fault.next_step) + '\n';
  for (const std::string& note : status.notes) text += "note: " + printable(note) + '\n';
  return text + nodes_text(status) + instances_text(status) +
         counts_text(status, "Commands", &dashboard::NodeReport::commands) +
         counts_text(status, "Errors", &dashboard::NodeReport::errors) + connections_text(status) +
         routes_text(status) + plugins_text(status) + events_text(status);
}

}  // namespace parley
