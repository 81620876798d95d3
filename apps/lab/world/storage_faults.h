// SPDX-License-Identifier: Apache-2.0
//
// Damages the disks of simulated nodes, within what Parley claims to survive: never more than a
// minority of an object's members at a time, and a loss that the store cannot see only when every
// peer durably remembers the newer directory.
//
// A replica of a Byzantine backend votes again after it has lost its disk, and may contradict the
// votes that it forgot. It is one of the f faulty replicas for the rest of the run.
//
// A node that refuses to go on gets its latest directory back, as the first step of its procedure
// tells an operator to do.
//
// Bit rot may also take single records of one member more than a minority. That can destroy every
// copy of an entry, so records that stay unrepaired become readable again after a while.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "apps/lab/plan.h"
#include "apps/lab/world/lost_records.h"
#include "apps/lab/world/world.h"
#include "core/kernel/tables.h"

namespace parley {

class StorageFaults {
 public:
  /// `world` and `tables` outlive it.
  StorageFaults(World& world, const Tables& tables, bool members_change);

  /// The nodes that have a recovery guard and no program with a store.
  static PrincipalSet candidates(const Tables& tables);

  /// Crashes the node and damages its disk. False, and nothing happens, if the fault would go
  /// beyond the limits above. The caller restarts the node.
  bool inject(FaultClass fault, PrincipalId node, Prng& prng);
  /// Likewise, but empties the disk whether or not the node runs or its peers have met it.
  bool wipe(PrincipalId node);
  /// For a run whose members change on purpose: `may_lose` decides what a minority is.
  void limit_to(std::function<bool(PrincipalId)> may_lose) { may_lose_ = std::move(may_lose); }
  /// The nodes that have not been repaired yet.
  PrincipalSet damaged() const;
  void on_notes(const std::vector<NodeOutput::Noted>& notes);
  /// Repeats a rollback if the records that the node has appended since would hide it from a peer.
  void on_crashed(PrincipalId node);
  /// Notices nodes that have recovered or refused. To be called from an alarm.
  void poll();

  /// Whether a crash may tear an append now. Under a configuration master, an object may stay
  /// unavailable if that coincides with the loss of another disk.
  bool may_tear() const { return damaged_.empty() || !has_master(); }
  bool is_damaged(PrincipalId node) const { return damaged_.contains(node); }
  /// Until a damaged node learns of its loss, it promises ballots of a partition to itself, which
  /// its guard lets no peer see. Returns the other notes.
  std::vector<NodeOutput::Noted> without_unsent_promises(
      PrincipalId node, std::vector<NodeOutput::Noted> notes) const;
  /// Whether the node runs on a damaged disk with which it has to refuse.
  bool must_refuse(PrincipalId node) const;
  /// The nodes that do not vote, as text for a message; empty if all do.
  std::string not_voting(const PrincipalSet& ignored) const;

 private:
  void request_checkpoints(PrincipalId node, Prng& prng);
  void lose_records(PrincipalId node, Prng& prng);
  void put_records_back();
  bool has_master() const;
  bool awaits_torn_peer(PrincipalId node) const;
  bool is_minority(PrincipalId node) const;
  bool exceeds_byzantine_bound(PrincipalId node) const;
  bool peers_would_notice(PrincipalId node, const Disk& older) const;
  bool hides_rollback(PrincipalId node, const Disk& older) const;
  bool votes(PrincipalId node) const;
  bool is_checked(PrincipalId node) const;

  World& world_;
  const Tables& tables_;
  PrincipalSet candidates_;
  PrincipalSet ever_damaged_;
  bool members_change_;
  std::function<bool(PrincipalId)> may_lose_;
  bool has_shrunk_ = false;  ///< To fewer than three members, of which one is no minority.
  std::map<PrincipalId, Disk> damaged_;              ///< With the disk that each had before.
  std::map<PrincipalId, LostRecords> lost_records_;  ///< Only of more than a minority.
  std::map<PrincipalId, Disk> rolled_back_to_;       ///< For losses that only peers can detect.
  unsigned polls_until_put_back_ = 0;
};

}  // namespace parley
