// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/operations/simulated_operator.h"

#include <algorithm>

namespace parley::operations {
namespace {

constexpr Duration operator_poll_interval = 20ms;

}  // namespace

SimulatedOperator::SimulatedOperator(RunContext& run, ClusterFaults& faults)
    : run_(run), faults_(faults) {
  for (std::uint32_t node = 0; node < run.world.nodes_count(); ++node)
    all_.insert(PrincipalId{node});
  if (run.script == nullptr)
    run.storage.limit_to([this](PrincipalId node) { return without(node); });
}

void SimulatedOperator::begin() {
  draw_script();
  poll();
}

void SimulatedOperator::poll() {
  if (run_.script == nullptr) observe_histories();
  while (!script_.empty() && script_.front().attempt()) {
    script_.pop_front();
    step_began_ = run_.world.now();
  }
  run_.hosts.schedule(operator_poll_interval, [this] { poll(); });
}

void SimulatedOperator::cut_off(const PrincipalSet& side, bool is_cut) {
  Network& network = run_.world.network();
  for (const PrincipalId near : side.members()) {
    for (const PrincipalId far : (all_ - side).members()) {
      network.block(near, far, is_cut);
      network.block(far, near, is_cut);
    }
  }
}

void SimulatedOperator::observe_histories() {
  const PrincipalSet damaged = run_.storage.damaged();
  for (const PrincipalId node : all_.members()) {
    const Disk& disk = run_.world.disk(node);
    if (damaged.contains(node)) witnessed_.erase(node);
    if (damaged.contains(node) || !run_.world.alive(node) || disk.synced() < disk.appended())
      continue;
    PrincipalSet joined = all_;
    for (const InstanceRoute& object : run_.objects()) {
      if (!object.hosts.contains(node)) continue;
      const histories::HistoryState* history = run_.history(node, object.id);
      joined -= object.hosts - (history == nullptr ? PrincipalSet{} : history->joined);
    }
    if (!run_.storage.is_stray(node))
      witnessed_[node] =
          run_.simulator.options().operator_mutation == OperatorMutation::NoHistoryIds ? all_
                                                                                       : joined;
  }
}

/// Whether Parley claims to survive the loss of this node's data now. A majority of the members and
/// half of the hosts must be intact, and the intact nodes must know that this one has had data.
Redundancy SimulatedOperator::without(PrincipalId node) const {
  const PrincipalSet lost = run_.storage.damaged() | PrincipalSet{node};
  const auto knows = [&](PrincipalId other) {
    return witnessed_.contains(other) && witnessed_.at(other).contains(node);
  };
  const auto could_found = [&](const InstanceRoute& object) {
    return (lost & object.hosts).size() >= majority(object.hosts.size());
  };
  const bool is_known = std::ranges::none_of(run_.objects(), could_found) &&
                        std::ranges::all_of((all_ - lost).members(), knows);
  return is_known ? commands_.without(lost) : Redundancy::Exceeded;
}

bool SimulatedOperator::empty_disk(PrincipalId node) {
  return run_.script == nullptr ? run_.storage.wipe(node)
                                : run_.storage.inject(FaultClass::Wiped, node, prng_);
}

void SimulatedOperator::finish(RunReport& report) {
  run_.add_checks(report, {{.name = "removal_keeps_quorum",
                            .evaluations = commands_.removals_checked(),
                            .unit = "removal",
                            .why_not = "the operator removed no healthy member"}});
}

}  // namespace parley::operations
