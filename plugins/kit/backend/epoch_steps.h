// SPDX-License-Identifier: Apache-2.0
//
// How an EpochBackend dispatches its inputs, writes its log and reports its state.
#pragma once

#include <algorithm>
#include <utility>

#include "core/base/overloaded.h"
#include "plugins/kit/backend/epoch_backend.h"

namespace parley::mastered {

inline EpochBackend::EpochBackend(const Object& initial, const EpochOptions& options,
                                  const EpochNotes& notes, const EpochBugs& bugs)
    : options_(options),
      replica_(initial, {.snapshot_after = options.snapshot_after,
                         .suffix_dropped = notes.suffix_dropped,
                         .compacted = notes.compacted,
                         .forgets_entries = bugs.forgets_entries,
                         .trims_without_snapshot = bugs.trims_without_snapshot,
                         .snapshots_without_tail = bugs.snapshot_without_tail}),
      delays_(options.suspect_after / 2),
      branches_({.stale_call = notes.stale_call,
                 .stale_base = notes.stale_base,
                 .dropped = notes.branch_dropped,
                 .too_large = notes.method_too_large},
                bugs.pushes_on_moved_base),
      notes_(notes),
      bugs_(bugs) {}

inline void EpochBackend::step(const Input& input, Effects& effects) {
  const bool checkpoints = replica_.take_checkpoint_input(input, effects);
  // A snapshot covers only what earlier steps decided, so a crash seldom hides a decision.
  if (!std::holds_alternative<Start>(input)) replica_.compact(needed_entries(), effects);
  if (checkpoints) return;
  std::visit(
      overloaded{
          [&](const Start& started) { start(started, effects); },
          [&](const Deliver& statement) { deliver(statement, effects); },
          [&](const Submit& submit) { on_submit(submit, effects); },
          [&](const Answered& answered) { on_answered(answered, effects); },
          [&](const TimerFired& fired) { fire(fired.timer, effects); },
          [](const Drawn&) { PARLEY_ASSERT(false && "this machine draws nothing"); },
          [&](const MembershipChanged& change) {
            effects.push_back(Note{notes_.membership_fixed, {change.membership->epoch.value}});
          },
      },
      input);
  replica_.persist(effects);
  report_recovery(effects);
}

inline void EpochBackend::start(const Start& input, Effects& effects) {
  self_ = input.self;
  const Bytes facts = replica_.recover(input.recovered, input.membership, effects);
  options_.early_send = options_.early_send && input.background_writes;
  if (options_.early_send) replica_.allow_background_writes();
  first_ = replica_.members().front().members;
  has_restarted_ = !replica_.is_new();
  replays_old_trace_ = input.replays_old_trace;
  if (replays_old_trace_) options_.members_min = std::max(options_.members_min, 1U);
  roster_ = {options_.instance, *first_, replays_old_trace_};
  on_start(facts, effects);
}

inline void EpochBackend::deliver(const Deliver& input, Effects& effects) {
  if (input.issuer == self_) return malformed(input.issuer, input.type, effects);
  if (abstains()) return;
  note_recovered_vote(effects);
  if (input.type == type_delay) return on_delay(input.issuer, input.record, effects);
  on_message(input, effects);
}

inline void EpochBackend::fire(TimerId timer, Effects& effects) {
  if (timer == timer_calls) return on_calls_timer(effects);
  if (timer == timer_reads) return answer_reads(effects);
  if (timer == NodeDelays::timer) return delays_.on_timer(effects);
  if (timer != timer_durable) roster_.refresh(epoch(), call_timeout(), effects);
  if (timer == timer_recovery) return on_recovery_timer(effects);
  on_timer(timer, effects);
}

/// Appends the leader's own entries.
inline void EpochBackend::append_own(EntryKind kind, const std::vector<SharedBytes>& methods,
                                     Effects& effects) {
  for (const SharedBytes& method : methods) {
    replica_.append({epoch(), kind, method});
    const Position place = log().tip();
    effects.push_back(Note{&ado_notes::append, {place.time, place.version, 0}, method});
  }
  verified_ = log().last();
  write_log(epoch(), effects);
}

/// Appends those of the entries that the log lacks. Returns false if they contradict what is
/// committed. Precondition: the logs agree at `previous`.
inline bool EpochBackend::take_entries(PrincipalId issuer, EntryIndex previous,
                                       std::vector<LogEntry>& entries, LogicalTime voted,
                                       Effects& effects) {
  const std::optional<EntryIndex> first = overwrites_fork(previous, entries)
                                              ? std::nullopt
                                              : replica_.merge(previous + 1, entries, effects);
  if (!first) effects.push_back(Note{notes_.conflict, {issuer.value, previous}});
  if (first.value_or(0) > 0) write_log(voted, effects);
  return first.has_value();
}

/// Whether this log agrees with one whose entry `previous` is of that time.
inline bool EpochBackend::fits(EntryIndex previous, LogicalTime time) const {
  return previous < log().base() || (log().reaches(previous) && log().time_at(previous) == time);
}

/// Where a message of the entries after `previous` ends. Precondition: base <= previous < last.
inline EntryIndex EpochBackend::end_of_message(EntryIndex previous, EntryIndex last) const {
  EntryIndex end = previous + 1;
  while (end < last && end - previous < entries_per_message_max &&
         log().bytes_between(previous, end + 1) <= message_bytes_max) {
    ++end;
  }
  return end;
}

/// Writes the entries that were just appended in the epoch `voted`, and notes the vote for them
/// unless timer_durable will report the write.
inline void EpochBackend::write_log(LogicalTime voted, Effects& effects) {
  const bool votes = writes_in_background() && log().tip().time == voted && is_member();
  if (votes && replica_.persist_in_background(effects)) return;
  replica_.await_background_writes();
  note_place(voted, effects);
}

/// The end of what agrees with the leader's log and is durable.
inline EntryIndex EpochBackend::held() const {
  return bugs_.counts_unsynced ? verified_ : std::min(verified_, replica_.synced());
}

/// A member's log that ends in an entry of the epoch votes for it. Any other log only carries it.
inline void EpochBackend::note_place(LogicalTime voted, Effects& effects) const {
  const Position tip = log().tip();
  if (tip.time == voted && is_member()) {
    effects.push_back(Note{&ado_notes::accept, {tip.time, tip.version, 0}});
  } else {
    effects.push_back(Note{&ado_notes::install, {epoch(), tip.time, tip.version, 0}});
  }
}

/// Holds back the output of this step until all that the node has written is durable.
inline void EpochBackend::await_writes(Effects& effects) {
  note_recovered_vote(effects);
  if (replica_.await_background_writes()) note_place(epoch(), effects);
}

/// A crash may have come between a sync and its timer, so that the log holds a vote without a note.
inline void EpochBackend::note_recovered_vote(Effects& effects) {
  if (replica_.take_unreported() && log().tip().time == epoch() && is_member()) {
    note_place(epoch(), effects);
  }
}

inline void EpochBackend::malformed(PrincipalId issuer, StatementType type,
                                    Effects& effects) const {
  effects.push_back(Note{notes_.malformed, {issuer.value, type.value}});
}

inline void EpochBackend::late(PrincipalId issuer, StatementType type, Effects& effects) const {
  effects.push_back(Note{notes_.late, {issuer.value, type.value}});
}

inline ReplicaStatus EpochBackend::replica_status() const {
  ReplicaStatus status{.leads = leadership() != nullptr,
                       .term = epoch(),
                       .committed = commit(),
                       .last = log().last(),
                       .heartbeat = options_.heartbeat,
                       .wanted = roster_.latest().wanted};
  if (!status.leads) {
    status.follows = leader_id();
    return status;
  }
  status.round = leadership()->round;
  // Not Leadership::confirmed, which the first branch raises without an acknowledgement.
  if (!is_below_floor()) status.round_confirmed = acknowledged_round();
  return status;
}

inline void EpochBackend::encode_shared(StateWriter& out) const {
  out.principal(self_);
  replica_.encode(out);
  for (const std::uint64_t number : {life_, verified_, branches_opened_, deferrals_, kept_in_}) {
    out.varint(number);
  }
  for (const bool flag : {leader_heard_, suspecting_, calls_timer_runs_, is_stopping_,
                          recovery_.has_value(), fork_.has_value()}) {
    out.flag(flag);
  }
  out.principals(kept_suspects_);
  delays_.encode(out);
  watch_extension_.encode(out);
  master_.encode(out);
  roster_.encode(out);
  branches_.encode(out);
  encode_pending(out, pushes_);
  if (recovery_) {
    write_message(out, recovery_->loss);
    out.varint(recovery_->fence);
    out.u8(static_cast<std::uint8_t>((recovery_->has_left ? 1 : 0) |
                                     (recovery_->is_dismissed ? 2 : 0)));
  }
  if (fork_) {
    out.varint(fork_->last);
    out.flag(fork_->is_evident);
  }
}

}  // namespace parley::mastered
