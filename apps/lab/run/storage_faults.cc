// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/run/storage_faults.h"

#include <algorithm>

#include "apps/control/repair/recovery_steps.h"
#include "apps/control/repair/witness_record.h"
#include "core/api/refinement.h"
#include "core/kernel/log_entry.h"
#include "core/kernel/recovery/guard.h"
#include "core/kernel/recovery/policy.h"

namespace parley {
namespace {

/// The recovery guard of a node that would start from these logs, before it adds its start.
RecoveryGuard guard_from(const Tables& tables, PrincipalId node,
                         std::map<InstanceId, Recovered> logs) {
  const auto objects = recovery::guarded_objects(tables, node);
  RecoveryGuard guard{tables, node, objects, DataLoss::None};
  for (const InstanceRoute* route : objects)
    guard.on_recovered(route->id, last_of(logs[route->id]));
  const auto count = static_cast<std::uint32_t>(tables.deployment.principals.size());
  const Unwrapped own = unwrap(logs[guard_instance], guard_instance, node, count);
  Effects unused;
  guard.step(Start{node, nullptr, own.recovered}, unused);
  return guard;
}

std::vector<PrincipalId> peers_of(const Tables& tables, PrincipalId node) {
  PrincipalSet peers;
  for (const InstanceRoute* route : recovery::guarded_objects(tables, node)) peers |= route->hosts;
  peers -= tables.deployment.removed() | PrincipalSet{node};
  return peers.members();
}

/// A peer also remembers the logs of instances that have been deleted since.
bool lacks_records(const Tables& tables, const RecoveryGuard& guard,
                   const recovery::PeerMemory& memory) {
  return std::ranges::any_of(memory.records, [&](const auto& log) {
    return tables.instance(log.first) != nullptr && log.second > guard.records(log.first);
  });
}

}  // namespace

StorageFaults::StorageFaults(SimulatedCluster& cluster, PrincipalSet candidates,
                             bool members_change)
    : cluster_(cluster), candidates_(std::move(candidates)), members_change_(members_change) {}

PrincipalSet StorageFaults::candidates(const Tables& tables) {
  PrincipalSet nodes;
  for (const ObjectEntry& object : tables.deployment.objects)
    nodes |= tables.instance(object.instance)->hosts;
  for (const InstanceRoute& route : tables.instances) {
    const StoreFactory* store = tables.catalogue->store(route.store.name);
    const bool is_object = tables.deployment.object(route.id) != nullptr;
    if (store != nullptr && (!is_object || !store->durable())) nodes -= route.hosts;
  }
  return nodes;
}

bool StorageFaults::is_damageable(PrincipalId node) const {
  return candidates_.contains(node) && !losses_.contains(node) && !is_stray(node) &&
         node.value < tables_of(node).deployment.principals.size();
}

Disk StorageFaults::after(FaultClass fault, PrincipalId node, Prng& prng) const {
  const Disk& disk = world_.disk(node);
  const std::uint64_t batches = disk.synced();
  if (fault == FaultClass::Wiped) return Disk{true};
  // A recent copy is the hardest to tell from the current one.
  if (fault == FaultClass::RolledBack)
    return disk.as_of(batches - 1 - (prng.below(batches) >> (3 * prng.below(2))));
  // Until its sync mark is durable, the store cannot tell damage to its last append from a torn
  // write. After any other damage, the host sets it aside.
  return fault != FaultClass::LostFile && prng.below(2) == 0
             ? disk.with_store_as_of(batches - 1, DataLoss::LastAppend)
             : disk.with_store_as_of(0, DataLoss::Unbounded);
}

bool StorageFaults::inject(FaultClass fault, PrincipalId node, Prng& prng) {
  if (without(node) == Redundancy::Exceeded || world_.disk(node).synced() == 0) return false;
  const Tables& tables = tables_of(node);
  if (fault == FaultClass::BitRot) {
    const std::uint64_t kind = prng.below(4);
    if (kind == 0) {
      // Only the scrub reads this part of the store.
      cluster_.machine(node).has_rotten_store =
          cluster_.setting().has_whole_nodes && tables.deployment.check.scrub_rate > 0;
      return false;
    }
    if (kind > 1 && LostRecords::are_repairable(tables, node)) {
      lose_records(node, prng);
      return true;
    }
  }
  const auto objects = recovery::guarded_objects(tables, node);
  // A copy from when the node was the only member needs no peer's confirmation.
  const auto was_alone = [&](const InstanceRoute* route) {
    return route->membership->members == PrincipalSet{node};
  };
  if (fault == FaultClass::RolledBack && std::ranges::any_of(objects, was_alone)) return false;
  Disk disk = after(fault, node, prng);
  // Without a renewal, the only repair is to put the disk back, which every peer must still expect.
  const bool only_peers_know =
      disk.loss() == DataLoss::None ||
      (disk.loss() == DataLoss::LastAppend && !tables.deployment.isolates_loss &&
       std::ranges::contains(objects, OnDataLoss::Refuse, &InstanceRoute::on_data_loss));
  if (only_peers_know && witnesses_of(node, disk).members() != peers_of(tables, node)) return false;
  replace(node, std::move(disk));
  return true;
}

bool StorageFaults::damage(FaultClass fault, PrincipalId node, Prng& prng) {
  if (!is_damageable(node) || world_.disk(node).synced() == 0) return false;
  replace(node, after(fault, node, prng));
  DiskLoss& loss = losses_.at(node);
  if (loss.found != DataLoss::Unbounded &&
      !std::ranges::includes(loss.witnesses.members(), peers_of(tables_of(node), node)))
    loss.redundancy = Redundancy::Exceeded;
  return true;
}

bool StorageFaults::wipe(PrincipalId node) {
  if (without(node) == Redundancy::Exceeded) return false;
  replace(node, Disk{true});
  return true;
}

void StorageFaults::replace(PrincipalId node, Disk disk) {
  cluster_.kill(node);
  cluster_.notify(&ClusterObserver::on_fault, node,
                  "its store keeps " + std::to_string(disk.synced()) + " of " +
                      std::to_string(world_.disk(node).synced()) +
                      (disk.loss() == DataLoss::None ? " batches" : " batches, and shows damage"));
  on_loss(node, disk.loss(), witnesses_of(node, disk) | knowing_gateways(node, disk));
  world_.disk(node) = std::move(disk);
}

void StorageFaults::on_loss(PrincipalId node, DataLoss found, PrincipalSet witnesses) {
  const Redundancy left = without(node);
  ever_damaged_.insert(node);
  losses_.emplace(node, DiskLoss{world_.disk(node), &tables_of(node), found, std::move(witnesses)});
  for (auto& [other, loss] : losses_) {
    loss.redundancy = std::max(loss.redundancy, left);
    loss.witnesses.erase(node);
  }
}

bool StorageFaults::put_back(PrincipalId node) {
  if (!losses_.contains(node)) return false;
  cluster_.kill(node);
  world_.disk(node) = std::move(losses_.extract(node).mapped().before);
  return true;
}

void StorageFaults::mount_foreign(PrincipalId node, Disk disk) {
  PARLEY_ASSERT(!stray_);
  cluster_.kill(node);
  stray_.emplace(node, std::exchange(world_.disk(node), std::move(disk)));
}

void StorageFaults::mount_own() {
  PARLEY_ASSERT(stray_.has_value());
  cluster_.kill(stray_->first);
  world_.disk(stray_->first) = std::move(stray_->second);
  stray_.reset();
}

PrincipalSet StorageFaults::damaged() const {
  PrincipalSet nodes;
  for (const auto& [node, loss] : losses_) nodes.insert(node);
  return nodes;
}

void StorageFaults::lose_records(PrincipalId node, Prng& prng) {
  constexpr unsigned polls_for_repair = 20;
  const auto rot = [&](PrincipalId victim) {
    cluster_.kill(victim);
    ever_damaged_.insert(victim);
    losses_.emplace(victim, DiskLoss{world_.disk(victim), &tables_of(victim), DataLoss::Unbounded});
    return LostRecords{world_.disk(victim), tables_of(node), victim, prng};
  };
  // The guard of a node that is recovering takes further damage for an unbounded loss.
  const auto is_sound = [&](PrincipalId each) {
    return candidates_.contains(each) && votes(each) &&
           LostRecords::are_repairable(tables_of(node), each) &&
           world_.disk(each).synced() == world_.disk(each).appended();
  };
  const std::vector<PrincipalId> peers = peers_of(tables_of(node), node);
  const PrincipalId second = peers[prng.below(peers.size())];
  const bool hits_two =
      losses_.empty() && !without_ && !members_change_ && is_sound(node) && is_sound(second);
  const bool was_damaged = ever_damaged_.contains(node) || ever_damaged_.contains(second);
  LostRecords first = rot(node);
  if (!hits_two) return;
  lost_records_ = {{node, std::move(first)}, {second, rot(second)}};
  // The damage may take the record that ended an earlier recovery. That member then counts as lost,
  // and the other one as torn, so the object has to stop.
  if (was_damaged) losses_.at(node).redundancy = Redundancy::Exceeded;
  polls_until_put_back_ = polls_for_repair;
  cluster_.start(second);
}

void StorageFaults::put_records_back() {
  std::erase_if(lost_records_, [&](const auto& each) { return !losses_.contains(each.first); });
  if (lost_records_.empty() || --polls_until_put_back_ > 0) return;
  for (const auto& [node, records] : std::exchange(lost_records_, {})) {
    if (!records.remain_on(world_.disk(node))) continue;
    const bool runs = world_.alive(node);
    if (runs) cluster_.kill(node);
    records.put_back(world_.disk(node));
    if (runs) cluster_.start(node);
  }
}

Redundancy StorageFaults::without(PrincipalId node) const {
  if (!is_damageable(node) || stray_ || exceeds_byzantine_bound(node)) return Redundancy::Exceeded;
  if (without_) return without_(node);
  if (has_shrunk_ || (members_change_ && !losses_.empty())) return Redundancy::Exceeded;
  const auto keeps_quorum = [&](const InstanceRoute* route) {
    return losses_.size() + 1 < majority(route->membership->members.size());
  };
  const auto is_pair = [](const InstanceRoute* route) {
    return route->membership->members.size() == 2;
  };
  const auto objects = recovery::guarded_objects(tables_of(node), node);
  if (!std::ranges::all_of(objects, keeps_quorum)) return Redundancy::Exceeded;
  return std::ranges::any_of(objects, is_pair) ? Redundancy::MayStop : Redundancy::Enough;
}

bool StorageFaults::exceeds_byzantine_bound(PrincipalId node) const {
  const PrincipalSet faulty = ever_damaged_ | PrincipalSet{node};
  return std::ranges::any_of(tables_of(node).deployment.objects, [&](const ObjectEntry& object) {
    const PrincipalSet& replicas = object.membership.members;
    return object.is_byzantine() && (faulty & replicas).size() > faulty_max(replicas.size());
  });
}

/// Decided here from the disks alone, not by the comparison that is under test.
PrincipalSet StorageFaults::witnesses_of(PrincipalId node, const Disk& older) const {
  const Tables& tables = tables_of(node);
  const RecoveryGuard own = guard_from(tables, node, older.recover());
  const std::vector<recovery::NodeStart>& starts = own.lineage().starts;
  PrincipalSet witnesses;
  for (const PrincipalId peer : peers_of(tables, node)) {
    if (is_stray(peer) || peer.value >= tables_of(peer).deployment.principals.size()) continue;
    const RecoveryGuard theirs = guard_from(tables_of(peer), peer, world_.disk(peer).recover());
    const recovery::PeerMemory* memory = theirs.memory_of(node);
    if (memory == nullptr) continue;
    const recovery::NodeStart& met = memory->lineage.current();
    if (starts.empty() || met.number > starts.back().number ||
        (met.token == starts.back().token && lacks_records(tables, own, *memory)))
      witnesses.insert(peer);
  }
  return witnesses;
}

/// Those whose disks show that a log of this Byzantine replica has been longer.
PrincipalSet StorageFaults::knowing_gateways(PrincipalId node, const Disk& older) const {
  PrincipalSet gateways;
  for (const ObjectEntry& object : tables_of(node).deployment.objects) {
    for (const PrincipalId gateway : object.clients.members()) {
      const WitnessRecord record = WitnessRecord::read(cluster_.machine(gateway).directory());
      const LogMark* const mark = record.mark_of(object.instance, node);
      if (mark != nullptr && mark->records > last_of(older.recover()[object.instance]).value)
        gateways.insert(gateway);
    }
  }
  return gateways;
}

void StorageFaults::on_notes(const std::vector<NodeOutput::Noted>& notes) {
  if (!members_change_) return;
  for (const NodeOutput::Noted& noted : notes) {
    const std::string_view name = noted.note.declaration->name;
    if (name != ado_notes::reconfigure.name && name != ado_notes::era.name) continue;
    const std::size_t members = Reader{noted.note.detail}.principals(world_.nodes_count()).size();
    has_shrunk_ = has_shrunk_ || members < 3;
  }
}

bool StorageFaults::votes(PrincipalId node) const {
  const Node* kernel = world_.kernel(node);
  return kernel != nullptr &&
         std::all_of(tables_of(node).instances.begin(), tables_of(node).instances.end(),
                     [&](const auto& route) {
                       return cluster_.participation(node, route.id) == Participation::Voting;
                     });
}

/// Peers that lost their own data confirm any directory, so a vote alone shows no repair.
bool StorageFaults::is_checked(PrincipalId node) const {
  const RecoveryGuard* checked = world_.kernel(node)->recovery_guard();
  if (checked == nullptr) return true;
  const RecoveryGuard& own = *checked;
  const std::vector<PrincipalId> peers = peers_of(tables_of(node), node);
  const auto confirms = [&](PrincipalId peer) {
    const Node* kernel = world_.kernel(peer);
    const RecoveryGuard* guard = kernel == nullptr ? nullptr : kernel->recovery_guard();
    const recovery::PeerMemory* memory = guard == nullptr ? nullptr : guard->memory_of(node);
    return memory != nullptr && memory->lineage.current().token == own.lineage().current().token;
  };
  // The standbys of an operator's cluster never meet each other, so one intact peer has to do.
  const auto vouches = [&](PrincipalId peer) { return !losses_.contains(peer) && confirms(peer); };
  return own.loss() ||
         (without_ ? std::ranges::any_of(peers, vouches) : std::ranges::all_of(peers, confirms));
}

void StorageFaults::poll() {
  for (const PrincipalId node : damaged().members()) {
    const Node* kernel = world_.kernel(node);
    const Disk& disk = world_.disk(node);
    if (kernel == nullptr || disk.synced() < disk.appended()) continue;
    if (votes(node) && is_checked(node) && !must_refuse(node)) losses_.erase(node);
    if (!cluster_.setting().has_whole_nodes &&
        kernel->participation(guard_instance) == Participation::Refused)
      cluster_.exit(node,
                    {ErrorCode::Io, manual_recovery_steps(tables_of(node), node).value_or("")});
  }
  put_records_back();
}

/// Until a damaged node learns of its loss, it promises ballots of a partition to itself. A backend
/// that cannot recover describes what it finds on the disk, before it is silenced.
std::vector<NodeOutput::Noted> StorageFaults::credible(PrincipalId node,
                                                       std::vector<NodeOutput::Noted> notes) const {
  const Tables& tables = *losses_.at(node).tables;
  std::erase_if(notes, [&](const NodeOutput::Noted& noted) {
    const InstanceRoute* const route = tables.instance(noted.instance);
    if (route != nullptr && route->on_data_loss == OnDataLoss::Refuse) return true;
    const auto& [time, candidate, last_time, last_version, partition, unused] = noted.note.values;
    return std::string_view{noted.note.declaration->name} == ado_notes::promise.name &&
           candidate == node.value && partition != 0 &&
           (world_.kernel(node) == nullptr ||
            world_.kernel(node)->participation(noted.instance) != Participation::Voting);
  });
  return notes;
}

bool StorageFaults::must_refuse(PrincipalId node) const {
  const auto loss = losses_.find(node);
  if (loss == losses_.end()) return false;
  // No peer has acted on such an append, so its loss equals a power failure before its sync.
  if (loss->second.found == DataLoss::LastAppend && loss->second.witnesses.empty()) return false;
  return recovery::first_unrecoverable(tables_of(node), node) != nullptr;
}

std::string StorageFaults::not_voting(const PrincipalSet& ignored) const {
  std::string text;
  (candidates_ - ignored).for_each([&](PrincipalId node) {
    if (cluster_.machine(node).holds > 0) return;
    if (cluster_.machine(node).has_rotten_store) text += " the repair of a store";
    if (votes(node) && !must_refuse(node)) return;
    text += " node " + cluster_.tables().name_of(node) +
            (votes(node) ? " votes with a damaged disk" : " does not vote");
  });
  return text;
}

}  // namespace parley
