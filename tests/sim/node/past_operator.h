// SPDX-License-Identifier: Apache-2.0
//
// The commands of an operator at simulated hosts. The operator knows a message by its words, as a
// person does, and repairs nothing unless a message says so.
#pragma once

#include "apps/control/recover/unreached_nodes.h"
#include "apps/control/start/founding_order.h"
#include "apps/control/status/summary.h"
#include "tests/sim/node/past_files.h"
#include "tests/sim/node/whole_cluster.h"

namespace parley::past {

using whole_cluster::Cluster;
using whole_cluster::kv;

inline bool says(const std::string& message, std::string_view words) {
  return message.contains(words);
}

class Operator {
 public:
  Operator(Cluster& cluster, Files& files, const Layout& first)
      : cluster_(cluster), files_(files), layouts_{first} {
    cluster.on_message = [this](PrincipalId node, const std::string& text) { read(node, text); };
  }

  /// The file that the cluster runs, or is changing to.
  const Layout& layout() const { return layouts_.back(); }
  const Layout& layout_at(PrincipalId node) { return layouts_[machine(node).files.document]; }
  const std::vector<Layout>& layouts() const { return layouts_; }
  std::uint64_t advice_followed() const { return advice_followed_; }

  void edit(const Layout& next) {
    layouts_.push_back(next);
    nodes_.tables().add_document(files_.write(next));
  }
  /// A bundle is a file, with the keys for the nodes that it lists.
  void give_bundle(PrincipalId node, std::size_t document) {
    machine(node).files.document = document;
    machine(node).has_first_keys = !layouts_[document].nodes.includes(layout().nodes);
  }
  void give_current_bundle(PrincipalId node) { give_bundle(node, layouts_.size() - 1); }

  /// As `parley status`. Over HTTP it also reaches the nodes whose links are cut.
  dashboard::ClusterStatus status(PrincipalId at, bool over_http = false) {
    const StatusReporter& reporter = nodes_.control(at).status();
    return reporter.cluster_status(reporter.shown_nodes(), [&](PrincipalId principal) {
      const PrincipalId node = nodes_.endpoint(at).node_of(principal);
      const bool answers = cluster_.runs(node) &&
                           (over_http || (nodes_.are_connected(at, node) && nodes_.link(at, node)));
      return answers ? dashboard::answered_with(nodes_.control(node).status().report())
                     : dashboard::NodeStatus{};
    });
  }

  /// As `parley apply --found`, on a host with the host's own file.
  Status found(PrincipalId at) {
    const DeploymentVersion file = *nodes_.tables().of_file(machine(at).files);
    Endpoint issuer{nodes_.tables(), file, number_of(at, file), false};
    founding::Answers answers = ask_founders(issuer, {});
    if (Status empty = founding::check_answers(*file.tables, answers); !empty) return empty;
    if (Status own = founding::record_order(machine(at).directory()); !own) return own;
    Status progress;
    const bool has_ended = cluster_.await([&] {
      answers = ask_founders(issuer, answers);
      progress = founding::check_progress(*file.tables, answers);
      return !progress || founding::unfounded_nodes(*file.tables, answers).empty();
    });
    return has_ended ? progress : Error{ErrorCode::Unavailable, "the founding did not finish"};
  }

  /// The part of `parley recover` before its question.
  Result<recover::RecoveryView> plan_recovery(PrincipalId at) {
    Result<recover::RecoveryView> plan = cluster_.request(at);
    if (!plan) return plan;
    const Status reached = recover::check_unreached_nodes(*plan, status(at, true));
    return reached ? plan : reached.error();
  }

  /// Reads the status, and does what it and the logs have advised since the last call.
  void follow_advice() {
    for (const PrincipalId node : layout().nodes.members()) {
      if (!cluster_.runs(node)) continue;
      for (const dashboard::ConditionView& each : nodes_.control(node).status().conditions())
        read(node, each.detail);
    }
    for (const auto& [node, advice] : std::exchange(to_restart_, {})) {
      const bool needs_bundle = advice.needs_bundle;
      const bool is_outdated = layout_at(node).nodes != layout().nodes;
      if (!layout().nodes.contains(node) || !(cluster_.runs(node) || nodes_.is_starting(node)) ||
          (needs_bundle && (!is_outdated || has_joined(node))))
        continue;
      if (nodes_.world().now() < advice.read_at + reaction_time) {
        to_restart_[node] = advice;
        continue;
      }
      ++advice_followed_;
      cluster_.note(name_of(node) + (needs_bundle ? " gets its current bundle" : " is restarted"));
      if (needs_bundle) give_current_bundle(node);
      cluster_.kill({node});
      cluster_.start({node});
    }
  }

 private:
  /// Meanwhile, the node has the chance to do harm, or to help itself.
  static constexpr Duration reaction_time = 4s;

  struct Advice {
    Duration read_at{};
    bool needs_bundle = false;
  };

  SimulatedMachine& machine(PrincipalId node) { return nodes_.machine(node); }

  void read(PrincipalId node, const std::string& message) {
    const bool needs_bundle =
        says(message, "this host its current bundle") || says(message, "copy the current file");
    if (!needs_bundle && !says(message, "restart it while its peers run")) return;
    to_restart_.try_emplace(node, Advice{nodes_.world().now()}).first->second.needs_bundle |=
        needs_bundle;
  }

  bool has_joined(PrincipalId node) {
    return cluster_.runs(node) && !revision::read_history_ids(machine(node).directory()).empty();
  }

  static PrincipalId number_of(PrincipalId node, const DeploymentVersion& file) {
    const std::vector<PrincipalEntry>& listed = file.tables->deployment.principals;
    const auto entry = std::ranges::find(listed, name_of(node), &PrincipalEntry::name);
    return PrincipalId{static_cast<std::uint32_t>(entry - listed.begin())};
  }

  /// The nodes that have answered before get an order instead of a question.
  founding::Answers ask_founders(Endpoint& issuer, const founding::Answers& before) {
    const Deployment& file = issuer.tables().deployment;
    founding::Answers answers;
    for (PrincipalId listed{0}; listed.value < file.principals.size(); ++listed.value) {
      const PrincipalId node = issuer.node_of(listed);
      const bool has_booted = cluster_.runs(node);
      if (!has_booted && !nodes_.awaits_founder(node)) continue;
      const DeploymentVersion its_file = *nodes_.tables().of_file(machine(node).files);
      std::optional<Endpoint> waiting;
      Endpoint& asked =
          has_booted ? nodes_.endpoint(node)
                     : waiting.emplace(nodes_.tables(), its_file, number_of(node, its_file), false);
      const Bytes message =
          before.contains(listed) && listed != issuer.self()
              ? *founding::order(file, issuer.greeter(), issuer.self(), listed, before.at(listed))
              : founding::question(file);
      answers[listed] =
          *founding::answer(message, {asked.tables().deployment, asked.self(), asked.greeter(),
                                      machine(node).directory(), has_booted});
    }
    return answers;
  }

  Cluster& cluster_;
  SimulatedCluster& nodes_ = cluster_.nodes;
  Files& files_;
  std::vector<Layout> layouts_;  ///< By HostFiles::document.
  std::map<PrincipalId, Advice> to_restart_;
  std::uint64_t advice_followed_ = 0;
};

}  // namespace parley::past
