// SPDX-License-Identifier: Apache-2.0
//
// Draws what the simulated operator does. The first object decides which nodes come and go, and
// every object with the same initial members and hosts follows it.
#include <algorithm>

#include "apps/lab/operations/simulated_operator.h"

namespace parley::operations {
namespace {

constexpr Duration prompt_start_max = 5ms;
constexpr Duration late_start_max = 2s;
/// Longer than RecoveryGuard::grace, so that a node often has to start without its peers.
constexpr Duration short_outage_max = 600ms;
/// Long enough for nodes that are cut off to elect a leader and to acknowledge writes.
constexpr Duration long_outage_max = 2500ms;
constexpr std::size_t smallest_redundant_size = 3;

}  // namespace

void SimulatedOperator::draw_script() {
  all_.for_each([&](PrincipalId node) {
    const Duration most = prng_.below(3) == 0 ? late_start_max : prompt_start_max;
    run_.hosts.schedule(Duration{prng_.between(0, most.count())}, [this, node] { start(node); });
  });
  if (prng_.below(3) == 0 && run_.script == nullptr) planned_old_ = all_;
  planned_old_.for_each(
      [&](PrincipalId node) { run_.nodes.machine(node).lacks_history_ids = true; });
  const auto objects = run_.objects();
  const InstanceRoute& object = objects.front();
  const PrincipalSet founders = planned_members_ = object.membership->members;
  std::vector<PrincipalId> spare;
  if (run_.script == nullptr && has_changing_members(run_.tables, object))
    spare = shuffled(object.hosts - founders);
  const auto add_spare = [&] {
    add_change(spare.back(), true);
    spare.pop_back();
    add_interlude();
  };
  add_pause(late_start_max);
  add_interlude();
  const bool replaces_founders = prng_.below(2) == 0;
  const std::size_t size = smallest_redundant_size + (replaces_founders ? 0 : prng_.below(3));
  while (planned_members_.size() < size && !spare.empty()) add_spare();
  for (const PrincipalId founder : shuffled(replaces_founders ? founders : PrincipalSet{})) {
    if (spare.empty()) break;
    add_spare();
    add_change(founder, false);
    if (prng_.below(2) == 0) continue;
    add_action([this, founder] {
      retired_.insert(founder);
      stop(founder);
    });
  }
  while (!planned_old_.empty()) add_upgrade();
  add_emptied_disks();
  add_interlude();
  add_action(
      [this] { std::exchange(retired_, {}).for_each([&](PrincipalId node) { start(node); }); });
  planned_members_.for_each([&](PrincipalId node) { add_graceful_restart(node); });
}

void SimulatedOperator::add_interlude() {
  for (std::uint64_t left = prng_.below(all_.size() + 1); left > 0 && !planned_old_.empty(); --left)
    add_upgrade();
  switch (prng_.below(6)) {
    case 0:
      return add_restart();
    case 1:
      return add_emptied_disks();
    case 2:
      return add_stray_directory();
    case 3:
      return add_removal_during_repair();
    default:
      return add_pause(short_outage_max);
  }
}

void SimulatedOperator::add_change(PrincipalId node, bool adds) {
  planned_members_.erase(node);
  if (adds) planned_members_.insert(node);
  const auto objects = run_.objects();
  const InstanceRoute& first = objects.front();
  for (const InstanceRoute& object : objects) {
    const bool follows =
        object.hosts == first.hosts && object.membership->members == first.membership->members;
    if (!follows || run_.script != nullptr || !has_changing_members(run_.tables, object)) continue;
    if (adds) {
      // The runbook adds only a node that is ready.
      script_.push_back({"wait for " + run_.name(node),
                         [this, node] { return !run_.storage.damaged().contains(node); }});
    }
    script_.push_back({object.name + (adds ? " add " : " remove ") + run_.name(node),
                       [this, &object, node, adds] {
                         return commands_.pursue(object, {adds, node}, prng_);
                       }});
  }
}

/// Removes a healthy member while another one is down or recovering, and then takes it back.
void SimulatedOperator::add_removal_during_repair() {
  if (planned_members_.size() < smallest_redundant_size) return;
  const std::vector<PrincipalId> members = shuffled(planned_members_);
  add_action([this, node = members[0]] {
    if (!empty_disk(node)) stop(node);
    run_.hosts.schedule(Duration{prng_.between(0, short_outage_max.count())},
                        [this, node] { start(node); });
  });
  add_change(members[1], false);
  add_change(members[1], true);
}

void SimulatedOperator::add_restart() {
  add_action([this] { all_.for_each([&](PrincipalId node) { stop(node); }); });
  for (const PrincipalId node : shuffled(all_)) {
    add_action([this, node] {
      if (!retired_.contains(node)) start(node);
    });
    if (prng_.below(2) == 0) add_pause(short_outage_max);
  }
}

void SimulatedOperator::add_graceful_restart(PrincipalId node) {
  add_action([this, node] { run_.nodes.stop(node, true); });
  script_.push_back({"stop " + run_.name(node), [this, node] {
                       return run_.world.now() > step_began_ &&
                              (!run_.world.alive(node) || run_.nodes.control(node).is_running());
                     }});
  script_.push_back(
      {"pause", [this] { return run_.world.now() >= step_began_ + short_outage_max; }});
}

void SimulatedOperator::add_upgrade() {
  const PrincipalId node = shuffled(planned_old_).front();
  planned_old_.erase(node);
  add_action([this, node] {
    stop(node);
    run_.nodes.machine(node).lacks_history_ids =
        run_.simulator.options().operator_mutation == OperatorMutation::NoHistoryIds;
    if (!retired_.contains(node)) start(node);
  });
  add_pause(short_outage_max);
}

/// Empties as many disks as the cluster tolerates, and starts their nodes out of reach of the rest.
void SimulatedOperator::add_emptied_disks() {
  const PrincipalSet founders = run_.objects().front().get().membership->members;
  add_action([this, nodes = shuffled(prng_.below(3) == 0 ? all_ : founders)] {
    for (const PrincipalId node : nodes) {
      if (empty_disk(node)) emptied_.insert(node);
    }
    cut_off(emptied_, true);
    emptied_.for_each([&](PrincipalId node) { start(node); });
  });
  add_pause(long_outage_max);
  add_action([this] { cut_off(std::exchange(emptied_, {}), false); });
}

void SimulatedOperator::add_stray_directory() {
  add_action([this, node = shuffled(all_).front()] {
    faults_.mount_other_cluster(node, draw_up_to(prng_, long_outage_max), false);
  });
  script_.push_back(
      {"wait for the right directory", [this] { return !faults_.has_wrong_directory(); }});
}

void SimulatedOperator::add_action(std::function<void()> action) {
  script_.push_back({"act", [act = std::move(action)] {
                       act();
                       return true;
                     }});
}

void SimulatedOperator::add_pause(Duration most) {
  const Duration length{prng_.between(0, most.count())};
  script_.push_back({"pause", [this, length] { return run_.world.now() >= step_began_ + length; }});
}

std::vector<PrincipalId> SimulatedOperator::shuffled(const PrincipalSet& nodes) {
  std::vector<PrincipalId> order = nodes.members();
  for (std::size_t left = order.size(); left > 1; --left)
    std::swap(order[left - 1], order[prng_.below(left)]);
  return order;
}

}  // namespace parley::operations
