// SPDX-License-Identifier: Apache-2.0
//
// Membership changes (CASPaxos, section 2.3). A change adds or removes one member, so the
// majorities of two successive eras intersect, and calls go on meanwhile. Those of eras further
// apart need not intersect. The next change therefore waits until every register has been committed
// in the present era, which also makes a majority refuse the ballots of earlier ones.
#pragma once

#include "plugins/backend/caspaxos/sweeps.h"

namespace parley::caspaxos {

class Eras {
 public:
  Eras(Member& member, Chores& chores, Sweeps& sweeps)
      : member_(&member), chores_(&chores), sweeps_(&sweeps) {}
  /// Copies `other` for a copy of its machine.
  Eras(Eras other, Member& member, Chores& chores, Sweeps& sweeps) : Eras(std::move(other)) {
    member_ = &member;
    chores_ = &chores;
    sweeps_ = &sweeps;
  }

  void on_reconfigure(const Submit& submit, Effects& effects);
  void on_sweep_result(SweepResult result, Effects& effects);
  void on_chore_end(const Chore& chore);
  void on_rewritten(Era era, Effects& effects);
  void on_view_adopted(Effects& effects);
  void on_timer(Effects& effects);
  void restart_clock() { era_began_ms_ = member_->upkeep().steady_ms; }
  /// Returns whether the periodic gossip was due.
  bool gossip_if_due(Effects& effects);
  /// The first member rewrites the registers at once, and the others wait according to their rank.
  void rewrite_if_due(Effects& effects);
  void abort(Effects& effects) { end_change(OutcomeKind::Unknown, effects); }

  bool is_changing() const { return change_.has_value(); }
  /// The view that a chore is to propose now, or null.
  const View* proposal() const {
    return change_ && change_->stage == Change::Stage::Proposing ? &change_->next : nullptr;
  }
  void encode(StateWriter& out) const;

 private:
  struct Change {
    enum class Stage : std::uint8_t { Rewriting, Probing, Ready, Proposing, Committed };
    RequestId request;
    View next;
    Stage stage = Stage::Rewriting;
    std::uint64_t age = 0;
  };

  void advance_change(Effects& effects);
  void rewrite_registers(Effects& effects);
  void end_change(OutcomeKind kind, Effects& effects);

  Member* member_;
  Chores* chores_;
  Sweeps* sweeps_;
  std::optional<Change> change_;
  std::uint64_t era_began_ms_ = 0;  ///< Or when this incarnation began its upkeep.
  std::uint64_t next_gossip_ms_ = 0;
};

}  // namespace parley::caspaxos
