// SPDX-License-Identifier: Apache-2.0
//
// Linearizable reads without a slot, and so without a sync. After a read has arrived, the leader
// asks the other members how many slots they have applied or promised. No client can have seen a
// later slot, so the leader answers if it has applied as many.
//
// The runner knows nothing about the quorums of the consensus, so it has a quorum of its own. A new
// leader takes no call before a majority has promised it its first slot. No earlier leader can
// decide that slot, so each of them fails at its next read. Below cluster version 7 there are no
// promises, and a read needs answers from all members.
//
// A restart undoes promises, and may undo decisions that clients have seen. Each answer therefore
// names the member's start, and counts only once a slot has been decided that the leader proposed
// after that start.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "core/api/effects.h"
#include "core/api/input.h"
#include "core/api/message.h"
#include "core/api/state_writer.h"

namespace parley {

struct AppliedQuery {
  static constexpr StatementType type{0xFE6B};
  /// The same record. It also asks for a promise of the first slot.
  static constexpr StatementType type_with_promise{0xFE6F};

  std::uint64_t term = 0;
  std::uint64_t first_slot = 0;  ///< Of that term.
  std::uint64_t round = 0;

  friend bool operator==(const AppliedQuery&, const AppliedQuery&) = default;
  static void fields(auto& query, auto&& field) {
    for (auto* number : {&query.term, &query.first_slot, &query.round}) field(*number, as_number);
  }
};

struct AppliedReport {
  static constexpr StatementType type{0xFE6C};

  AppliedQuery query{};
  std::uint64_t start = 0;  ///< Random.
  std::uint64_t slots = 0;

  static void fields(auto& report, auto&& field) {
    AppliedQuery::fields(report.query, field);
    for (auto* number : {&report.start, &report.slots}) field(*number, as_number);
  }
};

/// A member's side.
class AppliedReporter {
 public:
  /// Returns false unless the input is a query, or the number that this has drawn for one.
  bool step(const Input& input, std::uint64_t slots, Effects& effects);
  /// Precondition: the leader of `first_slot` has applied all slots before it.
  void promise(std::uint64_t first_slot) { promised_ = std::max(promised_, first_slot + 1); }
  std::uint64_t promised_slots() const { return promised_; }
  void encode(StateWriter& out) const {
    out.varint(start_);
    out.varint(promised_);
  }

 private:
  std::uint64_t promised_ = 0;
  std::uint64_t start_ = 0;  ///< It is drawn at the first query.
  std::optional<std::pair<PrincipalId, AppliedQuery>> pending_{};
};

/// The leader's side, for one term.
class ReadIndex {
 public:
  /// It bounds the wait for the members that were asked first, or for those beyond a majority.
  static constexpr TimerId timer{0xFFFFFFF6};

  struct Read {
    RequestId request{};
    SharedBytes method{};
  };

  ReadIndex(PrincipalSet peers, std::uint64_t term, std::uint64_t first_slot)
      : peers_(std::move(peers)), query_{term, first_slot}, slots_needed_(first_slot + 1) {}

  void set_peers(PrincipalSet peers) { peers_ = std::move(peers); }
  /// From now on, rounds ask for promises, and end with a majority. Begins one if no round has
  /// succeeded yet. Precondition: the leader has applied the slots before its first one.
  void ask_for_promises(Effects& effects);
  bool has_promises() const { return has_promises_; }

  /// False: a member does not answer, so the read needs a slot.
  bool admit(Read read);
  bool is_idle() const { return waiting_.empty() && in_round_.empty(); }
  /// Begins a round if reads wait for one, and none is in progress.
  void ask(Effects& effects);
  /// `next_slot`: one that the leader has not proposed yet.
  void on_report(PrincipalId from, const AppliedReport& report, std::uint64_t next_slot,
                 Effects& effects);
  /// The reads whose round has ended. A state may answer them if it covers `slots_needed`.
  std::vector<Read> take_confirmed();
  std::uint64_t slots_needed() const { return slots_needed_; }
  /// Both return the reads that have waited too long.
  std::vector<Read> on_timer(Effects& effects);
  std::vector<Read> on_tick(Effects& effects);
  std::vector<Read> take_all();
  void encode(StateWriter& out) const;

 private:
  void begin_round(Effects& effects);
  void send_query(const PrincipalSet& members, Effects& effects) const;
  bool has_majority() const { return awaited_.size() <= minority_; }
  void end_round();
  std::vector<Read> time_out();

  PrincipalSet peers_;
  AppliedQuery query_;
  std::uint64_t slots_needed_;
  std::map<PrincipalId, std::uint64_t> starts_{};
  PrincipalSet awaited_{};
  PrincipalSet answered_{};   ///< In the latest round.
  PrincipalSet unasked_{};    ///< Awaited, but needed only if another member is slow.
  std::size_t minority_ = 0;  ///< So many of the awaited members are not needed for a majority.
  std::vector<Read> in_round_{};
  std::vector<Read> waiting_{};
  bool wants_promises_ = false;
  bool round_has_promises_ = false;
  bool has_promises_ = false;
  bool has_aged_ = false;  ///< The round has seen a tick.
  bool is_timer_set_ = false;
  bool has_timed_out_ = false;
  bool has_refused_ = false;  ///< Since the last round began.
};

}  // namespace parley
