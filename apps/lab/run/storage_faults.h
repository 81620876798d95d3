// SPDX-License-Identifier: Apache-2.0
//
// Damages the disks of simulated nodes, and remembers each loss until its node has recovered.
//
// `inject` stays within what Parley claims to survive: never more than a minority of an object's
// members at a time, and a loss that the store cannot see only when every peer durably remembers
// the newer directory. `damage` has no limit, and excuses.h decides what may then be expected.
//
// A replica of a Byzantine backend votes again after it has lost its disk, and may contradict the
// votes that it forgot. It is one of the f faulty replicas for the rest of the run.
//
// Bit rot may also take single records of one member more than a minority. That can destroy every
// copy of an entry, so records that stay unrepaired become readable again after a while.
#pragma once

#include "apps/lab/cluster/simulated_cluster.h"
#include "apps/lab/plan.h"
#include "apps/lab/world/lost_records.h"

namespace parley {

/// What the loss of one more disk would mean.
enum class Redundancy : std::uint8_t { Enough, MayStop, Exceeded };

struct DiskLoss {
  Disk before;
  const Tables* tables;
  DataLoss found;            ///< By the node's store. None: only peers can tell.
  PrincipalSet witnesses{};  ///< The peers whose disks show the loss,
  PrincipalSet
      in_reach{};  ///< and those that nothing has kept from answering since the node started.
  Redundancy redundancy = Redundancy::Enough;  ///< The worst while it has lasted.
  bool was_warned = false;  ///< A peer has told the empty node that the cluster is not new.
};

class StorageFaults {
 public:
  /// `cluster` outlives it.
  StorageFaults(SimulatedCluster& cluster, PrincipalSet candidates, bool members_change);

  /// The nodes that have a recovery guard and no program with a store.
  static PrincipalSet candidates(const Tables& tables);

  /// For a run whose members change on purpose: `without` decides what a minority is.
  void limit_to(std::function<Redundancy(PrincipalId)> without) { without_ = std::move(without); }
  Redundancy without(PrincipalId node) const;

  /// Crashes the node and damages its disk, or returns false. The caller restarts the node.
  bool inject(FaultClass fault, PrincipalId node, Prng& prng);
  bool damage(FaultClass fault, PrincipalId node, Prng& prng);
  /// Likewise, but empties the disk whether or not the node runs or its peers have met it.
  bool wipe(PrincipalId node);
  /// Records that the node, which is down, is about to lose its store.
  void on_loss(PrincipalId node, DataLoss found, PrincipalSet witnesses = {});
  /// Stops the node and gives it the disk that it had before its loss, if there is one.
  bool put_back(PrincipalId node);
  /// The node has left the cluster.
  void forget(PrincipalId node) { losses_.erase(node); }

  /// Stops the node, and mounts a disk that is not its own. Its decisions then mean nothing here.
  void mount_foreign(PrincipalId node, Disk disk);
  void mount_own();
  bool is_stray(PrincipalId node) const { return stray_ && stray_->first == node; }

  /// The nodes that have not been repaired yet.
  PrincipalSet damaged() const;
  const PrincipalSet& ever_damaged() const { return ever_damaged_; }
  std::map<PrincipalId, DiskLoss>& losses() { return losses_; }
  void on_notes(const std::vector<NodeOutput::Noted>& notes);
  /// Notices nodes that have recovered. To be called from an alarm.
  void poll();

  /// Omits the notes of a damaged node that its guard lets no peer see.
  std::vector<NodeOutput::Noted> credible(PrincipalId node,
                                          std::vector<NodeOutput::Noted> notes) const;
  /// Whether the node runs on a damaged disk with which it has to refuse.
  bool must_refuse(PrincipalId node) const;
  /// The nodes that do not vote, as text for a message; empty if all do.
  std::string not_voting(const PrincipalSet& ignored) const;

 private:
  const Tables& tables_of(PrincipalId node) const { return cluster_.tables_of(node); }
  bool is_damageable(PrincipalId node) const;
  Disk after(FaultClass fault, PrincipalId node, Prng& prng) const;
  void replace(PrincipalId node, Disk disk);
  void lose_records(PrincipalId node, Prng& prng);
  void put_records_back();
  bool exceeds_byzantine_bound(PrincipalId node) const;
  PrincipalSet witnesses_of(PrincipalId node, const Disk& older) const;
  PrincipalSet knowing_gateways(PrincipalId node, const Disk& older) const;
  bool votes(PrincipalId node) const;
  bool is_checked(PrincipalId node) const;

  SimulatedCluster& cluster_;
  World& world_ = cluster_.world();
  PrincipalSet candidates_;
  PrincipalSet ever_damaged_;
  bool members_change_;
  std::function<Redundancy(PrincipalId)> without_;
  bool has_shrunk_ = false;  ///< To fewer than three members, of which one is no minority.
  std::map<PrincipalId, DiskLoss> losses_;
  std::optional<std::pair<PrincipalId, Disk>> stray_;  ///< With its own disk.
  std::map<PrincipalId, LostRecords> lost_records_;    ///< Only of more than a minority.
  unsigned polls_until_put_back_ = 0;
};

}  // namespace parley
