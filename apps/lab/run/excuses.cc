// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/run/excuses.h"

#include "apps/control/repair/history_monitor.h"
#include "apps/control/start/first_contact.h"
#include "apps/service/comparison/state_comparison.h"
#include "core/kernel/recovery/guard.h"
#include "core/kernel/recovery/object_history.h"

namespace parley {
namespace {

/// Such a member has lost its logs, but still knows that the cluster is not new.
bool reaches_damaged_member(const RunContext& run, const DiskLoss& loss,
                            const InstanceRoute& object) {
  return std::ranges::any_of(run.storage.losses(), [&](const auto& other) {
    return other.second.found == DataLoss::Unbounded &&
           (loss.in_reach & object.hosts).contains(other.first) &&
           knows_cluster(run.nodes.machine(other.first).directory());
  });
}

/// Whether the node has heard of an earlier history in time, and could have stored that.
bool is_warned_of_history(const RunContext& run, PrincipalId node) {
  const Node* const kernel = run.world.kernel(node);
  if (kernel == nullptr || run.world.disk(node).synced() < run.world.disk(node).appended())
    return false;
  return std::ranges::any_of(run.objects(), [&](const InstanceRoute& object) {
    const histories::ObjectHistory* const history = history_on(*kernel, object.id);
    return history != nullptr && history->state().promised == 0 &&
           !history->knowing_history().empty();
  });
}

/// Whether the node votes, unaware of its loss, with a quorum that cannot know of it either.
bool votes_unnoticed(const RunContext& run, PrincipalId node, const DiskLoss& loss,
                     const InstanceRoute& object) {
  if (loss.found != DataLoss::None || loss.redundancy != Redundancy::Exceeded ||
      !run.votes(node, object.id))
    return false;
  const Node& kernel = *run.world.kernel(node);
  const histories::ObjectHistory* const history = history_on(kernel, object.id);
  const bool has_founded = history != nullptr && history->has_founded();
  if (has_founded && (loss.was_warned || reaches_damaged_member(run, loss, object))) return false;
  if (has_founded && forbids_second_store(run)) return false;
  if (kernel.recovery_guard() != nullptr && kernel.recovery_guard()->loss()) return false;
  const PrincipalSet members = kernel.membership(object.id)->members;
  const ObjectEntry& entry = *run.current->deployment.object(object.id);
  const auto forgetful =
      std::ranges::count_if((members & run.storage.ever_damaged()).members(),
                            [&](PrincipalId each) { return run.votes(each, object.id); });
  if (entry.is_byzantine() && std::cmp_less_equal(forgetful, faulty_max(members.size())))
    return false;
  return members.contains(node) && (members - loss.witnesses).size() >= majority(members.size()) &&
         ((members | entry.clients) & loss.witnesses & loss.in_reach).empty();
}

/// Whether the node has taken the damage to a synced append for a torn write, while a peer that
/// may hold the append has failed too. With all peers intact and in reach, nothing may be lost.
bool has_dismissed_synced_append(const RunContext& run, PrincipalId node, const DiskLoss& loss,
                                 const InstanceRoute& object) {
  const Node* const kernel = run.world.kernel(node);
  if (loss.found != DataLoss::LastAppend || kernel == nullptr ||
      kernel->recovery_guard() == nullptr)
    return false;
  const PrincipalSet peers = kernel->membership(object.id) == nullptr
                                 ? PrincipalSet{}
                                 : kernel->membership(object.id)->members - PrincipalSet{node};
  const bool has_damaged_peer =
      loss.redundancy == Redundancy::Exceeded && !(run.storage.ever_damaged() & peers).empty();
  if (kernel->recovery_guard()->has_dismissed_torn_append())
    return has_damaged_peer || !loss.in_reach.includes(peers);
  // Under a backend that cannot recover, the node also votes once all members have answered.
  return has_damaged_peer && object.on_data_loss == OnDataLoss::Refuse && loss.witnesses.empty() &&
         run.votes(node, object.id);
}

/// A rebuild needs a majority without its node, and so does the recovery of another member.
bool cannot_spare_diverged_replica(const RunContext& run, const InstanceRoute& object) {
  PrincipalSet suspended;
  PrincipalSet recovering;
  for (const PrincipalId node : run.nodes.running()) {
    const Node& kernel = *run.world.kernel(node);
    if (kernel.suspension(object.id) != nullptr) suspended.insert(node);
    if (kernel.participation(object.id) == Participation::Recovering) recovering.insert(node);
  }
  if (!run.has_diverged || suspended.empty()) return false;
  return !(recovering - suspended).empty() ||
         run.storage.without(suspended.members().front()) != Redundancy::Enough;
}

/// A member that catches up may get its snapshot from a replica whose difference is not known yet.
bool has_no_majority_state(const RunContext& run, const InstanceRoute& object) {
  return run.has_diverged && std::ranges::any_of(run.nodes.running(), [&](PrincipalId node) {
           const StateComparison* const comparison = run.hosts.service(node).comparison(object.id);
           return comparison != nullptr &&
                  comparison->result().outcome == ComparisonOutcome::Different &&
                  comparison->result().minority.empty();
         });
}

}  // namespace

bool forbids_second_store(const RunContext& run) {
  const Deployment& first = run.tables.deployment;
  if (first.founding == Deployment::FoundingRule::Majority) return false;
  const auto has_data = [&](PrincipalId node) {
    return !run.storage.losses().contains(node) && !run.storage.is_stray(node) &&
           knows_cluster(run.nodes.machine(node).directory());
  };
  bool all_hear_later_node = true;
  for (PrincipalId node{0}; node.value < first.principals.size(); ++node.value) {
    if (has_data(node)) return true;
    const auto loss = run.storage.losses().find(node);
    all_hear_later_node = all_hear_later_node && loss != run.storage.losses().end() &&
                          std::ranges::any_of(loss->second.in_reach.members(), has_data);
  }
  return all_hear_later_node;
}

std::optional<Excuse> find_excuse(const RunContext& run) {
  std::optional<Excuse> excuse;
  for (const InstanceRoute& object : run.objects()) {
    std::size_t last_appends = 0;
    const std::size_t members = object.membership->members.size();
    if (has_no_majority_state(run, object))
      excuse = {"a diverged state spread before it was found, and no majority agrees", false};
    if (cannot_spare_diverged_replica(run, object))
      excuse = {"a replica diverged, and the others were no intact majority", false};
    for (const auto& [node, loss] : run.storage.losses()) {
      if (!object.hosts.contains(node)) continue;
      // Every peer could have told it, so another member's trouble is no excuse.
      if (loss.redundancy == Redundancy::Enough && run.script == nullptr &&
          run.storage.must_refuse(node) && run.votes(node, object.id))
        return std::nullopt;
      if (votes_unnoticed(run, node, loss, object))
        return Excuse{"no node in reach could know of a loss", true};
      if (has_dismissed_synced_append(run, node, loss, object))
        return Excuse{"a disk broke its last sync, and a second member failed", true};
      if (loss.found == DataLoss::LastAppend && loss.redundancy == Redundancy::Exceeded &&
          ++last_appends >= majority(members))
        return Excuse{"a majority lost a synced append before its sync mark was durable", true};
      if (loss.redundancy == Redundancy::MayStop) {
        excuse = {"a disk was lost while the members were too few or changing", false};
      } else if (loss.redundancy == Redundancy::Exceeded &&
                 run.storage.losses().size() + majority(members) > members) {
        excuse = {"more disks were damaged than the members tolerate", false};
      }
    }
  }
  return excuse;
}

void review_witnesses(const RunContext& run, const NetworkSetting& calm) {
  World& world = run.world;
  const NetworkSetting& now = world.network().setting;
  const bool is_slow = now.loss > 0 || now.corrupt > 0 || now.delay_max > calm.delay_max ||
                       world.network().is_limited() || world.has_slow_disks();
  const auto answers = [&](PrincipalId node) {
    return world.alive(node) && world.paused_until(node) <= world.now();
  };
  for (auto& [node, loss] : run.storage.losses()) {
    loss.was_warned = loss.was_warned || is_warned_of_history(run, node);
    for (const PrincipalId peer : loss.in_reach.members()) {
      if (is_slow || !answers(peer) || !answers(node) || !run.nodes.are_connected(node, peer))
        loss.in_reach.erase(peer);
    }
  }
}

}  // namespace parley
