// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/world/storage_faults.h"

#include <algorithm>

#include "core/api/checkpoint.h"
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
  peers.erase(node);
  return peers.members();
}

bool lacks_records(const RecoveryGuard& guard, const recovery::PeerMemory& memory) {
  return std::ranges::any_of(
      memory.records, [&](const auto& log) { return log.second > guard.records(log.first); });
}

}  // namespace

StorageFaults::StorageFaults(World& world, const Tables& tables, bool members_change)
    : world_(world),
      tables_(tables),
      candidates_(candidates(tables)),
      members_change_(members_change) {}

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

bool StorageFaults::inject(FaultClass fault, PrincipalId node, Prng& prng) {
  if (!candidates_.contains(node) || damaged_.contains(node) || !is_minority(node)) return false;
  const std::uint64_t batches = world_.disk(node).synced();
  if (batches == 0 || exceeds_byzantine_bound(node) || awaits_torn_peer(node)) return false;
  if (fault == FaultClass::BitRot) {
    const std::uint64_t kind = prng.below(4);
    if (kind == 0) {
      request_checkpoints(node, prng);
      return false;
    }
    if (kind > 1 && LostRecords::are_repairable(tables_, node)) {
      lose_records(node, prng);
      return true;
    }
  }
  Disk after = world_.disk(node).as_of(0);
  bool only_peers_know = false;
  const bool hits_last_append = fault != FaultClass::LostFile && prng.below(2) == 0;
  if (fault == FaultClass::Wiped) {
    only_peers_know = true;
  } else if (fault == FaultClass::RolledBack) {
    // A copy from when the node was the only member needs no peer's confirmation.
    const auto was_alone = [&](const InstanceRoute* route) {
      return route->membership->members == PrincipalSet{node};
    };
    if (std::ranges::any_of(recovery::guarded_objects(tables_, node), was_alone)) return false;
    after = world_.disk(node).as_of(prng.below(batches));
    only_peers_know = true;
  } else if (hits_last_append) {
    // The store cannot tell this from a torn write.
    after = world_.disk(node).as_of(batches - 1);
    after.report(DataLoss::LastAppend);
    only_peers_know = recovery::first_unrecoverable(tables_, node) != nullptr;
  } else {
    after.report(DataLoss::Unbounded);  // The host sets the damaged store aside.
  }
  if (only_peers_know && !peers_would_notice(node, after)) return false;
  world_.crash(node, false);
  ever_damaged_.insert(node);
  damaged_.emplace(node, world_.disk(node));
  if (only_peers_know) rolled_back_to_.insert_or_assign(node, after);
  world_.disk(node) = std::move(after);
  return true;
}

bool StorageFaults::wipe(PrincipalId node) {
  if (!candidates_.contains(node) || damaged_.contains(node)) return false;
  if (exceeds_byzantine_bound(node) || awaits_torn_peer(node)) return false;
  ever_damaged_.insert(node);
  if (world_.alive(node)) world_.crash(node, false);
  damaged_.emplace(node, std::exchange(world_.disk(node), Disk{true}));
  return true;
}

PrincipalSet StorageFaults::damaged() const {
  PrincipalSet nodes;
  for (const auto& [node, disk] : damaged_) nodes.insert(node);
  return nodes;
}

/// What the scrub does when it finds the damage while the node runs.
void StorageFaults::request_checkpoints(PrincipalId node, Prng& prng) {
  constexpr RequestId of_no_caller{0x0FFF'FFFF};
  for (const InstanceRoute* route : recovery::guarded_objects(tables_, node)) {
    world_.submit(node, route->id, of_no_caller, port_checkpoint,
                  SharedBytes{Bytes(prng.below(2))});
  }
}

void StorageFaults::lose_records(PrincipalId node, Prng& prng) {
  constexpr unsigned polls_for_repair = 20;
  const auto damage = [&](PrincipalId victim) {
    world_.crash(victim, false);
    damaged_.emplace(victim, world_.disk(victim));
    return LostRecords{world_.disk(victim), tables_, victim, prng};
  };
  // The guard of a node that is recovering takes further damage for an unbounded loss.
  const auto is_sound = [&](PrincipalId each) {
    return candidates_.contains(each) && votes(each) &&
           LostRecords::are_repairable(tables_, each) &&
           world_.disk(each).synced() == world_.disk(each).appended();
  };
  const std::vector<PrincipalId> peers = peers_of(tables_, node);
  const PrincipalId second = peers[prng.below(peers.size())];
  const bool hits_two =
      damaged_.empty() && !may_lose_ && !members_change_ && is_sound(node) && is_sound(second);
  LostRecords first = damage(node);
  if (!hits_two) return;
  lost_records_ = {{node, std::move(first)}, {second, damage(second)}};
  polls_until_put_back_ = polls_for_repair;
  world_.restart(second);
}

void StorageFaults::put_records_back() {
  std::erase_if(lost_records_, [&](const auto& each) { return !damaged_.contains(each.first); });
  if (lost_records_.empty() || --polls_until_put_back_ > 0) return;
  for (const auto& [node, records] : std::exchange(lost_records_, {})) {
    if (!records.remain_on(world_.disk(node))) continue;
    const bool runs = world_.alive(node);
    if (runs) world_.crash(node, false);
    records.put_back(world_.disk(node));
    if (runs) world_.restart(node);
  }
}

bool StorageFaults::has_master() const {
  return std::ranges::any_of(tables_.deployment.objects, [&](const ObjectEntry& object) {
    return (tables_.backend_guarantees(object) & PARLEY_GUARANTEE_NEEDS_CONFIGURATION) != 0;
  });
}

bool StorageFaults::awaits_torn_peer(PrincipalId node) const {
  const auto is_torn = [&](PrincipalId peer) {
    if (damaged_.contains(peer)) return false;
    const Disk& disk = world_.disk(peer);
    if (disk.loss() != DataLoss::None) return true;
    const RecoveryGuard guard = guard_from(tables_, peer, disk.recover());
    return std::ranges::any_of(tables_.instances, [&](const InstanceRoute& route) {
      return guard.participation(route.id) == Participation::Recovering;
    });
  };
  return has_master() && std::ranges::any_of(peers_of(tables_, node), is_torn);
}

bool StorageFaults::is_minority(PrincipalId node) const {
  if (may_lose_) return may_lose_(node);
  if (has_shrunk_ || (members_change_ && !damaged_.empty())) return false;
  const auto objects = recovery::guarded_objects(tables_, node);
  return std::all_of(objects.begin(), objects.end(), [&](const InstanceRoute* route) {
    return damaged_.size() + 1 < majority(route->membership->members.size());
  });
}

bool StorageFaults::exceeds_byzantine_bound(PrincipalId node) const {
  const PrincipalSet faulty = ever_damaged_ | PrincipalSet{node};
  return std::ranges::any_of(tables_.deployment.objects, [&](const ObjectEntry& object) {
    const PrincipalSet& replicas = object.membership.members;
    return object.is_byzantine() && (faulty & replicas).size() > faulty_max(replicas.size());
  });
}

/// Decided here from the disks alone, not by the comparison that is under test.
bool StorageFaults::peers_would_notice(PrincipalId node, const Disk& older) const {
  const RecoveryGuard own = guard_from(tables_, node, older.recover());
  const std::vector<recovery::NodeStart>& starts = own.lineage().starts;
  const std::vector<PrincipalId> all = peers_of(tables_, node);
  return std::all_of(all.begin(), all.end(), [&](PrincipalId peer) {
    const RecoveryGuard theirs = guard_from(tables_, peer, world_.disk(peer).recover());
    const recovery::PeerMemory* memory = theirs.memory_of(node);
    if (memory == nullptr) return false;
    const recovery::NodeStart& met = memory->lineage.current();
    if (starts.empty() || met.number > starts.back().number) return true;
    return met.token == starts.back().token && lacks_records(own, *memory);
  });
}

/// Whether starts that no peer has answered have made the logs as long as a peer remembers them.
bool StorageFaults::hides_rollback(PrincipalId node, const Disk& older) const {
  const RecoveryGuard before = guard_from(tables_, node, older.recover());
  const RecoveryGuard now = guard_from(tables_, node, world_.disk(node).recover());
  if (now.participation(guard_instance) == Participation::Refused) return false;
  bool hides = false;
  for (const PrincipalId peer : peers_of(tables_, node)) {
    if (damaged_.contains(peer)) continue;
    const RecoveryGuard theirs = guard_from(tables_, peer, world_.disk(peer).recover());
    const recovery::PeerMemory* memory = theirs.memory_of(node);
    if (memory == nullptr || !now.lineage().contains(memory->lineage.current().token)) continue;
    // The peer has confirmed a later start. If that was wrong, the run must show it.
    if (!before.lineage().contains(memory->lineage.current().token)) return false;
    hides = hides || (lacks_records(before, *memory) && !lacks_records(now, *memory));
  }
  return hides;
}

void StorageFaults::on_crashed(PrincipalId node) {
  const auto older = rolled_back_to_.find(node);
  if (older != rolled_back_to_.end() && hides_rollback(node, older->second))
    world_.disk(node) = older->second;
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
         std::all_of(tables_.instances.begin(), tables_.instances.end(), [&](const auto& route) {
           return kernel->participation(route.id) == Participation::Voting;
         });
}

/// Peers that lost their own data confirm any directory, so a vote alone shows no repair.
bool StorageFaults::is_checked(PrincipalId node) const {
  const RecoveryGuard* checked = world_.kernel(node)->recovery_guard();
  if (checked == nullptr) return true;
  const RecoveryGuard& own = *checked;
  const std::vector<PrincipalId> peers = peers_of(tables_, node);
  const auto confirms = [&](PrincipalId peer) {
    const Node* kernel = world_.kernel(peer);
    const RecoveryGuard* guard = kernel == nullptr ? nullptr : kernel->recovery_guard();
    const recovery::PeerMemory* memory = guard == nullptr ? nullptr : guard->memory_of(node);
    return memory != nullptr && memory->lineage.current().token == own.lineage().current().token;
  };
  // The standbys of an operator's cluster never meet each other, so one intact peer has to do.
  const auto vouches = [&](PrincipalId peer) { return !damaged_.contains(peer) && confirms(peer); };
  return own.loss() ||
         (may_lose_ ? std::ranges::any_of(peers, vouches) : std::ranges::all_of(peers, confirms));
}

void StorageFaults::poll() {
  for (auto entry = damaged_.begin(); entry != damaged_.end();) {
    const PrincipalId node = entry->first;
    const Node* kernel = world_.kernel(node);
    if (kernel != nullptr && kernel->participation(guard_instance) == Participation::Refused) {
      world_.crash(node, false);
      world_.disk(node) = std::move(entry->second);
      entry = damaged_.erase(entry);
      world_.restart(node);
      continue;
    }
    const Disk& disk = world_.disk(node);
    const bool recovered =
        votes(node) && is_checked(node) && !must_refuse(node) && disk.synced() == disk.appended();
    entry = recovered ? damaged_.erase(entry) : std::next(entry);
  }
  std::erase_if(rolled_back_to_, [&](const auto& each) { return !damaged_.contains(each.first); });
  put_records_back();
}

std::vector<NodeOutput::Noted> StorageFaults::without_unsent_promises(
    PrincipalId node, std::vector<NodeOutput::Noted> notes) const {
  std::erase_if(notes, [&](const NodeOutput::Noted& noted) {
    const auto& [time, candidate, last_time, last_version, partition, unused] = noted.note.values;
    return std::string_view{noted.note.declaration->name} == ado_notes::promise.name &&
           candidate == node.value && partition != 0 &&
           (world_.kernel(node) == nullptr ||
            world_.kernel(node)->participation(noted.instance) != Participation::Voting);
  });
  return notes;
}

bool StorageFaults::must_refuse(PrincipalId node) const {
  return damaged_.contains(node) && recovery::first_unrecoverable(tables_, node) != nullptr;
}

std::string StorageFaults::not_voting(const PrincipalSet& ignored) const {
  std::string text;
  (candidates_ - ignored).for_each([&](PrincipalId node) {
    if (votes(node) && !must_refuse(node)) return;
    text += " node " + tables_.deployment.principals[node.value].name +
            (votes(node) ? " votes with a damaged disk" : " does not vote");
  });
  return text;
}

}  // namespace parley
