// SPDX-License-Identifier: Apache-2.0
#include "apps/control/status/summary.h"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

#include "apps/control/status/cluster_conditions.h"
#include "apps/control/status/diagnosis.h"
#include "apps/control/status/tolerance.h"
#include "apps/text/quantity.h"

namespace parley::dashboard {
namespace {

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

bool is_trusted_about(const InstanceStatus& instance, const std::string& node) {
  return instance.clients.empty() || std::ranges::contains(instance.clients, node);
}

/// The latest comparison counts. Among the reports of one, a difference counts first, and then the
/// one with the most digests.
void add_comparison(InstanceStatus& instance, const std::string& node, const Comparison& reported) {
  const auto rank = [](const Comparison& each) {
    constexpr std::array order = {"different", "suspect", "incomparable",
                                  "equal",     "partial", "not_compared"};
    return std::pair{each.position, order.end() - std::ranges::find(order, each.outcome)};
  };
  if (is_trusted_about(instance, node) && rank(reported) > rank(instance.comparison))
    instance.comparison = reported;
}

void add_view(InstanceStatus& instance, const std::string& node, const InstanceView& view) {
  instance.available = instance.available || view.available;
  // A deposed leader may not know yet, but its term is lower.
  const bool leads = view.leads && (instance.leader.empty() || view.term > instance.term);
  if (leads) {
    instance.leader = node;
    instance.term = view.term;
    instance.follower_lag = view.follower_lag;
  }
  if (view.available) instance.vacancies = std::max(instance.vacancies, view.vacancies);
  if (view.keys >= 0 && (leads || instance.keys < 0)) instance.keys = view.keys;
  const std::uint64_t hits = instance.caches.hits + view.caches.hits;
  const std::uint64_t misses = instance.caches.misses + view.caches.misses;
  if (view.quota_bytes > 0 && (leads || instance.quota_bytes == 0)) {
    instance.quota_bytes = view.quota_bytes;
    instance.quota_used_bytes = view.quota_used_bytes;
    instance.caches = view.caches;
  }
  instance.caches.hits = hits;
  instance.caches.misses = misses;
  add_comparison(instance, node, view.comparison);
  add_firings(instance.firings, view.firings);
  add_groups(instance.groups, view.groups);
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
  instance.caches = {};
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
             unevictable_bytes(other) >= unevictable_bytes(view);
    };
    if (unevictable_bytes(view) >= unevictable_bytes(instance) && view.quota_bytes > 0 &&
        is_corroborated(uses_as_much)) {
      instance.quota_bytes = view.quota_bytes;
      instance.quota_used_bytes = view.quota_used_bytes;
      instance.caches = view.caches;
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
  // Later comparisons leave out a replica that was suspended for its difference.
  const Comparison* unrepaired = nullptr;
  for (const NodeStatus& node : nodes) {
    if (!node.answers()) continue;
    for (const InstanceView& view : node.report->instances) {
      if (view.name != instance.name) continue;
      add_view(instance, node.name, view);
      if (view.role == "suspended" && view.comparison.outcome == "different" &&
          is_trusted_about(instance, node.name))
        unrepaired = &view.comparison;
    }
  }
  if (unrepaired != nullptr) instance.comparison = *unrepaired;
  if (!instance.clients.empty()) keep_corroborated(instance, nodes);
  if (instance.available) instance.tolerance = least_tolerance(instance, nodes);
  std::ranges::sort(instance.groups, [](const Group& left, const Group& right) {
    return std::pair{right.level, left.position} < std::pair{left.level, right.position};
  });
}

/// The sentence on the object that tolerates the fewest failures. Empty if some figure is unknown.
/// In a tie it names a store, which has a quota, rather than an object that serves the store.
std::string tolerance_sentence(const ClusterStatus& status) {
  const auto rank = [](const InstanceStatus& each) {
    return std::tuple{each.tolerance.failures, !each.tolerance.assumes_majorities,
                      each.quota_bytes == 0};
  };
  const InstanceStatus* weakest = nullptr;
  for (const InstanceStatus& instance : status.instances) {
    if (instance.kind != "object" || instance.is_spare()) continue;
    if (weakest == nullptr || rank(instance) < rank(*weakest)) weakest = &instance;
  }
  if (weakest == nullptr || weakest->tolerance.failures < 0) return {};
  return " Object " + weakest->name + " tolerates " + tolerance_in_words(weakest->tolerance) + ".";
}

/// The observer takes the effect and the remedy from its own rules, because a peer may be faulty.
void add_reported_conditions(ClusterStatus& status) {
  for (const NodeStatus& node : status.nodes) {
    if (node.state != NodeState::Unready || !node.report) continue;
    for (const ConditionView& reported : node.report->conditions) {
      for (const ConditionRule& rule : condition_rules()) {
        if (rule.name != reported.name || rule.effect != ConditionEffect::Unready) continue;
        status.conditions.push_back(
            view_of_condition({rule.kind, reported.instance, reported.detail}, node.name));
      }
    }
  }
}

std::size_t unchecked_nodes(const ClusterStatus& status) {
  std::size_t known = status.nodes.size();
  for (const std::string& name : status.removed) {
    if (!std::ranges::contains(status.nodes, name, &NodeStatus::name)) ++known;
  }
  return status.nodes_total > known ? status.nodes_total - known : 0;
}

void assess_health(ClusterStatus& status) {
  const auto ready = std::ranges::count(status.nodes, NodeState::Ready, &NodeStatus::state);
  std::string& text = status.summary;
  text = std::to_string(ready) + " of " + quantity(status.nodes.size(), "node") +
         (ready == 1 ? " is ready." : " are ready.");
  status.impact = text;
  status.warnings.clear();
  status.conditions.clear();
  add_reported_conditions(status);  // The causes come before their consequences.
  ConditionEffect worst = ConditionEffect::Warning;
  for (const Condition& condition : cluster_conditions(status)) {
    const ConditionEffect effect = rule_of(condition.kind).effect;
    worst = std::max(worst, effect);
    status.conditions.push_back(view_of_condition(condition, ""));
    if (effect == ConditionEffect::Warning) {
      status.warnings.push_back(condition.detail);
    } else {
      text += ' ' + condition.detail;
    }
    if (effect == ConditionEffect::Unavailable) status.impact += ' ' + condition.detail;
  }
  const std::size_t unchecked = unchecked_nodes(status);
  std::string ending = tolerance_sentence(status);
  if (unchecked > 0) ending += " Not checked: " + quantity(unchecked, "other node") + ".";
  text += ending;
  status.impact += ending;
  if (std::ranges::none_of(status.nodes, &NodeStatus::answers)) text = "No node answers.";
  status.health = worst == ConditionEffect::Unavailable ? ClusterHealth::Unavailable
                  : worst != ConditionEffect::Warning   ? ClusterHealth::Degraded
                  : unchecked > 0                       ? ClusterHealth::Partial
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
    return !node.answers() && std::ranges::contains(status.removed, node.name);
  });
  for (NodeStatus& node : status.nodes) {
    if (!node.answers() && node.report) node.report->instances.clear();
    if (!is_foreign(status, node)) continue;
    node.state = NodeState::Unready;
    node.reason = "it serves another history, and so is no part of this cluster";
    if (node.report) node.report->instances.clear();
  }
  for (InstanceStatus& instance : status.instances) summarize_instance(instance, status.nodes);
  assess_health(status);
  status.diagnoses = diagnose(status);
  status.notes = founding_notes(status);
  if (auto pause = pause_note(status)) status.notes.insert(status.notes.begin(), *std::move(pause));
}

NodeStatus answered_with(NodeReport report) {
  NodeStatus status{.state = report.unready_because.empty() ? NodeState::Ready : NodeState::Unready,
                    .reason = report.unready_because};
  status.report = std::move(report);
  return status;
}

std::vector<ConditionView> conditions_of_node(const std::string& node, const NodeReport& report) {
  ClusterStatus alone{.nodes = {answered_with(report)}};
  alone.nodes.front().name = node;
  for (const InstanceView& view : report.instances) alone.instances.push_back({view.name});
  summarize(alone);
  std::erase_if(alone.conditions, [](const ConditionView& each) {
    return each.name == rule_of(ConditionKind::NotServed).name ||
           each.name == rule_of(ConditionKind::NodeUnready).name;
  });
  return std::move(alone.conditions);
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
    if (!std::ranges::contains(status.removed, name)) status.removed.push_back(std::move(name));
  }
  status.nodes_total = std::max(status.nodes_total, other.nodes_total);
  summarize(status);
}

}  // namespace parley::dashboard
