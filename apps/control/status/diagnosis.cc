// SPDX-License-Identifier: Apache-2.0
#include "apps/control/status/diagnosis.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "apps/control/status/cluster_conditions.h"

namespace parley::dashboard {
namespace {

/// Each of these keeps a member from voting.
constexpr std::array member_faults = {
    ConditionKind::NodeSilent,      ConditionKind::LinkCut,     ConditionKind::NotRunning,
    ConditionKind::StoreWaiting,    ConditionKind::DiskStalled, ConditionKind::NoData,
    ConditionKind::HistoryConflict, ConditionKind::Suspended,   ConditionKind::Recovering,
    ConditionKind::DataLost,        ConditionKind::OtherHistory};
/// The other members then report these.
constexpr std::array member_symptoms = {ConditionKind::NoQuorum, ConditionKind::NoProgress,
                                        ConditionKind::Unconfirmed, ConditionKind::MemberMissing};
/// Further symptoms, each with its cause.
constexpr std::pair<ConditionKind, ConditionKind> symptom_causes[] = {
    {ConditionKind::NoQuorum, ConditionKind::Unconfirmed},
    {ConditionKind::FarBehind, ConditionKind::LinkCut},
    {ConditionKind::DiskStalled, ConditionKind::StoreWaiting},
    {ConditionKind::StoreWaiting, ConditionKind::DiskFull},
    {ConditionKind::QuotaNear, ConditionKind::QuotaFull},
    {ConditionKind::SnapshotsDiffer, ConditionKind::ReplicasDiffer},
    {ConditionKind::NotServed, ConditionKind::NodeSilent},
    {ConditionKind::NotServed, ConditionKind::NodeUnready}};

class Diagnostician {
 public:
  explicit Diagnostician(const ClusterStatus& status) : status_(status) {
    for (const ConditionRule& rule : condition_rules()) {
      if (std::ranges::contains(status.conditions, rule.name, &ConditionView::name))
        holding_.insert(rule.kind);
    }
    for (const NodeStatus& node : status.nodes) {
      if (!node.answers()) (is_cut_from_observer(node) ? cut_off_ : down_).push_back(node.name);
    }
    if (!cut_off_.empty()) holding_.insert(ConditionKind::LinkCut);
  }

  std::vector<Diagnosis> diagnoses() const {
    std::vector<Diagnosis> found;
    for (const ConditionKind kind : holding_) {
      if (is_explained(kind)) continue;
      const ConditionRule& rule = rule_of(kind);
      found.push_back({rule.name, effect_name(rule.effect), cause_of(kind), next_step_for(kind)});
    }
    std::ranges::stable_partition(found, [](const Diagnosis& each) {
      return each.effect != effect_name(ConditionEffect::Warning);
    });
    return found;
  }

 private:
  /// Whether the node runs although it does not answer the observer, since a peer still reaches it.
  bool is_cut_from_observer(const NodeStatus& silent) const {
    // For a moment after a node has stopped, its peers still count its last answers.
    if (silent.report && silent.age_ms < links_settle_seconds * 1000) return false;
    bool is_reached = false;
    bool is_missed = false;
    for (const NodeStatus& node : status_.nodes) {
      if (!node.answers() || !node.report) continue;
      const auto link = std::ranges::find(node.report->links, silent.name, &PeerLink::peer);
      if (link == node.report->links.end()) continue;
      is_reached = is_reached || link->answers;
      is_missed = is_missed || (node.name == status_.observer && !link->answers);
    }
    return is_reached && is_missed;
  }

  bool holds(ConditionKind kind) const { return holding_.contains(kind); }

  /// A node of an earlier release names no condition, and so has only `node_unready`.
  bool has_unexplained_unready_node() const {
    return std::ranges::any_of(status_.nodes, [&](const NodeStatus& node) {
      return node.state == NodeState::Unready && !is_foreign(status_, node) &&
             !std::ranges::contains(status_.conditions, node.name, &ConditionView::node);
    });
  }

  bool is_explained(ConditionKind kind) const {
    if (kind == ConditionKind::NodeSilent) return down_.empty();
    if (kind == ConditionKind::NodeUnready) return !has_unexplained_unready_node();
    if (std::ranges::contains(member_symptoms, kind) &&
        std::ranges::any_of(member_faults, [&](ConditionKind fault) { return holds(fault); }))
      return true;
    return std::ranges::any_of(
        symptom_causes, [&](const auto& each) { return each.first == kind && holds(each.second); });
  }

  std::string cause_of(ConditionKind kind) const {
    if (kind == ConditionKind::NodeSilent) return "No answer from " + listed_names(down_) + '.';
    std::string cause;
    if (kind == ConditionKind::LinkCut && !cut_off_.empty()) {
      cause = status_.observer + " has no working link to " + listed_names(cut_off_) +
              ", which other nodes still reach.";
    }
    // Nodes word the same condition differently, so the first one speaks for the others.
    std::vector<std::string> nodes;
    for (const ConditionView& each : status_.conditions) {
      if (each.name != rule_of(kind).name) continue;
      if (each.node.empty()) {
        cause += (cause.empty() ? "" : " ") + each.detail;
      } else if (cause.empty()) {
        cause = each.node + " reports: " + each.detail + '.';
        nodes.push_back(each.node);
      } else if (!std::ranges::contains(nodes, each.node)) {
        nodes.push_back(each.node);
      }
    }
    if (nodes.size() < 2) return cause;
    return cause + " The same holds on " + listed_names({nodes.begin() + 1, nodes.end()}) + '.';
  }

  std::string next_step_for(ConditionKind kind) const {
    if (kind != ConditionKind::NodeSilent) return rule_of(kind).remedy;
    const bool is_one = down_.size() == 1;
    const std::string start = "Start " + listed_names(down_) + ", or repair the network if " +
                              (is_one ? "it is" : "they are") + " running. ";
    // A replacement needs a quorum.
    if (holds(ConditionKind::NotServed)) {
      return start +
             "Do not delete any data directory. If a majority is lost for good, follow "
             "docs/runbooks/backup-restore.md.";
    }
    return start + "If " + (is_one ? "it" : "one") +
           " is lost for good, follow docs/runbooks/replace-node.md.";
  }

  const ClusterStatus& status_;
  std::set<ConditionKind> holding_;
  std::vector<std::string> down_;     ///< No node is known to reach them.
  std::vector<std::string> cut_off_;  ///< Only the observer's link to them has failed.
};

}  // namespace

std::vector<Diagnosis> diagnose(const ClusterStatus& status) {
  return Diagnostician{status}.diagnoses();
}

}  // namespace parley::dashboard
