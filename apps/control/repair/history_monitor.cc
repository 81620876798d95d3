// SPDX-License-Identifier: Apache-2.0
#include "apps/control/repair/history_monitor.h"

#include <fmt/format.h>

#include "apps/control/recover/cluster_recovery.h"
#include "apps/control/start/first_contact.h"
#include "apps/control/start/founding_order.h"
#include "apps/control/start/node_start.h"
#include "apps/service/coverage_mark.h"
#include "core/kernel/recovery/guard.h"
#include "core/kernel/recovery/history_exchange.h"

namespace parley {
namespace {

/// Every first start waits for a moment, which is not worth a line in the log.
constexpr Duration obstacle_log_delay = 1s;

PrincipalSet foreign_peers_of(const Node& node) {
  const auto* exchange = histories::HistoryExchange::of(node);
  return exchange == nullptr ? PrincipalSet{} : exchange->foreign_peers();
}

/// Nodes that start early may found some objects of a new cluster, and need this node for the
/// others. It then takes part, but waits for all hosts, so the neighbour must say what it holds.
bool may_be_founding(const FilePath& neighbour, const Deployment& deployment) {
  const auto has_other_quorum = [&](const ObjectEntry& object) {
    const ObjectEntry& first = deployment.objects.front();
    return object.hosts() != first.hosts() || object.membership.members != first.membership.members;
  };
  const Result<revision::Revision> stored = latest_revision({neighbour});
  return std::ranges::any_of(deployment.objects, has_other_quorum) && stored &&
         stored->is_first() &&
         std::ranges::contains(deployment.principals, neighbour.filename(), &PrincipalEntry::name);
}

}  // namespace

const histories::ObjectHistory* history_on(const Node& node, InstanceId instance) {
  const auto* exchange = histories::HistoryExchange::of(node);
  return exchange == nullptr ? nullptr : exchange->find(instance);
}

bool awaits_rollout(const Node& node, InstanceId object) {
  const histories::ObjectHistory* history = history_on(node, object);
  // After an apply or a loss, the peers may instead have deleted the instance.
  return history != nullptr && history->awaits_rollout() &&
         node.tables().deployment.revision == 0 &&
         node.participation(object) != Participation::Recovering;
}

std::uint64_t history_id_on(const Node& node, InstanceId instance) {
  const histories::ObjectHistory* history = history_on(node, instance);
  const bool has_id = history != nullptr && history->state().stage == histories::Stage::Identified;
  return has_id ? history->state().id : 0;
}

void HistoryMonitor::prepare(Boot& boot) {
  provisional_.prepare(boot);
  const FilePath directory = environment_.directory();
  const Result<revision::Revision> stored = latest_revision({directory});
  is_recovered_ = stored && stored->recovery;
  if (boot.founding && stored && recover::founds_recovered_object(*stored, environment_.self()))
    boot.founding = Founding::Forced;
  if (!boot.founding || boot.founding == Founding::Forced) return;
  const bool is_known = knows_cluster(directory);
  const Deployment& deployment = environment_.tables().deployment;
  const bool takes_order = boot.founding == Founding::Forbidden && deployment.allow_founding;
  if (takes_order && founding::is_ordered(directory)) boot.founding = Founding::ByAll;
  if (!is_known && deployment.revision == 0)
    data_beside_ = data_beside(directory, deployment, environment_.self());
  if (!data_beside_.empty() && may_be_founding(data_beside_, deployment)) {
    data_beside_ = {};
    if (boot.founding == Founding::ByMajority) boot.founding = Founding::ByAll;
  }
  // With damaged storage, the node also tells empty peers that the cluster is not new.
  if (!data_beside_.empty() || (is_known && boot.loss == DataLoss::Unbounded))
    boot.founding = Founding::Forbidden;
  if (!is_known) later_callers_.prepare(boot);
  awaits_order_ = takes_order && !is_known && deployment.revision == 0 && data_beside_.empty() &&
                  boot.founding == Founding::Forbidden && !later_callers_.knows_of_growth();
}

void HistoryMonitor::follow_order() {
  if (!awaits_order_) return;
  awaits_order_ = std::ranges::any_of(node_.tables().instances, [&](const InstanceRoute& route) {
    const histories::ObjectHistory* const history = history_on(node_, route.id);
    return history != nullptr && history->state().stage == histories::Stage::Empty;
  });
  if (!awaits_order_ || !founding::is_ordered(environment_.directory())) return;
  awaits_order_ = false;
  later_callers_.on_founding_permitted();
  environment_.driver().request(guard_instance, RecoveryGuard::port_permit_founding, {}, 1s,
                                [](const std::optional<SharedBytes>&) {});
}

/// Until then, the node joins a new instance only after all its other hosts have answered.
void HistoryMonitor::forget_repaired_loss() const {
  const auto* const exchange = histories::HistoryExchange::of(node_);
  if (exchange == nullptr || !exchange->has_repaired_loss() || !revisions_.runs_latest()) return;
  environment_.driver().request(guard_instance, RecoveryGuard::port_forget_loss, {}, 1s,
                                [](const std::optional<SharedBytes>&) {});
}

PrincipalSet HistoryMonitor::foreign_peers() const {
  PrincipalSet running;
  (foreign_peers_of(node_) | revisions_.other_cluster_peers()).for_each([&](PrincipalId peer) {
    if (environment_.is_linked(peer)) running.insert(peer);
  });
  return running;
}

bool HistoryMonitor::is_excluded(InstanceId instance) const {
  if (!provisional_.rivals().empty())
    return environment_.tables().deployment.object(instance) != nullptr;
  const histories::ObjectHistory* history = history_on(node_, instance);
  const PrincipalSet foreign = foreign_peers_of(node_) & node_.tables().instance(instance)->hosts;
  if (history == nullptr || foreign.empty()) return false;
  if ((history->answered() - foreign).size() > foreign.size()) return false;
  const PrincipalSet members = node_.membership(instance)->members;
  return node_.participation(instance) != Participation::Voting ||
         (members - foreign).size() < majority(members.size());
}

std::string HistoryMonitor::waiting_reason(const InstanceRoute& route) const {
  const histories::ObjectHistory& history = *history_on(node_, route.id);
  if (later_callers_.has_been_called() && node_.tables().deployment.revision == 0) {
    return "this node has no data, and the cluster is not new: a node that was added to it later "
           "has called. Give this host its current bundle, and restart it. If that node is of "
           "another cluster, start this one once with `parley run --force-founding`";
  }
  if (later_callers_.is_in_doubt()) {
    return "this node has no data, and founds nothing while it refuses a caller that may have been "
           "added to the cluster later; its log names the caller. If the cluster has run before, "
           "give this host its current bundle, and restart it. Otherwise correct or stop the "
           "caller, or start this node once with `parley run --force-founding`";
  }
  if (history.awaits_rollout())
    return "it is new, and waits until a majority of its hosts has it too";
  if (!history.missing_witnesses().empty()) {
    return "this node has no data, and may have voted with a disk that is lost. Only " +
           environment_.names(history.missing_witnesses()) +
           " can tell, so it waits for an answer. If none can come, see \"Recover from the loss "
           "of a majority\" in docs/runbooks/backup-restore.md";
  }
  if (!history.knowing_history().empty()) {
    return fmt::format(
        "this node has no data, and is waiting for peers that have. The cluster is not new, "
        "because earlier data is known to {}. If no node has any left, stop all, and restore a "
        "backup onto empty directories; see docs/runbooks/backup-restore.md",
        environment_.names(history.knowing_history()));
  }
  if (is_recovered_) {
    return "this node has no data, and is waiting for a node with the copy that `parley recover` "
           "has chosen. If that is lost, see \"Undo a recovery\" in "
           "docs/runbooks/backup-restore.md";
  }
  if (history.founding() == Founding::Forbidden) {
    std::string why = founding_forbidden_because(environment_.tables().deployment);
    if (!data_beside_.empty()) {
      why = data_beside_.string() +
            " holds data of this deployment. Start that node, or correct "
            "this one's name. To begin a new cluster, rename that directory";
    }
    return "this node has no data, and is waiting for peers that have" +
           (why.empty() ? "" : ", because " + why);
  }
  const PrincipalSet& founders = history.founders();
  const PrincipalSet silent = founders - history.answered();
  const std::size_t needed = history.founders_needed();
  if (founders.size() - silent.size() >= needed) {
    return "this node has no data, and is waiting for peers to confirm which history it joins";
  }
  return fmt::format(
      "this node has no data, and is waiting for peers to confirm that the cluster is new. It "
      "needs answers from {} of {} nodes, and has none from {}. Start them{}",
      needed, founders.size(), environment_.names(silent),
      needed == majority(founders.size()) && founders == route.membership->members
          ? ""
          : ". If the cluster has never run, `parley run --force-founding` lets a majority of the "
            "initial members found it");
}

std::string HistoryMonitor::obstacle_of(const InstanceRoute& route) const {
  const histories::ObjectHistory* history = history_on(node_, route.id);
  if (is_excluded(route.id) && !provisional_.rivals().empty())
    return "object " + route.name + ": " + provisional_.obstacle();
  if (is_excluded(route.id)) {
    return fmt::format(
        "object {}: this node's data belongs to another history than that of {}. The node keeps it "
        "and does not serve; see \"Two histories\" in docs/operating/histories.md",
        route.name, environment_.names(foreign_peers_of(node_) & route.hosts));
  }
  const bool waits = history != nullptr && node_.suspension(route.id) == nullptr &&
                     history->state().stage == histories::Stage::Empty &&
                     node_.participation(route.id) == Participation::Unconfirmed;
  return waits ? "object " + route.name + ": " + waiting_reason(route) : "";
}

void HistoryMonitor::report(std::optional<InstanceId> only, Conditions& out) const {
  for (const InstanceRoute& route : node_.tables().instances) {
    // If a successor serves without a history here, NodeHealth reports it.
    const bool is_spare = base_name(route.name) != route.name;
    if (only ? route.id != *only : is_spare || awaits_rollout(node_, route.id)) continue;
    if (std::string obstacle = obstacle_of(route); !obstacle.empty()) {
      out.push_back({is_excluded(route.id) ? ConditionKind::HistoryConflict : ConditionKind::NoData,
                     route.name, std::move(obstacle)});
    }
  }
}

void HistoryMonitor::poll() {
  const PrincipalSet foreign = foreign_peers_of(node_);
  (foreign - std::exchange(logged_foreign_, foreign)).for_each([&](PrincipalId peer) {
    environment_.mark(CoverageMark::ForeignPeerMet);
    environment_.log(LogLevel::Warning,
                     environment_.name(peer) +
                         " holds data of another history, so this node exchanges nothing with it");
  });
  provisional_.review(foreign | revisions_.other_cluster_peers());
  follow_order();
  later_callers_.poll();
  forget_repaired_loss();
  const Duration now = environment_.now();
  for (const InstanceRoute& route : node_.tables().instances) {
    // The next poll repeats a write that has failed.
    const histories::ObjectHistory* const history = history_on(node_, route.id);
    if (!is_cluster_recorded_ && history != nullptr &&
        (!history->knowing_history().empty() || history_id_on(node_, route.id) != 0))
      is_cluster_recorded_ = record_known_cluster(environment_.directory()).ok();
    Logged& logged = logged_[route.id];
    if (const std::uint64_t id = history_id_on(node_, route.id);
        std::exchange(logged.id, id) != id && id != 0) {
      environment_.log(LogLevel::Info, fmt::format("object {}: history {:016x}", route.name, id));
    }
    if (std::string obstacle = obstacle_of(route); obstacle != logged.obstacle) {
      logged = {.id = logged.id, .obstacle = std::move(obstacle), .since = now};
    }
    if (logged.obstacle.empty() || now - logged.since < obstacle_log_delay ||
        std::exchange(logged.has_obstacle, true)) {
      continue;
    }
    environment_.log(is_excluded(route.id) ? LogLevel::Error : LogLevel::Warning, logged.obstacle);
  }
}

}  // namespace parley
