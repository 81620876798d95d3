// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/operations/simulated_operator.h"

#include <algorithm>

namespace parley::operations {
namespace {

constexpr Duration operator_poll_interval = 20ms;
constexpr std::uint64_t polls_per_write = 4;
/// Long enough for a cluster without faults to be founded and to elect a leader.
constexpr Duration foreign_cluster_age = 1s;

struct ForeignCluster final : WorldObserver {
  std::optional<Founding> founding;
  std::optional<Founding> founding_of(PrincipalId /*node*/) override { return founding; }
};

}  // namespace

SimulatedOperator::SimulatedOperator(OperatedCluster cluster, World::MakeNode make_node,
                                     std::uint64_t seed)
    : cluster_(std::move(cluster)), make_node_(std::move(make_node)), prng_(seed ^ 0x6F706572) {
  for (std::uint32_t node = 0; node < cluster_.world.nodes_count(); ++node)
    all_.insert(PrincipalId{node});
  cluster_.storage.limit_to([this](PrincipalId node) { return may_lose(node); });
}

void SimulatedOperator::begin(bool writes) {
  writes_ = writes;
  draw_script();
  cluster_.hosts.schedule(operator_poll_interval, [this] { poll(); });
}

std::optional<Founding> SimulatedOperator::founding_of(PrincipalId node) const {
  if (old_release_.contains(node) || cluster_.mutation == OperatorMutation::NoHistoryIds)
    return std::nullopt;
  return cluster_.mutation == OperatorMutation::OldFoundingRule ? Founding::Forced
                                                                : Founding::ByMajority;
}

void SimulatedOperator::poll() {
  observe_histories();
  while (!script_.empty() && script_.front().attempt()) {
    script_.pop_front();
    step_began_ = cluster_.world.now();
  }
  if (!healed_ || !script_.empty()) {
    if (writes_ && prng_.below(polls_per_write) == 0) states_.write(prng_);
  } else if (cluster_.storage.damaged().empty() && states_.unsettled().empty()) {
    is_done_ = true;
    return states_.check();
  }
  cluster_.hosts.schedule(operator_poll_interval, [this] { poll(); });
}

void SimulatedOperator::start(PrincipalId node) {
  if (!cluster_.world.alive(node)) cluster_.world.restart(node);
}

void SimulatedOperator::stop(PrincipalId node) {
  if (cluster_.world.alive(node)) cluster_.world.crash(node, false);
}

void SimulatedOperator::cut_off(const PrincipalSet& side, bool is_cut) {
  Network& network = cluster_.world.network();
  for (const PrincipalId near : side.members()) {
    for (const PrincipalId far : (all_ - side).members()) {
      network.block(near, far, is_cut);
      network.block(far, near, is_cut);
    }
  }
}

void SimulatedOperator::observe_histories() {
  const PrincipalSet damaged = cluster_.storage.damaged();
  for (const PrincipalId node : all_.members()) {
    const Disk& disk = cluster_.world.disk(node);
    if (damaged.contains(node)) witnessed_.erase(node);
    if (damaged.contains(node) || !cluster_.world.alive(node) || disk.synced() < disk.appended())
      continue;
    PrincipalSet joined = all_;
    for (const InstanceRoute& object : cluster_.objects()) {
      if (!object.hosts.contains(node)) continue;
      if (is_stray(node) && cluster_.votes(node, object.id)) {
        cluster_.violate({"stray_excluded",
                          "node " + cluster_.name(node) +
                              ": expected no vote with another cluster's directory, found one"});
      }
      const histories::HistoryState* history = cluster_.history(node, object.id);
      joined -= object.hosts - (history == nullptr ? PrincipalSet{} : history->joined);
    }
    if (!is_stray(node))
      witnessed_[node] = cluster_.mutation == OperatorMutation::NoHistoryIds ? all_ : joined;
  }
}

/// Whether Parley claims to survive the loss of this node's data now. A majority of the members and
/// half of the hosts must be intact, and the intact nodes must know that this one has had data.
bool SimulatedOperator::may_lose(PrincipalId node) const {
  const PrincipalSet lost = cluster_.storage.damaged() | PrincipalSet{node};
  const auto knows = [&](PrincipalId other) {
    return witnessed_.contains(other) && witnessed_.at(other).contains(node);
  };
  const auto could_found = [&](const InstanceRoute& object) {
    return (lost & object.hosts).size() >= majority(object.hosts.size());
  };
  return !stray_ && commands_.tolerates(lost) &&
         std::ranges::none_of(cluster_.objects(), could_found) &&
         std::ranges::all_of((all_ - lost).members(), knows);
}

bool SimulatedOperator::empty_disk(PrincipalId node) {
  return may_lose(node) && cluster_.storage.wipe(node);
}

/// The node's disk in another cluster of the same deployment.
Disk SimulatedOperator::foreign_disk(PrincipalId node) {
  ForeignCluster observer;
  observer.founding = founding_of(node);
  World other{{.nodes_count = cluster_.world.nodes_count(),
               .seed = prng_.next(),
               .digest = false,
               .reports_loss = true},
              make_node_,
              observer};
  all_.for_each([&](PrincipalId each) { other.boot(each); });
  other.run(foreign_cluster_age);
  other.crash(node, false);
  return other.disk(node);
}

std::string SimulatedOperator::unfinished() const {
  if (is_done_) return {};
  if (!script_.empty()) return " the operator's step '" + script_.front().name + "'";
  return cluster_.storage.damaged().empty() ? states_.unsettled() : " the repair of a disk";
}

void SimulatedOperator::add_tallies(const std::string& disabled,
                                    std::vector<CheckTally>& checks) const {
  std::vector<CheckTally> own = states_.tallies();
  own.push_back({.name = "removal_keeps_quorum",
                 .evaluations = commands_.removals_checked(),
                 .unit = "removal",
                 .why_not = "the operator removed no healthy member"});
  own.push_back({.name = "stray_excluded",
                 .evaluations = strays_,
                 .unit = "node",
                 .why_not = "no node ran on another cluster's directory"});
  for (CheckTally& tally : own) {
    checks.push_back(disabled.empty() ? std::move(tally)
                                      : CheckTally{.name = tally.name, .why_not = disabled});
  }
}

}  // namespace parley::operations
