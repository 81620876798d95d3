// SPDX-License-Identifier: Apache-2.0
#include "apps/control/status/cluster_conditions.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "apps/control/status/tolerance.h"
#include "apps/text/quantity.h"

namespace parley::dashboard {
namespace {

constexpr std::size_t listed_names_max = 4;
/// As in the alert ParleyCertificateExpiring.
constexpr std::int64_t certificate_warning_days = 21;

/// Adds one condition for all of `names`, unless there are none.
void add_listed(Conditions& out, ConditionKind kind, const char* before,
                const std::vector<std::string>& names, const char* after = ".") {
  if (!names.empty()) out.push_back({kind, "", before + listed_names(names) + after});
}

bool is_near_quota(const InstanceStatus& instance) {
  return instance.quota_bytes > 0 && unevictable_bytes(instance) > instance.quota_bytes / 10 * 9;
}

void warn_of_node(const std::string& node, const NodeReport& report, Conditions& out) {
  for (const auto& [use, seconds] : report.certificate_seconds_left) {
    const std::int64_t days = seconds / 86'400;
    if (days >= certificate_warning_days) continue;
    out.push_back(
        {ConditionKind::CertificateExpiring, "",
         fmt::format("The {} certificate of {} {}.", use, node,
                     seconds <= 0 ? "has expired"
                                  : "expires within " +
                                        quantity(static_cast<std::size_t>(days) + 1, "day"))});
  }
  for (const std::string& use : report.refused_certificates) {
    out.push_back(
        {ConditionKind::CertificateRefused, "",
         fmt::format("{} keeps its old {} certificate, because the new files are unusable.", node,
                     use)});
  }
  add_listed(out, ConditionKind::PluginNotApplied,
             ("A changed plugin file on " + node + " awaits an apply: ").c_str(),
             report.unapplied_plugins);
  if (!report.quota_warning.empty())
    out.push_back({ConditionKind::QuotaTooLarge, "", "The setting " + report.quota_warning + '.'});
  for (const ConditionView& each : report.conditions) {
    for (const ConditionKind kind : {ConditionKind::WritesSetAside, ConditionKind::MemoryShort,
                                     ConditionKind::RevisionRefused}) {
      if (each.name == rule_of(kind).name) out.push_back({kind, "", each.detail});
    }
  }
  for (const BackupAge& backup : report.backups) {
    if (!backup.failure.empty())
      out.push_back({ConditionKind::BackupFailing, backup.object,
                     fmt::format("The backup of {} on {} is failing: {}.", backup.object, node,
                                 backup.failure)});
    if (backup.is_late)
      out.push_back({ConditionKind::BackupLate, backup.object,
                     fmt::format("The backup of {} on {} is overdue.", backup.object, node)});
  }
}

void add_warnings(const ClusterStatus& status, Conditions& out) {
  std::set<std::string> hashes;
  std::set<std::string> versions;
  std::set<std::string> mixed;
  const NodeReport* latest = nullptr;
  for (const NodeStatus& node : status.nodes) {
    if (!node.answers() || is_foreign(status, node)) continue;
    hashes.insert(node.report->config_hash);
    versions.insert(node.report->version);
    mixed.insert(node.report->mixed_builds.begin(), node.report->mixed_builds.end());
    if (latest == nullptr || node.report->revision > latest->revision) latest = &*node.report;
  }
  if (latest != nullptr && !latest->change.empty()) {
    out.push_back({ConditionKind::ChangeUnfinished, "",
                   "Revision " + std::to_string(latest->revision) + ' ' + latest->change + '.'});
  }
  add_listed(out, ConditionKind::BuildsDiffer, "The nodes run different builds for ",
             {mixed.begin(), mixed.end()}, ", which may give different results.");
  if (hashes.size() > 1)
    out.push_back({ConditionKind::FilesDiffer, "", "The nodes run different deployment files."});
  if (versions.size() > 1) {
    out.push_back({ConditionKind::VersionsDiffer, "",
                   "The nodes run different versions of Parley: " +
                       listed_names({versions.begin(), versions.end()}) + "."});
  }
  for (const InstanceStatus& instance : status.instances) {
    if (is_near_quota(instance)) {
      out.push_back({ConditionKind::QuotaNear, instance.name,
                     "Object " + instance.name + " uses over 90 percent of its memory quota."});
    }
    if (instance.comparison.outcome == "different" || instance.comparison.outcome == "suspect") {
      out.push_back({ConditionKind::SnapshotsDiffer, instance.name,
                     "Object " + instance.name + ": " + instance.comparison.summary + "."});
    }
  }
  for (const NodeStatus& node : status.nodes) {
    if (node.answers() && node.report) warn_of_node(node.name, *node.report, out);
  }
}

bool is_of_other_history(const NodeReport& report) {
  return std::ranges::any_of(report.conditions, [](const ConditionView& condition) {
    return condition.name == rule_of(ConditionKind::HistoryConflict).name &&
           condition.detail.contains("another history");
  });
}

/// A node that was founded again from its first file has no keys for the later nodes, so neither
/// side can name the other. Returns those later nodes, which have a revision that it lacks.
std::vector<std::string> unlisted_callers_of(const ClusterStatus& status,
                                             const NodeReport& report) {
  std::vector<std::string> callers;
  if (!std::ranges::contains(report.other_histories, unlisted_caller)) return callers;
  for (const NodeStatus& node : status.nodes) {
    if (node.answers() && node.report && node.report->revision > report.revision)
      callers.push_back(node.name);
  }
  return callers;
}

/// Each side names the other, so one sentence for each set of nodes is enough.
void add_other_histories(const ClusterStatus& status, Conditions& out) {
  std::map<std::vector<std::string>, std::vector<std::string>> witnesses;
  for (const NodeStatus& node : status.nodes) {
    if (!node.answers() || !node.report || node.report->other_histories.empty()) continue;
    const std::vector<std::string> callers = unlisted_callers_of(status, *node.report);
    witnesses[callers.empty() ? node.report->other_histories : callers].push_back(node.name);
  }
  for (const auto& [others, nodes] : witnesses) {
    out.push_back({ConditionKind::OtherHistory, "",
                   "The data of " + listed_names(others) +
                       " belongs to another history than that of " + listed_names(nodes) + "."});
  }
}

void add_replica_faults(const ClusterStatus& status, Conditions& out) {
  std::set<std::string> frozen;
  for (const NodeStatus& node : status.nodes) {
    if (!node.answers() || !node.report) continue;
    for (const InstanceView& view : node.report->instances) {
      if (!view.upgrade.empty() && frozen.insert(view.name).second)
        out.push_back(
            {ConditionKind::Frozen, view.name, "Frozen for an upgrade: " + view.name + "."});
      // The two conditions have different remedies.
      if (view.has_conflict && !is_of_other_history(*node.report)) {
        out.push_back({ConditionKind::EntriesConflict, view.name,
                       fmt::format("The entries of {} on {} contradict those of a peer.", view.name,
                                   node.name)});
      }
    }
  }
  for (const InstanceStatus& instance : status.instances) {
    if (instance.comparison.outcome != "different") continue;
    out.push_back({ConditionKind::ReplicasDiffer, instance.name,
                   "The replicas of " + instance.name + " differ."});
  }
}

/// The faults that can leave every node ready.
void add_redundancy_faults(const ClusterStatus& status, Conditions& out) {
  std::map<std::string, const NodeReport*> running;
  for (const NodeStatus& node : status.nodes) {
    if (is_foreign(status, node)) continue;  // No repair of the network would give it a link.
    if (node.answers() && node.report && node.report->uptime_seconds >= links_settle_seconds)
      running[node.name] = &*node.report;
  }
  std::set<std::string> cut;
  for (const auto& [name, report] : running) {
    for (const PeerLink& link : report->links) {
      if (link.answers || !running.contains(link.peer)) continue;
      cut.insert(std::min(name, link.peer) + " and " + std::max(name, link.peer));
    }
  }
  add_listed(out, ConditionKind::LinkCut, "No working link between ", {cut.begin(), cut.end()});
  for (const InstanceStatus& instance : status.instances) {
    if (instance.vacancies == 0 || instance.is_spare()) continue;
    out.push_back({ConditionKind::MemberMissing, instance.name,
                   fmt::format("Object {} continues without {} of its members.", instance.name,
                               instance.vacancies)});
  }
}

/// An operator stops the next node once the cluster is healthy, so a reduced tolerance degrades it
/// even if no other condition gives the cause.
void add_tolerance_faults(const ClusterStatus& status, Conditions& out) {
  for (const InstanceStatus& instance : status.instances) {
    const std::string why = instance.is_spare() ? "" : tolerance_shortfall(instance, status.nodes);
    if (why.empty()) continue;
    out.push_back(
        {ConditionKind::MemberMissing, instance.name, "In " + instance.name + ", " + why + "."});
  }
}

/// The faults for which ready nodes turn clients or peers away.
void add_service_faults(const ClusterStatus& status, Conditions& out) {
  std::vector<std::string> expired;
  std::vector<std::string> full;
  bool has_refused = false;
  for (const NodeStatus& node : status.nodes) {
    if (!node.answers() || !node.report) continue;
    has_refused = has_refused || node.report->refused_for_memory;
    if (node.report->refuses_clients) full.push_back(node.name);
    const auto has_expired = [](const auto& certificate) { return certificate.second <= 0; };
    if (std::ranges::any_of(node.report->certificate_seconds_left, has_expired))
      expired.push_back(node.name);
  }
  add_listed(out, ConditionKind::CertificateExpired, "A certificate has expired on ", expired);
  add_listed(out, ConditionKind::ClientsRefused, "New clients are refused by ", full);
  for (const InstanceStatus& instance : status.instances) {
    // A store stops growing just below its quota, so its size alone does not show that it is full.
    // Nor does -OOM alone, which is also the reply to an oversized command.
    if (!is_near_quota(instance) || instance.is_spare()) continue;
    if (has_refused || unevictable_bytes(instance) >= instance.quota_bytes) {
      out.push_back({ConditionKind::QuotaFull, instance.name,
                     "Object " + instance.name + " refuses writes at its memory quota."});
    }
  }
}

/// Several nodes may report the same fault of an instance, so the first one speaks for the others.
void add_reported_faults(const ClusterStatus& status, Conditions& out) {
  std::set<std::string> instances;
  for (const NodeStatus& node : status.nodes) {
    if (!node.answers() || !node.report) continue;
    for (const ConditionView& each : node.report->conditions) {
      for (const ConditionKind kind : {ConditionKind::MemberMissing, ConditionKind::Frozen}) {
        if (each.name == rule_of(kind).name && instances.insert(each.instance).second)
          out.push_back({kind, each.instance, each.detail});
      }
      if (each.name != rule_of(ConditionKind::ProtocolStalled).name ||
          !instances.insert(each.instance).second)
        continue;
      out.push_back(
          {ConditionKind::ProtocolStalled, each.instance,
           fmt::format("Program {} is stalled on {}: {}.", each.instance, node.name, each.detail)});
    }
  }
}

void add_node_faults(const ClusterStatus& status, Conditions& out) {
  std::vector<std::string> silent;
  std::vector<std::string> unready;
  std::vector<std::string> damaged;
  std::vector<std::string> outdated;
  std::vector<std::string> full;
  std::string refusal;  // The longest one names the most nodes.
  for (const NodeStatus& node : status.nodes) {
    if (!node.answers() || !node.report) {
      silent.push_back(node.name);
      continue;
    }
    if (node.state == NodeState::Unready && !is_foreign(status, node)) unready.push_back(node.name);
    if (node.report->store_damaged) damaged.push_back(node.name);
    if (node.report->disk_full) full.push_back(node.name);
    if (node.report->revision_refused) outdated.push_back(node.name);
    if (node.report->writes_refused_because.size() > refusal.size())
      refusal = node.report->writes_refused_because;
  }
  add_listed(out, ConditionKind::NodeSilent, "No answer from ", silent);
  add_listed(out, ConditionKind::NodeUnready, "Not ready: ", unready);
  add_listed(out, ConditionKind::StoreDamaged, "A store is damaged on ", damaged);
  add_listed(out, ConditionKind::RevisionRefused, "The revision cannot run on ", outdated);
  if (refusal.empty())
    return add_listed(out, ConditionKind::DiskFull, "The disk is full on ", full);
  out.push_back({ConditionKind::DiskFull, "", "Out of space: " + refusal + "."});
}

void add_instance_faults(const ClusterStatus& status, Conditions& out) {
  if (std::ranges::none_of(status.nodes, &NodeStatus::answers))
    return out.push_back({ConditionKind::NotServed, "", "No node answers."});
  std::vector<std::string> unavailable;
  for (const InstanceStatus& instance : status.instances) {
    if (!instance.available && !instance.is_spare()) unavailable.push_back(instance.name);
  }
  add_listed(out, ConditionKind::NotServed, "No node that answers can serve ", unavailable);
}

}  // namespace

std::string listed_names(const std::vector<std::string>& names) {
  std::string text;
  for (std::size_t i = 0; i < std::min(names.size(), listed_names_max); ++i) {
    text += (i == 0 ? "" : ", ") + names[i];
  }
  if (names.size() <= listed_names_max) return text;
  return text + " and " + std::to_string(names.size() - listed_names_max) + " more";
}

bool is_foreign(const ClusterStatus& status, const NodeStatus& node) {
  // A node that does not serve reports its conflict by itself.
  if (!node.answers() || !node.report || !node.report->unready_because.empty()) return false;
  const std::vector<std::string> callers = unlisted_callers_of(status, *node.report);
  if (std::ranges::contains(callers, status.observer)) return true;
  // An observer that does not serve may be the stray node itself.
  const auto observer = std::ranges::find(status.nodes, status.observer, &NodeStatus::name);
  return observer != status.nodes.end() && observer->state == NodeState::Ready &&
         observer->report && std::ranges::contains(observer->report->other_histories, node.name);
}

Conditions cluster_conditions(const ClusterStatus& status) {
  Conditions conditions;
  add_node_faults(status, conditions);
  add_instance_faults(status, conditions);
  add_other_histories(status, conditions);
  add_replica_faults(status, conditions);
  add_service_faults(status, conditions);
  add_reported_faults(status, conditions);
  add_redundancy_faults(status, conditions);
  if (conditions.empty()) add_tolerance_faults(status, conditions);
  add_warnings(status, conditions);
  return conditions;
}

std::vector<std::string> founding_notes(const ClusterStatus& status) {
  std::set<std::string> absent;
  std::vector<std::string> open;
  for (const NodeStatus& node : status.nodes) {
    if (!node.answers() || !node.report) continue;
    absent.insert(node.report->absent_founders.begin(), node.report->absent_founders.end());
    if (node.report->founds_by_majority) open.push_back(node.name);
  }
  std::vector<std::string> notes;
  if (!absent.empty()) {
    notes.push_back("The store is provisional until every founder has joined it. Start " +
                    listed_names({absent.begin(), absent.end()}) + ".");
  }
  if (!open.empty()) {
    notes.push_back("The file of " + listed_names(open) +
                    " lets a majority without data found a second, empty store. To prevent that, "
                    "add founding = \"never\" under [deployment] on every host.");
  }
  return notes;
}

std::optional<std::string> pause_note(const ClusterStatus& status) {
  std::uint64_t left_ms = 0;
  bool holds_reads = false;
  for (const NodeStatus& node : status.nodes) {
    if (!node.answers() || !node.report || node.report->pause_ms_left == 0) continue;
    left_ms = std::max(left_ms, node.report->pause_ms_left);
    holds_reads = holds_reads || node.report->pause_holds_reads;
  }
  if (left_ms == 0) return std::nullopt;
  return fmt::format(
      "CLIENT PAUSE holds {} of Redis clients for another {} s. CLIENT UNPAUSE ends it.",
      holds_reads ? "the reads and writes" : "the writes", (left_ms - 1) / 1'000 + 1);
}

ConditionView view_of_condition(const Condition& condition, const std::string& node) {
  const ConditionRule& rule = rule_of(condition.kind);
  return {rule.name,          effect_name(rule.effect), node,
          condition.instance, condition.detail,         rule.remedy};
}

}  // namespace parley::dashboard
