// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/identity_guard.h"

#include "apps/control/repair/history_monitor.h"
#include "apps/control/revision/electorate.h"
#include "apps/service/coverage_mark.h"
#include "core/kernel/recovery/guard.h"
#include "core/kernel/recovery/history_exchange.h"

namespace parley::revision {

bool IdentityGuard::refresh(const Revision& revision) {
  const Node& kernel = environment_.kernel();
  const Tables& tables = kernel.tables();
  histories_.clear();
  for (const ObjectEntry& object : tables.deployment.objects) {
    const std::uint64_t id = history_id_on(kernel, object.instance);
    if (id != 0 && tables.catalogue->store(object.store.name)->durable())
      histories_[object.instance] = id;
  }
  const RecoveryGuard* const guard = kernel.recovery_guard();
  const bool has_data =
      guard != nullptr && (!histories_.empty() || guard->lineage().confirmed.number > 0);
  ClusterIdentity current =
      identity_of(revision, histories_, has_data ? guard->lineage().identity : 0);
  const Generation generation = revision.generation();
  if (std::exchange(generation_, generation) == generation && current == own_) return false;
  own_ = std::move(current);
  doubted_.clear();
  for (const auto& [peer, claimed] : claims_) judge(peer);
  return true;
}

Bytes IdentityGuard::claim(bool keeps_earlier_call_limit) const {
  Bytes bytes = encode_fields(own_);
  if (generation_.number == 0 && !keeps_earlier_call_limit) return bytes;
  Writer out{bytes};
  out.varint(generation_.number);
  out.varint(generation_.id);
  if (keeps_earlier_call_limit) out.flag(true);
  return bytes;
}

bool IdentityGuard::has_empty_object() const {
  const Node& kernel = environment_.kernel();
  return std::ranges::any_of(kernel.tables().deployment.objects, [&](const ObjectEntry& object) {
    const histories::ObjectHistory* const history = history_on(kernel, object.instance);
    return history != nullptr && history->state().stage == histories::Stage::Empty;
  });
}

bool IdentityGuard::is_vouched_for() const {
  if (has_lost_vote_) return false;
  const Node& kernel = environment_.kernel();
  const auto* const exchange = histories::HistoryExchange::of(kernel);
  if (exchange == nullptr) return true;
  const RecoveryGuard& guard = *kernel.recovery_guard();
  bool is_guarded = false;
  bool is_confirmed = false;
  for (const ObjectEntry& object : kernel.tables().deployment.objects) {
    if (exchange->find(object.instance) == nullptr) continue;
    if (guard.has_lost(object.instance)) return false;
    const Participation stage = guard.participation(object.instance);
    is_guarded = true;
    is_confirmed =
        is_confirmed || stage == Participation::Voting || stage == Participation::Recovering;
  }
  return (is_confirmed || !is_guarded) && !guard.has_unrepaired_loss();
}

void IdentityGuard::on_greeted(PrincipalId peer, const std::optional<ClusterIdentity>& claimed,
                               const Generation& generation) {
  generations_[peer] = generation;
  on_claim(peer, claimed);
}

Generation IdentityGuard::generation_of(PrincipalId peer) const {
  const auto found = generations_.find(peer);
  return found == generations_.end() ? generation_ : found->second;
}

/// Whether the peer is of another generation of this cluster, so that one of the two will yield.
bool IdentityGuard::is_kin(PrincipalId peer) const {
  return has_claimed(peer) && generation_of(peer).number != generation_.number &&
         compare_ids(own_.known, claims_.at(peer).known) != Kinship::Other;
}

PrincipalSet IdentityGuard::of_later_generation() const {
  PrincipalSet peers;
  for (const auto& [peer, generation] : generations_) {
    if (generation.number > generation_.number && is_kin(peer)) peers.insert(peer);
  }
  return peers.empty() ? peers
                       : peers & electorate_of(environment_.tables().deployment, {}).trusted;
}

PrincipalSet IdentityGuard::other_cluster_peers() const {
  PrincipalSet peers;
  for (const auto& [peer, reason] : isolated_) {
    if (!is_kin(peer)) peers.insert(peer);
  }
  return peers;
}

void IdentityGuard::on_claim(PrincipalId peer, const std::optional<ClusterIdentity>& claimed) {
  claims_.erase(peer);
  if (claimed) claims_[peer] = *claimed;
  judge(peer);
}

bool IdentityGuard::is_foreign(PrincipalId peer) const {
  const auto claim = claims_.find(peer);
  if (claim == claims_.end()) {
    const auto* const exchange = histories::HistoryExchange::of(environment_.kernel());
    return exchange != nullptr && exchange->foreign_peers().contains(peer);
  }
  if (generation_of(peer) != generation_) return true;
  const ClusterIdentity& theirs = claim->second;
  if (const Kinship found = compare_ids(own_.known, theirs.known); found != Kinship::Unknown)
    return found == Kinship::Other;
  // A revision may lack the id of a deleted log, as those of 0.3.0 do. Its node may just be ahead,
  // but then it has the store that this node remembers.
  const recovery::PeerMemory* const memory = memory_of(peer);
  return (own_.has_revision || theirs.has_revision) && !own_.hosted.empty() && theirs.store != 0 &&
         memory != nullptr && memory->lineage.identity != theirs.store;
}

const recovery::PeerMemory* IdentityGuard::memory_of(PrincipalId peer) const {
  const RecoveryGuard* const guard = environment_.kernel().recovery_guard();
  return guard == nullptr ? nullptr : guard->memory_of(peer);
}

bool IdentityGuard::accepts(const Revision& offered, const Revision& current, PrincipalId peer) {
  // Only a start can enter another generation (apps/control/recover/generation.h).
  if (offered.generation() != generation_) return false;
  const Kinship kinship = compare_ids(own_.known, offered.histories.value_or(HistoryIds{}));
  const auto deletes_unexpectedly = [&](InstanceId id) {
    return histories_.contains(id) &&
           !std::ranges::contains(current.steps, id, &PlanStep::instance);
  };
  // A peer that has ever been empty may have fetched the revision from anywhere.
  const recovery::PeerMemory* const memory = memory_of(peer);
  const bool has_same_store =
      memory != nullptr && memory->former_identity == 0 &&
      (!has_claimed(peer) || memory->lineage.identity == claims_.at(peer).store);
  const bool is_own =
      kinship == Kinship::Same ||
      (kinship == Kinship::Unknown &&
       (has_same_store || std::ranges::none_of(offered.deleted, deletes_unexpectedly)));
  doubted_.erase(peer);
  if (!is_own) doubted_.insert(peer);
  return is_own;
}

std::string IdentityGuard::conflict() const {
  const PrincipalSet others = doubted_ | other_cluster_peers();
  const auto is_other = [&](const auto& claim) { return others.contains(claim.first); };
  if (others.empty() || !std::ranges::all_of(claims_, is_other)) return {};
  return "this node's data does not belong to the cluster of " + environment_.names(others) +
         ", or is too old to show that it does. The node keeps it; see docs/operating/histories.md";
}

void IdentityGuard::judge(PrincipalId peer) {
  // The kernel tells two histories of one instance apart, unless a recovery has renumbered it.
  if (!has_claimed(peer) || !is_foreign(peer) ||
      (generation_of(peer) == generation_ &&
       compare_ids(own_.hosted, claims_.at(peer).hosted) == Kinship::Other)) {
    isolated_.erase(peer);
    return;
  }
  if (is_kin(peer)) {
    isolated_[peer] = "`parley recover` has run, and not every node has restarted since";
    return;
  }
  const std::string reason =
      environment_.name(peer) + " and this node have the data of different clusters";
  if (std::exchange(isolated_[peer], reason) == reason) return;
  environment_.mark(CoverageMark::OtherClusterMet);
  environment_.log(
      LogLevel::Warning,
      reason +
          ", so they exchange nothing. Keep both directories, and see docs/operating/histories.md");
}

}  // namespace parley::revision
