// SPDX-License-Identifier: Apache-2.0
#include "apps/parley/server/status_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <filesystem>
#include <set>

#include "apps/control/status/diagnosis.h"
#include "apps/control/status/summary.h"
#include "apps/host/dashboard/status_json.h"
#include "apps/parley/server/output_screen.h"
#include "apps/text/comma_separated.h"
#include "apps/text/quantity.h"
#include "apps/text/text_table.h"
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
/// With them, a report on a few objects has at most 24 lines.
constexpr std::size_t brief_nodes_max = 9;

bool is_brief(const StatusView& view) {
  return view.screen.is_terminal() && !view.is_verbose;
}

/// A table without rows is left out.
std::string section(const TextTable& table, const StatusView& view) {
  return table.rows.empty() ? "" : '\n' + table_text(table, view.screen);
}

/// A brief report may leave out the `dispensable` columns, the first one first.
TextTable status_table(const TextRow& headings, const TextRow& dispensable,
                       const StatusView& view) {
  TextTable table{headed_columns(headings)};
  if (!is_brief(view)) return table;
  for (TableColumn& column : table.columns) {
    column.dispensability =
        static_cast<unsigned>(dispensable.end() - std::ranges::find(dispensable, column.heading));
  }
  return table;
}

/// A line of prose. The nodes name a page of the manual by a relative path, which a person at a
/// terminal could not open.
std::string prose_line(std::string text, const StatusView& view) {
  constexpr std::string_view page = " docs/";
  for (std::size_t at = text.find(page); at != std::string::npos && !view.manual_folder.empty();
       at = text.find(page, at + view.manual_folder.size() + page.size())) {
    text.insert(at + 1, view.manual_folder + '/');
  }
  return printable(text) + '\n';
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

TextRow node_cells(const ClusterStatus& status, const NodeStatus& node, const Screen& screen) {
  TextRow row{node.name, dashboard::word_of(node.state)};
  // Whether an earlier report is at hand, `stale` or `unreachable`, matters only to programs.
  if (!node.answers()) return screen.is_terminal() ? TextRow{node.name, "no answer"} : row;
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
              report.disk_total_bytes > 0 ? rounded_bytes(report.disk_free_bytes) : "-",
              latest_latency(report.load.sync_p99_us)});
  return row;
}

TextTone tone_of_node(const NodeStatus& node) {
  if (!node.answers()) return TextTone::Bad;
  return node.state == dashboard::NodeState::Ready ? TextTone::Good : TextTone::Caution;
}

/// A brief report lists every node with a fault and every leader, and as many others as fit.
std::vector<const NodeStatus*> listed_nodes(const ClusterStatus& status, const StatusView& view) {
  const auto is_notable = [&](const NodeStatus& node) {
    return node.state != dashboard::NodeState::Ready ||
           std::ranges::contains(status.instances, node.name, &InstanceStatus::leader);
  };
  auto count = static_cast<std::size_t>(std::ranges::count_if(status.nodes, is_notable));
  std::vector<const NodeStatus*> listed;
  for (const NodeStatus& node : status.nodes) {
    if (!is_brief(view) || is_notable(node) || count++ < brief_nodes_max) listed.push_back(&node);
  }
  return listed;
}

/// One call of a frontend on its object may carry many requests of clients.
const char* load_heading(const ClusterStatus& status) {
  bool has_frontend = false;
  for (const NodeStatus& node : status.nodes) {
    if (!node.addresses.redis.empty()) return "COMMANDS/S";
    has_frontend = has_frontend || !node.addresses.frontends.empty();
  }
  return has_frontend ? "CALLS/S" : "COMMANDS/S";
}

std::string nodes_text(const ClusterStatus& status, const StatusView& view) {
  const char* const load = load_heading(status);
  TextTable table = status_table(
      {"NODE", "STATE", "ROLE", "LAG", load, "P99", "MEMORY", "DATA", "DISK FREE", "SYNC P99"},
      {"DATA", "SYNC P99", "P99", "MEMORY", "DISK FREE", load}, view);
  std::string reasons;
  for (const NodeStatus* node : listed_nodes(status, view)) {
    table.rows.push_back(
        {node_cells(status, *node, view.screen), {TextTone::Plain, tone_of_node(*node)}});
    if (!node->reason.empty()) reasons += prose_line(node->name + ": " + node->reason, view);
  }
  std::string text = section(table, view);
  if (const std::size_t others = status.nodes.size() - table.rows.size(); others > 0)
    text += quantity(others, "more node is", "more nodes are") + " ready.\n";
  return text + (reasons.empty() ? "" : '\n' + reasons);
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

std::string connections_text(const ClusterStatus& status, const StatusView& view) {
  std::set<std::string> ports;
  for (const NodeStatus& node : status.nodes) {
    for (const auto& [heading, address] : client_addresses(node.addresses)) ports.insert(heading);
  }
  if (ports.empty()) ports.insert("REDIS");
  TextRow headings{"NODE", "LINK"};
  headings.insert(headings.end(), ports.begin(), ports.end());
  headings.insert(headings.end(), {"HTTP", "ROUND TRIPS"});
  TextTable table{headed_columns(headings)};
  TextTable certificates{headed_columns({"NODE", "CERTIFICATE", "EXPIRES IN"})};
  for (const NodeStatus& node : status.nodes) {
    TextRow& row = table.rows.emplace_back(TableRow{{node.name, node.addresses.link}}).cells;
    std::map<std::string, std::string> addresses = client_addresses(node.addresses);
    for (const std::string& heading : ports) row.push_back(addresses[heading]);
    row.push_back(node.addresses.http);
    std::ranges::replace(row, std::string{}, std::string{"-"});
    if (!node.answers() || !node.report) continue;
    row.push_back(round_trips_text(node.report->links));
    for (const auto& [use, seconds] : node.report->certificate_seconds_left) {
      certificates.rows.push_back(
          {{node.name, use,
            seconds <= 0 ? "expired" : rounded_seconds(static_cast<std::uint64_t>(seconds))}});
    }
  }
  return section(table, view) + section(certificates, view);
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

std::string instances_text(const ClusterStatus& status, const StatusView& view) {
  TextTable table = status_table(
      {"INSTANCE", "KIND", "STATE", "LEADER", "TOLERATES", "KEYS", "QUOTA", "BACKUP", "PLUGINS"},
      {"KIND", "BACKUP", "QUOTA", "KEYS"}, view);
  for (const InstanceStatus& instance : status.instances) {
    std::string quota =
        rounded_bytes(instance.quota_used_bytes) + " of " + rounded_bytes(instance.quota_bytes);
    if (instance.caches.exist)
      quota += ", " + rounded_bytes(instance.caches.evictable_bytes) + " evictable";
    table.rows.push_back(
        {{instance.name, instance.kind, availability_of(instance),
          instance.leader.empty() ? "-" : instance.leader,
          dashboard::tolerance_in_words(instance.tolerance),
          instance.keys < 0 ? "-" : std::to_string(instance.keys),
          instance.quota_bytes == 0 ? "-" : quota, latest_backup_text(status, instance.name),
          comma_list(instance.plugins)},
         {TextTone::Plain, TextTone::Plain, instance.available ? TextTone::Good : TextTone::Bad,
          TextTone::Plain,
          instance.tolerance.failures == 0 ? TextTone::Caution : TextTone::Plain}});
  }
  return section(table, view);
}

std::string instance_details_text(const ClusterStatus& status, const StatusView& view) {
  TextTable comparisons{headed_columns({"OBJECT", "COMPARED", "REPLICAS"})};
  TextTable firings{headed_columns({"INSTANCE", "TRANSITION", "FIRINGS"})};
  TextTable groups{headed_columns({"HIERARCHY", "LEVEL", "GROUP", "MEMBERS (LEADER FIRST)"})};
  for (const InstanceStatus& instance : status.instances) {
    if (const dashboard::Comparison& latest = instance.comparison; !latest.outcome.empty()) {
      const std::string age = rounded_seconds(latest.age_seconds) + " ago";
      comparisons.rows.push_back(
          {{instance.name, latest.position == 0 ? "-" : age, latest.summary}});
    }
    for (const dashboard::Firings& fired : instance.firings) {
      firings.rows.push_back({{instance.name, fired.transition, std::to_string(fired.count)}});
    }
    for (const dashboard::Group& group : instance.groups) {
      std::vector<std::string> members;
      members.reserve(group.members.size());
      for (const dashboard::GroupMember& member : group.members) {
        members.push_back(member.host + (member.full ? "" : " (candidate)"));
      }
      groups.rows.push_back({{instance.name, std::to_string(group.level + 1),
                              std::to_string(group.position + 1), comma_list(members)}});
    }
  }
  return section(comparisons, view) + section(firings, view) + section(groups, view);
}

std::string routes_text(const ClusterStatus& status, const StatusView& view) {
  TextTable table{headed_columns({"ROUTE", "FROM", "TO", "LINK", "MECHANISMS", "DISSEMINATION"})};
  for (const dashboard::Route& route : status.routes) {
    std::string mechanisms = comma_list(route.mechanisms);
    if (!route.non_repudiation.empty()) {
      mechanisms += "; non-repudiation: " + comma_list(route.non_repudiation);
    }
    std::string chain;
    for (const dashboard::RouteStage& stage : route.dissemination) {
      chain += stage.disseminator + ", after " + stage.escalate_after + ' ';
    }
    table.rows.push_back({{route.instance, short_list(route.from), short_list(route.to), route.link,
                           mechanisms, chain + "all at once"}});
  }
  return section(table, view);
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

std::string events_text(const ClusterStatus& status, const StatusView& view) {
  std::vector<RecentEvent> events;
  for (const NodeStatus& node : status.nodes) {
    if (!node.report) continue;
    for (const RecentEvent& event : node.report->events) {
      // Nodes that share a process all report the events of the process.
      if (std::ranges::find(events, event) == events.end()) events.push_back(event);
    }
  }
  std::ranges::stable_sort(events, {}, &RecentEvent::time_ms);
  TextTable table{headed_columns({"TIME", "NODE", "LEVEL", "EVENT"})};
  for (std::size_t i = events.size() - std::min(events.size(), printed_events_max);
       i < events.size(); ++i) {
    table.rows.push_back(
        {{local_time(events[i].time_ms), events[i].source, events[i].level, events[i].text}});
  }
  return section(table, view);
}

TextTone tone_of_health(dashboard::ClusterHealth health) {
  if (health == dashboard::ClusterHealth::Healthy) return TextTone::Good;
  return health == dashboard::ClusterHealth::Unavailable ? TextTone::Bad : TextTone::Caution;
}

std::string verdict_text(const ClusterStatus& status, const StatusView& view) {
  std::string text =
      printable(status.deployment) + ": " +
      painted(dashboard::word_of(status.health), tone_of_health(status.health), view.screen) +
      ". " + prose_line(status.summary, view);
  for (const std::string& warning : status.warnings)
    text += painted("warning:", TextTone::Caution, view.screen) + ' ' + prose_line(warning, view);
  // A node of an earlier release sends no diagnoses.
  for (const dashboard::Diagnosis& fault : dashboard::diagnose(status)) {
    text +=
        painted("remedy for " + printable(fault.condition) + ':', TextTone::Strong, view.screen) +
        ' ' + prose_line(fault.next_step, view);
  }
  for (const std::string& note : status.notes) text += "note: " + prose_line(note, view);
  return text;
}

/// The package has the manual in its prefix, and a build has it in the source tree above it.
std::string manual_folder() {
  std::error_code ignored;
  const std::filesystem::path prefix =
      std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path().parent_path();
  for (const std::filesystem::path& folder : {prefix / "share/parley", prefix.parent_path()}) {
    if (std::filesystem::exists(folder / "docs/runbooks", ignored)) return folder.string();
  }
  return {};
}

}  // namespace

StatusView output_status_view(bool is_verbose) {
  const Screen screen = output_screen();
  return {screen, is_verbose, screen.is_terminal() ? manual_folder() : ""};
}

std::string status_text(const ClusterStatus& status, const StatusView& view) {
  const std::string text =
      verdict_text(status, view) + nodes_text(status, view) + instances_text(status, view);
  if (is_brief(view))
    return text +
           "\n--verbose adds all columns, the addresses, the routes and the latest log lines.\n";
  return text + instance_details_text(status, view) +
         counts_text(status, "Commands", &dashboard::NodeReport::commands) +
         counts_text(status, "Errors", &dashboard::NodeReport::errors) +
         connections_text(status, view) + routes_text(status, view) + plugins_text(status) +
         events_text(status, view);
}

}  // namespace parley
