// SPDX-License-Identifier: Apache-2.0
#include "apps/control/repair/divergence_guard.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "apps/control/repair/log_witness.h"
#include "apps/control/repair/recovery_steps.h"
#include "apps/service/comparison/result_check.h"
#include "apps/service/coverage_mark.h"
#include "core/kernel/recovery/policy.h"

namespace parley {
namespace {

constexpr Duration divergence_poll_interval = 100ms;
/// By then this node knows of every other replica that was suspended before its own. Two nodes
/// therefore do not give up their stores at the same time.
constexpr Duration rebuild_delay = health_window + 1s;
/// A rebuilt replica that differs again within this time stays out.
constexpr Duration rebuild_probation = std::chrono::hours{24};

}  // namespace

DivergenceGuard::DivergenceGuard(NodeEnvironment& environment, const NodeHealth& health)
    : environment_(environment),
      health_(health),
      timer_(environment.driver().make_timer([this] { poll(); })) {
  for (const auto& each : environment_.service().supervisors()) add(each->route());
}

DivergenceGuard::Replica& DivergenceGuard::add(const InstanceRoute& route) {
  const std::string stored = tables_.deployment.object(route.id)->storage_name();
  return replicas_.emplace_back(
      Replica{route.id, route.name, {environment_.directory(), stored}, environment_.now()});
}

void DivergenceGuard::follow_instances() {
  std::erase_if(replicas_, [&](const Replica& each) {
    const InstanceRoute* const route = tables_.instance(each.id);
    return route == nullptr || !route->hosts.contains(self_);
  });
  for (const auto& each : environment_.service().supervisors()) {
    const InstanceRoute& route = each->route();
    if (const auto known = std::ranges::find(replicas_, route.id, &Replica::id);
        known != replicas_.end()) {
      known->name = route.name;
    } else if (Replica& added = add(route); added.is_out()) {
      take_out(added, added.stage);
    }
  }
}

void DivergenceGuard::prepare(Boot& boot) const {
  for (const Replica& replica : replicas_) {
    if (replica.is_out()) boot.suspended.try_emplace(replica.id, why_out(replica));
  }
}

void DivergenceGuard::poll() {
  timer_->start_after(divergence_poll_interval);
  for (Replica& replica : replicas_) {
    if (replica.stage == DivergenceStage::Found || replica.stage == DivergenceStage::Approved) {
      advance_rebuild(replica);
    } else if (const StateComparison* const comparison =
                   environment_.service().comparison(replica.id);
               comparison != nullptr && !replica.is_out()) {
      follow_comparison(replica, comparison->result());
    }
    if (const ResultCheck* const check = environment_.service().result_check(replica.id))
      follow_results(replica, *check);
  }
}

void DivergenceGuard::follow_comparison(Replica& replica, const ComparisonResult& result) {
  const bool is_outvoted = result.minority.contains(self_);
  if (result.outcome < ComparisonOutcome::Equal) return;
  if (std::exchange(replica.logged_outcome, result.outcome) != result.outcome || is_outvoted) {
    const LogLevel level = result.outcome == ComparisonOutcome::Different ? LogLevel::Error
                           : result.outcome == ComparisonOutcome::Suspect ? LogLevel::Warning
                                                                          : LogLevel::Info;
    environment_.log(
        level, "object " + replica.name + ": " + describe_comparison(result, tables_.deployment));
  }
  if (replica.stage == DivergenceStage::Rebuilt &&
      replica.record.is_older_than(rebuild_probation)) {
    enter(replica, DivergenceStage::None);
  }
  if (is_outvoted) on_outvoted(replica, result.was_disputed);
}

void DivergenceGuard::follow_results(Replica& replica, const ResultCheck& check) {
  if (!check.is_outvoted() || replica.is_out()) return;
  environment_.log(LogLevel::Error,
                   "object " + replica.name +
                       ": this node's build of the plugin computed another result than the "
                       "majority. Stop the node, rename its directory, and start it with the "
                       "plugin file of another member");
  on_outvoted(replica, check.was_disputed());
}

void DivergenceGuard::on_outvoted(Replica& replica, bool was_disputed) {
  environment_.mark(CoverageMark::ReplicaOutvoted);
  take_out(replica, was_disputed                                ? DivergenceStage::Disputed
                    : replica.stage == DivergenceStage::Rebuilt ? DivergenceStage::Repeated
                                                                : DivergenceStage::Found);
}

void DivergenceGuard::take_out(Replica& replica, DivergenceStage stage) {
  enter(replica, stage);
  replica.stage = stage;  // Also if the disk refuses the record.
  PARLEY_ASSERT(replica.is_out());
  replica.out_since = environment_.now();
  environment_.driver().request(replica.id, port_suspend, view_of(why_out(replica)), 1s,
                                [](const std::optional<SharedBytes>&) {});
}

bool DivergenceGuard::enter(Replica& replica, DivergenceStage stage) {
  if (replica.stage == stage) return true;
  const Status recorded = replica.record.write(stage);
  if (recorded) {
    replica.stage = stage;
  } else if (std::exchange(replica.logged_obstacle, recorded.error().message) !=
             recorded.error().message) {
    environment_.log(LogLevel::Error, recorded.error().message);
  }
  return recorded.ok();
}

void DivergenceGuard::advance_rebuild(Replica& replica) {
  if (environment_.now() - replica.out_since < rebuild_delay || !why_never_rebuilt().empty())
    return;
  std::string obstacle = why_not_rebuilt_now();
  if (obstacle.empty() && replica.stage == DivergenceStage::Approved) {
    if (!replica.record.is_older_than(approval_lifetime / 3)) return;
    replica.stage = DivergenceStage::Found;  // So that the approval is renewed.
  }
  if (!enter(replica, obstacle.empty() ? DivergenceStage::Approved : DivergenceStage::Found))
    return;
  if (obstacle.empty() && environment_.restart()) {
    environment_.log(LogLevel::Warning, "object " + replica.name + ": restarting to rebuild it");
    return environment_.mark(CoverageMark::RebuildApproved);
  }
  if (obstacle.empty()) obstacle = "the application restarts this node";
  if (std::exchange(replica.logged_obstacle, obstacle) == obstacle) return;
  environment_.mark(CoverageMark::RebuildPostponed);
  environment_.log(LogLevel::Warning,
                   "object " + replica.name + ": the rebuild waits until " + obstacle);
}

Status DivergenceGuard::rebuild(InstanceId object) {
  const auto replica = std::ranges::find(replicas_, object, &Replica::id);
  if (replica == replicas_.end() || !replica->is_out()) {
    return Error{ErrorCode::Configuration,
                 "no comparison has taken this node's replica out of service"};
  }
  if (const std::string why = why_never_rebuilt(); !why.empty()) {
    return Error{ErrorCode::Configuration, why};
  }
  if (!enter(*replica, DivergenceStage::Found))
    return Error{ErrorCode::Io, replica->logged_obstacle};
  return {};
}

std::string DivergenceGuard::why_out(const Replica& replica) const {
  const std::string finding = "its state differed from the majority's";
  if (const std::string why = why_never_rebuilt(); !why.empty()) {
    return finding + ", and " + why + "; see docs/operating/comparison.md";
  }
  const std::string command =
      fmt::format("`parley objects rebuild FILE {} {}`", replica.name, environment_.name(self_));
  if (replica.stage == DivergenceStage::Repeated) {
    return finding + " again after a rebuild. Check this node's plugin and memory, then run " +
           command;
  }
  if (replica.stage == DivergenceStage::Disputed) {
    return finding + ", which formed only later. If the majority's state is right, run " + command;
  }
  return finding + ", and is rebuilt once every object has a majority without this node";
}

/// The objects of a node share its stores, and the nodes of a process restart together.
std::string DivergenceGuard::why_never_rebuilt() const {
  const auto would_be_lost = [&](const InstanceRoute* route) {
    return recovery::on_data_loss(tables_, *route, self_) == OnDataLoss::Refuse;
  };
  if (manual_recovery_steps(tables_, self_) ||
      std::ranges::any_of(witnessed_instances(tables_, self_), would_be_lost) ||
      std::ranges::any_of(recovery::guarded_objects(tables_, self_), would_be_lost)) {
    return "a backend or program of this node cannot recover its data from its peers";
  }
  for (const InstanceRoute& route : tables_.instances) {
    if (!route.store.name.empty() && !tables_.catalogue->store(route.store.name)->durable()) {
      return "a restart would lose the data of " + route.name + ", whose store is not durable";
    }
  }
  return {};
}

std::string DivergenceGuard::why_not_rebuilt_now() const {
  for (const Replica& replica : replicas_) {
    const InstanceHealth* const health = health_.find(replica.id);
    if (health != nullptr && !health->can_spare_this_node(health_.now())) {
      return "more members of object " + replica.name + " are available";
    }
  }
  return {};
}

}  // namespace parley
