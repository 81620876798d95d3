// SPDX-License-Identifier: Apache-2.0
#include "apps/host/dashboard/summary.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "apps/text/quantity.h"

namespace parley::dashboard {
namespace {

constexpr std::size_t listed_names_max = 4;
/// As in the alert ParleyCertificateExpiring.
constexpr std::int64_t certificate_warning_days = 21;
/// By then, the peers of a restarted node have reconnected and pinged it.
constexpr std::uint64_t links_settle_seconds = 5;

std::string listed(const std::vector<std::string>& names) {
  std::string text;
  for (std::size_t i = 0; i < std::min(names.size(), listed_names_max); ++i) {
    text += (i == 0 ? "" : ", ") + names[i];
  }
  if (names.size() <= listed_names_max) return text;
  return text + " and " + std::to_string(names.size() - listed_names_max) + " more";
}

void add_firings(std::vector<Firings>& sums, const std::vector<Firings>& more) {
  for (const Firings& firings : more) {
    const auto sum = std::ranges::find(sums, firings.transition, &Firings::transition);
    if (sum == sums.end()) {
      sums.push_back(firings);
    } else {
      sum->count += firings.count;
    }
  }
}

/// Within an epoch, the only change is that candidates become full members.
auto progress_of(const Group& group) {
  return std::pair{group.epoch, std::ranges::count_if(group.members, &GroupMember::full)};
}

void add_groups(std::vector<Group>& groups, const std::vector<Group>& more) {
  for (const Group& group : more) {
    const auto known = std::ranges::find_if(groups, [&](const Group& other) {
      return other.level == group.level && other.position == group.position;
    });
    if (known == groups.end()) {
      groups.push_back(group);
    } else if (progress_of(*known) < progress_of(group)) {
      *known = group;
    }
  }
}

/// The latest comparison counts. Among the reports of one, a difference counts first, and then the
/// one with the most digests.
void add_comparison(InstanceStatus& instance, const std::string& node, const Comparison& reported) {
  const auto rank = [](const Comparison& each) {
    constexpr std::array order = {"different", "suspect", "incomparable",
                                  "equal",     "partial", "not_compared"};
    return std::pair{each.position, order.end() - std::ranges::find(order, each.outcome)};
  };
  const bool is_trusted = instance.clients.empty() ||
                          std::ranges::find(instance.clients, node) != instance.clients.end();
  if (is_trusted && rank(reported) > rank(instance.comparison)) instance.comparison = reported;
}

void add_view(InstanceStatus& instance, const std::string& node, const InstanceView& view) {
  instance.available = instance.available || view.available;
  // A deposed leader may not know yet, but its term is lower.
  const bool leads = view.leads && (instance.leader.empty() || view.term > instance.term);
  if (leads) {
    instance.leader = node;
    instance.term = view.term;
    instance.follower_lag = view.follower_lag;
    instance.vacancies = view.vacancies;
  }
  if (view.keys >= 0 && (leads || instance.keys < 0)) instance.keys = view.keys;
  if (view.quota_bytes > 0 && (leads || instance.quota_bytes == 0)) {
    instance.quota_bytes = view.quota_bytes;
    instance.quota_used_bytes = view.quota_used_bytes;
  }
  add_comparison(instance, node, view.comparison);
  add_firings(instance.firings, view.firings);
  add_groups(instance.groups, view.groups);
}

/// The least figure counts. Pings may not have noticed yet that a node has stopped answering.
void add_tolerance(InstanceStatus& instance, const InstanceView& view,
                   const std::vector<NodeStatus>& nodes) {
  if (!view.available || view.tolerance.failures < 0) return;
  const std::int64_t lost = std::ranges::count_if(nodes, [&](const NodeStatus& node) {
    return !node.answers() && std::ranges::count(view.relies_on, node.name) > 0;
  });
  const std::int64_t failures = std::max<std::int64_t>(view.tolerance.failures - lost, 0);
  if (instance.tolerance.failures >= 0 && instance.tolerance.failures <= failures) return;
  instance.tolerance = view.tolerance;
  instance.tolerance.failures = failures;
}

/// Replaces what single replicas of a Byzantine backend have claimed.
void keep_corroborated(InstanceStatus& instance, const std::vector<NodeStatus>& nodes) {
  std::vector<std::pair<const std::string*, const InstanceView*>> views;
  for (const NodeStatus& node : nodes) {
    if (!node.answers()) continue;
    const std::vector<InstanceView>& reported = node.report->instances;
    const auto view = std::ranges::find(reported, instance.name, &InstanceView::name);
    if (view != reported.end()) views.emplace_back(&node.name, &*view);
  }
  const auto is_client = [&](const std::string& node) {
    return std::ranges::find(instance.clients, node) != instance.clients.end();
  };
  const auto is_corroborated = [&](const auto& claims) {
    std::uint64_t weight = 0;
    for (const auto& [node, view] : views) {
      if (claims(*view)) weight += is_client(*node) ? instance.faulty_max + 1 : 1;
    }
    return weight > instance.faulty_max;
  };
  // Only a client can serve callers.
  instance.available = std::ranges::any_of(
      views, [&](const auto& each) { return is_client(*each.first) && each.second->available; });
  instance.leader.clear();
  instance.term = instance.quota_bytes = instance.quota_used_bytes = 0;
  instance.follower_lag.clear();
  instance.vacancies = 0;
  instance.keys = -1;
  for (const auto& each : views) {
    const InstanceView& view = *each.second;
    const auto names_leader = [&](const InstanceView& other) {
      return other.leader == view.leader && other.term == view.term;
    };
    const bool is_later = instance.leader.empty() || view.term > instance.term;
    if (!view.leader.empty() && is_later && is_corroborated(names_leader)) {
      instance.leader = view.leader;
      instance.term = view.term;
    }
    const auto has_as_many = [&](const InstanceView& other) { return other.keys >= view.keys; };
    if (view.keys > instance.keys && is_corroborated(has_as_many)) instance.keys = view.keys;
    const auto uses_as_much = [&](const InstanceView& other) {
      return other.quota_bytes == view.quota_bytes &&
             other.quota_used_bytes >= view.quota_used_bytes;
    };
    if (view.quota_used_bytes >= instance.quota_used_bytes && view.quota_bytes > 0 &&
        is_corroborated(uses_as_much)) {
      instance.quota_bytes = view.quota_bytes;
      instance.quota_used_bytes = view.quota_used_bytes;
    }
  }
  for (const auto& [node, view] : views) {
    if (*node == instance.leader) instance.follower_lag = view->follower_lag;
  }
}

void summarize_instance(InstanceStatus& instance, const std::vector<NodeStatus>& nodes) {
  instance = {.name = instance.name,
              .kind = instance.kind,
              .plugins = instance.plugins,
              .clients = instance.clients,
              .faulty_max = instance.faulty_max};
  for (const NodeStatus& node : nodes) {
    if (!node.answers()) continue;
    for (const InstanceView& view : node.report->instances) {
      if (view.name != instance.name) continue;
      add_view(instance, node.name, view);
      add_tolerance(instance, view, nodes);
    }
  }
  if (!instance.clients.empty()) keep_corroborated(instance, nodes);
  if (!instance.available) instance.tolerance = {};
  std::ranges::sort(instance.groups, [](const Group& left, const Group& right) {
    return std::pair{right.level, left.position} < std::pair{left.level, right.position};
  });
}

bool is_near_quota(const InstanceStatus& instance) {
  return instance.quota_bytes > 0 && instance.quota_used_bytes > instance.quota_bytes / 10 * 9;
}

void warn_of_node(const std::string& node, const NodeReport& report,
                  std::vector<std::string>& warnings) {
  for (const auto& [use, seconds] : report.certificate_seconds_left) {
    const std::int64_t days = seconds / 86'400;
    if (days >= certificate_warning_days) continue;
    warnings.push_back(fmt::format(
        "The {} certificate of {} {}.", use, node,
        seconds <= 0 ? "has expired"
                     : "expires within " + quantity(static_cast<std::size_t>(days) + 1, "day")));
  }
  for (const BackupAge& backup : report.backups) {
    if (backup.is_late)
      warnings.push_back(fmt::format("The backup of {} on {} is overdue.", backup.object, node));
  }
}

std::vector<std::string> warnings_of(const ClusterStatus& status) {
  std::set<std::string> hashes;
  std::set<std::string> versions;
  const NodeReport* latest = nullptr;
  for (const NodeStatus& node : status.nodes) {
    if (!node.answers()) continue;
    hashes.insert(node.report->config_hash);
    versions.insert(node.report->version);
    if (latest == nullptr || node.report->revision > latest->revision) latest = &*node.report;
  }
  std::vector<std::string> warnings;
  if (latest != nullptr && !latest->change.empty()) {
    warnings.push_back("Revision " + std::to_string(latest->revision) + ' ' + latest->change + '.');
  }
  if (hashes.size() > 1) warnings.emplace_back("The nodes run different deployment files.");
  if (versions.size() > 1) {
    warnings.push_back("The nodes run different versions of Parley: " +
                       listed({versions.begin(), versions.end()}) + ".");
  }
  for (const InstanceStatus& instance : status.instances) {
    if (is_near_quota(instance)) {
      warnings.push_back("Object " + instance.name + " uses over 90 percent of its memory quota.");
    }
    if (instance.comparison.outcome == "different" || instance.comparison.outcome == "suspect") {
      warnings.push_back("Object " + instance.name + ": " + instance.comparison.summary + ".");
    }
  }
  for (const NodeStatus& node : status.nodes) {
    if (node.answers() && node.report) warn_of_node(node.name, *node.report, warnings);
  }
  return warnings;
}

std::vector<std::string> frozen_objects(const ClusterStatus& status) {
  std::set<std::string> names;
  for (const NodeStatus& node : status.nodes) {
    if (!node.answers()) continue;
    for (const InstanceView& view : node.report->instances) {
      if (!view.upgrade.empty()) names.insert(view.name);
    }
  }
  return {names.begin(), names.end()};
}

/// NAME#NUMBER is the other instance of a handover, which clients do not depend on.
bool is_spare_instance(const InstanceStatus& instance) {
  return instance.name.find('#') != std::string::npos;
}

/// Sentences on the faults that can leave every node ready.
std::string redundancy_faults(const ClusterStatus& status) {
  std::map<std::string, const NodeReport*> running;
  for (const NodeStatus& node : status.nodes) {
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
  std::string text;
  if (!cut.empty()) text += " No working link between " + listed({cut.begin(), cut.end()}) + ".";
  for (const InstanceStatus& instance : status.instances) {
    if (instance.vacancies == 0 || is_spare_instance(instance)) continue;
    text += " Object " + instance.name + " lacks " + quantity(instance.vacancies, "member") + ".";
  }
  return text;
}

/// Sentences on the faults for which ready nodes turn clients or peers away.
std::string service_faults(const ClusterStatus& status) {
  std::vector<std::string> expired;
  bool has_refused = false;
  for (const NodeStatus& node : status.nodes) {
    if (!node.answers() || !node.report) continue;
    has_refused = has_refused || node.report->refused_for_memory;
    const auto has_expired = [](const auto& certificate) { return certificate.second <= 0; };
    if (std::ranges::any_of(node.report->certificate_seconds_left, has_expired))
      expired.push_back(node.name);
  }
  std::string text;
  if (!expired.empty()) text += " A certificate has expired on " + listed(expired) + ".";
  for (const InstanceStatus& instance : status.instances) {
    // A store stops growing just below its quota, so its size alone does not show that it is full.
    // Nor does -OOM alone, which is also the reply to an oversized command.
    if (!is_near_quota(instance) || is_spare_instance(instance)) continue;
    if (has_refused || instance.quota_used_bytes >= instance.quota_bytes)
      text += " Object " + instance.name + " refuses writes at its memory quota.";
  }
  return text;
}

/// The sentence on the object that tolerates the fewest failures. Empty if some figure is unknown.
std::string tolerance_sentence(const ClusterStatus& status) {
  const auto rank = [](const InstanceStatus& each) {
    return std::pair{each.tolerance.failures, !each.tolerance.assumes_majorities};
  };
  const InstanceStatus* weakest = nullptr;
  for (const InstanceStatus& instance : status.instances) {
    if (instance.kind != "object" || is_spare_instance(instance)) continue;
    if (weakest == nullptr || rank(instance) < rank(*weakest)) weakest = &instance;
  }
  if (weakest == nullptr || weakest->tolerance.failures < 0) return {};
  return " Object " + weakest->name + " tolerates " + tolerance_in_words(weakest->tolerance) + ".";
}

void assess_health(ClusterStatus& status) {
  std::vector<std::string> silent;
  std::vector<std::string> unready;
  std::vector<std::string> damaged;
  std::vector<std::string> outdated;
  std::string refusal;  // The longest one names the most nodes.
  for (const NodeStatus& node : status.nodes) {
    if (!node.answers()) silent.push_back(node.name);
    if (node.state == NodeState::Unready) unready.push_back(node.name);
    if (node.answers() && node.report->store_damaged) damaged.push_back(node.name);
    if (node.answers() && node.report->revision_refused) outdated.push_back(node.name);
    if (node.answers() && node.report->writes_refused_because.size() > refusal.size())
      refusal = node.report->writes_refused_because;
  }
  status.health = ClusterHealth::Unavailable;
  if (silent.size() == status.nodes.size()) {
    status.summary = "No node answers.";
    return;
  }
  std::vector<std::string> unavailable;
  std::vector<std::string> diverged;
  for (const InstanceStatus& instance : status.instances) {
    if (!instance.available && !is_spare_instance(instance)) unavailable.push_back(instance.name);
    if (instance.comparison.outcome == "different") diverged.push_back(instance.name);
  }
  const std::size_t ready = status.nodes.size() - silent.size() - unready.size();
  std::size_t known = status.nodes.size();
  for (const std::string& name : status.removed) {
    if (std::ranges::count(status.nodes, name, &NodeStatus::name) == 0) ++known;
  }
  const bool partial = status.nodes_total > known;
  std::string& text = status.summary;
  text = std::to_string(ready) + " of " + quantity(status.nodes.size(), "node") +
         (ready == 1 ? " is ready." : " are ready.");
  if (!silent.empty()) text += " No answer from " + listed(silent) + ".";
  if (!unready.empty()) text += " Not ready: " + listed(unready) + ".";
  if (!damaged.empty()) text += " A store is damaged on " + listed(damaged) + ".";
  if (!outdated.empty()) text += " The revision cannot run on " + listed(outdated) + ".";
  if (!refusal.empty()) text += " Out of space: " + refusal + ".";
  if (!unavailable.empty()) text += " No node that answers can serve " + listed(unavailable) + ".";
  if (!diverged.empty()) text += " The replicas of " + listed(diverged) + " differ.";
  const std::vector<std::string> frozen = frozen_objects(status);
  if (!frozen.empty()) text += " Frozen for an upgrade: " + listed(frozen) + ".";
  const std::string faults = service_faults(status) + redundancy_faults(status);
  text += faults + tolerance_sentence(status);
  if (partial) {
    text += " Not checked: " + quantity(status.nodes_total - known, "other node") + ".";
  }
  if (!unavailable.empty()) return;
  status.health = ready < status.nodes.size() || !damaged.empty() || !outdated.empty() ||
                          !frozen.empty() || !diverged.empty() || !refusal.empty() ||
                          !faults.empty()
                      ? ClusterHealth::Degraded
                  : partial ? ClusterHealth::Partial
                            : ClusterHealth::Healthy;
}

}  // namespace

std::string tolerance_in_words(const Tolerance& tolerance) {
  if (tolerance.failures < 0) return "-";
  return (tolerance.failures == 0
              ? "no failure"
              : quantity(static_cast<std::size_t>(tolerance.failures), "failure")) +
         (tolerance.assumes_majorities && tolerance.failures > 0 ? " if it uses majorities" : "") +
         (tolerance.limited_by.empty() ? "" : ", limited by " + tolerance.limited_by);
}

void summarize(ClusterStatus& status) {
  std::erase_if(status.nodes, [&](const NodeStatus& node) {
    return !node.answers() && std::ranges::count(status.removed, node.name) > 0;
  });
  for (NodeStatus& node : status.nodes) {
    if (!node.answers() && node.report) node.report->instances.clear();
  }
  for (InstanceStatus& instance : status.instances) summarize_instance(instance, status.nodes);
  status.warnings = warnings_of(status);
  assess_health(status);
}

void merge(ClusterStatus& status, ClusterStatus other) {
  for (NodeStatus& node : other.nodes) {
    const auto known = std::ranges::find(status.nodes, node.name, &NodeStatus::name);
    if (known == status.nodes.end()) {
      status.nodes.push_back(std::move(node));
    } else if (!known->answers() && node.state > known->state) {
      *known = std::move(node);
    }
  }
  for (InstanceStatus& instance : other.instances) {
    const auto known = std::ranges::find(status.instances, instance.name, &InstanceStatus::name);
    if (known == status.instances.end()) status.instances.push_back(std::move(instance));
  }
  for (std::string& name : other.removed) {
    if (std::ranges::count(status.removed, name) == 0) status.removed.push_back(std::move(name));
  }
  status.nodes_total = std::max(status.nodes_total, other.nodes_total);
  summarize(status);
}

}  // namespace parley::dashboard
