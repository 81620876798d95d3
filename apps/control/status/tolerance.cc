// SPDX-License-Identifier: Apache-2.0
#include "apps/control/status/tolerance.h"

#include <algorithm>

namespace parley::dashboard {
namespace {

/// What one node reports about the instance.
struct MemberCount {
  const std::string* node;
  const InstanceView* view;

  bool has_figure() const { return view->available && view->tolerance.failures >= 0; }
  bool relies_on(const std::string& other) const {
    return has_figure() && std::ranges::contains(view->relies_on, other);
  }
  /// Whether the other node works wherever it is a member.
  bool counts(const std::string& other) const {
    return relies_on(other) && !std::ranges::contains(view->partly_counted, other);
  }
  std::vector<std::string> counted() const {
    std::vector<std::string> names = view->relies_on;
    std::erase_if(names, [&](const std::string& name) { return !counts(name); });
    return names;
  }
  /// Without a leader's list, a node that has been removed may still count the earlier members.
  bool knows_members() const { return !view->leader.empty(); }
  bool is_member() const {
    if (view->available) return relies_on(*node);
    return view->role == "leader" || view->role == "follower" || view->role == "member";
  }
};

std::vector<MemberCount> member_counts(const InstanceStatus& instance,
                                       const std::vector<NodeStatus>& nodes) {
  std::vector<MemberCount> all;
  for (const NodeStatus& node : nodes) {
    if (!node.answers()) continue;
    for (const InstanceView& view : node.report->instances) {
      if (view.name == instance.name) all.push_back({&node.name, &view});
    }
  }
  return all;
}

/// Whether another node counts more members, and each of those reports that it works and that this
/// node answers its pings. The next ping of this node will then find the same.
bool is_outdated_count(const MemberCount& own, const std::vector<MemberCount>& all) {
  const auto works_with_own = [&](const std::string& name) {
    return own.counts(name) || std::ranges::any_of(all, [&](const MemberCount& each) {
             return *each.node == name && each.counts(name) && each.counts(*own.node);
           });
  };
  return std::ranges::any_of(all, [&](const MemberCount& other) {
    const auto is_counted = [&](const std::string& name) { return other.counts(name); };
    return other.knows_members() && other.has_figure() &&
           other.counted().size() > own.counted().size() &&
           std::ranges::all_of(own.view->relies_on, is_counted) &&
           std::ranges::all_of(other.counted(), works_with_own);
  });
}

std::vector<MemberCount> current_counts(const InstanceStatus& instance,
                                        const std::vector<MemberCount>& all) {
  std::vector<MemberCount> current;
  for (const MemberCount& each : all) {
    // The word of a Byzantine replica must not raise the figure.
    if (each.has_figure() && (!instance.clients.empty() || !is_outdated_count(each, all)))
      current.push_back(each);
  }
  return current;
}

}  // namespace

Tolerance least_tolerance(const InstanceStatus& instance, const std::vector<NodeStatus>& nodes) {
  Tolerance least;
  for (const MemberCount& each : current_counts(instance, member_counts(instance, nodes))) {
    // Pings may not have noticed yet that a node has stopped answering.
    const std::int64_t lost = std::ranges::count_if(nodes, [&](const NodeStatus& node) {
      return !node.answers() && each.relies_on(node.name);
    });
    const std::int64_t failures = std::max<std::int64_t>(each.view->tolerance.failures - lost, 0);
    if (least.failures >= 0 && least.failures <= failures) continue;
    least = each.view->tolerance;
    least.failures = failures;
  }
  return least;
}

std::string tolerance_shortfall(const InstanceStatus& instance,
                                const std::vector<NodeStatus>& nodes) {
  const std::vector<MemberCount> all = member_counts(instance, nodes);
  for (const MemberCount& own : current_counts(instance, all)) {
    const std::int64_t failures = own.view->tolerance.failures;
    for (const MemberCount& other : all) {
      if (other.is_member() && !own.counts(*other.node) && (other.knows_members() || failures == 0))
        return *own.node + " does not count " + *other.node + " as a working member";
    }
    // The missing node may be a gateway, or a member of the configuration master.
    for (const MemberCount& other : all) {
      if (other.knows_members() && other.has_figure() && other.view->tolerance.failures > failures)
        return *own.node + " counts fewer working nodes than " + *other.node;
    }
  }
  return {};
}

}  // namespace parley::dashboard
