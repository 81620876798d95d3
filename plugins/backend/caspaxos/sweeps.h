// SPDX-License-Identifier: Apache-2.0
//
// Passes over all registers. For each page, a majority lists its votes, so the latest of them is at
// least as recent as every commit before the request. If that vote is known to be committed, the
// member copies it. Otherwise a chore commits the register's value again.
#pragma once

#include "plugins/backend/caspaxos/chores.h"
#include "plugins/backend/caspaxos/recovery.h"

namespace parley::caspaxos {

/// What the end of a sweep means for the change of members.
enum class SweepResult : std::uint8_t { None, ChangeAdmitted, ChangeRefused, Rewritten };

class Sweeps {
 public:
  /// Runs while there is a sweep or a change of members. Their ages count how often it has fired.
  static constexpr TimerId timer{0x7000'0001};

  Sweeps(Member& member, Chores& chores, Recovery& recovery)
      : member_(&member), chores_(&chores), recovery_(&recovery) {}
  /// Copies `other` for a copy of its machine.
  Sweeps(Sweeps other, Member& member, Chores& chores, Recovery& recovery)
      : Sweeps(std::move(other)) {
    member_ = &member;
    chores_ = &chores;
    recovery_ = &recovery;
  }

  void begin_page(Sweep sweep, Effects& effects);
  void on_read_partitions(const Submit& submit, Effects& effects);
  /// Begins a catch-up if one is due, and the digest of a peer's votes differs from this member's.
  void on_digest(std::uint64_t digest, Effects& effects);
  void probe_for_recovery(Effects& effects);
  void advance_recovery(Effects& effects);
  void dismiss_torn_append(Effects& effects);
  /// Returns whether the member has answered.
  bool on_list(PrincipalId issuer, const List& list, Effects& effects);
  [[nodiscard]] SweepResult on_listing(PrincipalId issuer, Listing listing, Effects& effects);
  [[nodiscard]] SweepResult on_chore_end(const Chore& chore, Effects& effects);

  void start_timer(Effects& effects);
  /// Returns the pages that the caller has to age.
  std::vector<std::uint64_t> on_timer();
  [[nodiscard]] SweepResult age_page(std::uint64_t id, Effects& effects);
  void cancel(Sweep::Purpose purpose);
  void abort(Effects& effects);

  bool empty() const { return sweeps_.empty(); }
  bool sweeps_for(Sweep::Purpose purpose) const;
  bool timer_runs() const { return timer_runs_; }
  void encode(StateWriter& out) const;

 private:
  void ask_silent(const Sweep& sweep, Effects& effects) const;
  Listing listing_for(const List& list) const;
  bool has_enough_answers(const Sweep& sweep) const;
  SweepResult advance(Sweep& sweep, Effects& effects);
  ListedVotes latest_votes(Sweep& sweep) const;
  SweepResult end_page(std::uint64_t id, Effects& effects);
  SweepResult abandon(std::uint64_t id, Effects& effects);

  Member* member_;
  Chores* chores_;
  Recovery* recovery_;
  std::map<std::uint64_t, Sweep> sweeps_;  ///< By List::id.
  bool timer_runs_ = false;
  std::uint64_t next_catch_up_ms_ = 0;
};

}  // namespace parley::caspaxos
