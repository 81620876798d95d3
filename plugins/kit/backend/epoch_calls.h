// SPDX-License-Identifier: Apache-2.0
//
// Pull, invoke and push on an EpochBackend. The leader serves them, and other nodes name the
// leader.
#pragma once

#include <algorithm>
#include <utility>

#include "plugins/kit/backend/epoch_backend.h"

namespace parley::mastered {

inline void EpochBackend::on_submit(const Submit& submit, Effects& effects) {
  const PortId port = submit.port;
  if (port == port_pull) return on_pull(submit, effects);
  if (port == port_invoke) return branches_.invoke(submit, replica_, effects);
  if (port == port_push) {
    return push(submit.request, branches_.push(submit, replica_, effects), effects);
  }
  if (port == port_abandon) return branches_.abandon(submit, effects);
  if (port == port_delay) return on_delay(self_, submit.value, effects);
  if (port == port_transfer_leadership) return on_transfer_request(submit, effects);
  if (port == port_recovery) return on_recovery_request(submit, effects);
  if (port == port_dismiss_torn_append) return dismiss_torn_append(effects);
  if (port == port_partly_confirmed) return on_partly_confirmed();
  if (port == port_recovery_peers) return;  // The master knows the members.
  if (port != port_suspect_fork) return branches_.refuse(submit, 0, effects);
  if (!fork_) fork_ = SuspectedFork{submit.request, log().last()};
}

inline void EpochBackend::on_pull(const Submit& submit, Effects& effects) {
  const auto reply = [&](const Outcome& outcome) {
    effects.push_back(answer_to(submit.request, outcome));
  };
  const std::optional<PullCall> call = decode_pull(submit.value);
  if (!call) {
    effects.push_back(Note{notes_.stale_call, {submit.port.value, 0}});
    return reply({.kind = OutcomeKind::Preempted});
  }
  if (leader_id() != self_) {
    effects.push_back(Note{notes_.preempted, {leader_id().value}});
    return reply({.kind = OutcomeKind::Preempted, .owner = leader_id()});
  }
  if (leadership() == nullptr) {
    effects.push_back(Note{notes_.not_ready, {epoch()}});
    return reply({.kind = OutcomeKind::NoQuorum});
  }
  // New entries would tell the members that this leader works.
  if (is_isolated()) return reply({.kind = OutcomeKind::NoQuorum});
  Outcome outcome{.branch = open_branch(effects), .position = log().tip()};
  if (call->with_state) branches_.ahead(replica_).snapshot_to_describe(outcome.value);
  reply(outcome);
}

/// Branches and heartbeat rounds begin with life_, so that nothing from an earlier start counts.
inline Branch EpochBackend::open_branch(Effects& effects) {
  constexpr unsigned branch_counter_bits = 36;
  constexpr unsigned round_bits = 32;
  if (branches_opened_ == 0) {
    ++life_;
    remember();
    Leadership& leader = *leadership();
    leader.confirmed = leader.round = std::max(leader.round, life_ << round_bits);
  }
  if (branches_opened_ == 0 || !bugs_.shares_branch) ++branches_opened_;
  const Branch branch = (life_ << branch_counter_bits) | branches_opened_;
  branches_.open(branch, replica_, effects);
  return branch;
}

/// The first call after a start needs a pull, which records the new life_.
inline bool EpochBackend::takes_calls() const {
  return leadership() != nullptr && branches_opened_ > 0 && !is_isolated();
}

inline void EpochBackend::step_call(DirectCall call, Effects& effects) {
  replica_.compact(needed_entries(), effects);
  ++branches_opened_;  // As the pull would, so that earlier traces replay.
  // A leader that resumes its epoch after a restart does not know how much of its log it has
  // committed, so a read must wait for all of it.
  call.skips_uncommitted = false;
  push(call.request, branches_.push(call, replica_, effects), effects);
  replica_.persist(effects);
}

inline void EpochBackend::push(RequestId request, std::optional<Branches::Pushed> pushed,
                               Effects& effects) {
  if (!pushed) return;
  PARLEY_ASSERT(leadership() != nullptr && "branches are dropped with the leadership");
  if (pushed->only_reads) return push_read(request, *pushed, effects);
  if (const std::optional<Note> refusal = refusal_of_writes()) {
    effects.push_back(*refusal);
    return effects.push_back(answer_to(request, {.kind = OutcomeKind::Stale}));
  }
  branches_.prepare(pushed->methods, replica_);
  append_own(EntryKind::Method, pushed->methods, effects);
  pushes_.push_back(pending_push(request, *pushed, replica_));
  expect_calls(effects);
  replicate(effects);
}

inline std::optional<Note> EpochBackend::refusal_of_writes() const {
  const std::uint64_t waiting = log().bytes_between(commit(), log().last());
  if (waiting > uncommitted_bytes_max) return Note{notes_.overloaded, {waiting}};
  if (is_exhausted()) return Note{notes_.exhausted, {epoch()}};
  // Release 0.2.0, or another client of the master, may have proposed such an epoch.
  if (is_below_floor()) return Note{notes_.below_floor, {epoch(), floor()}};
  return std::nullopt;
}

/// A read is answered from a committed state that is no older than the call: this node was the
/// leader when the call came, and everything committed then is applied.
inline void EpochBackend::push_read(RequestId request, const Branches::Pushed& pushed,
                                    Effects& effects) {
  Leadership& leader = *leadership();
  const EntryIndex index = std::max({pushed.base, commit(), leader.first});
  const std::uint64_t round = bugs_.reads_unconfirmed ? 0 : leader.round + 1;
  enqueue_read(leader.reads, {{request}, index, round, pushed.methods.back()});
  expect_calls(effects);
  if (round > leader.round && leader.confirmed == leader.round) return begin_round(effects);
  answer_reads(effects);
}

/// Applies the log up to `index`, and answers the pushes of those entries.
inline void EpochBackend::commit_to(EntryIndex index, Effects& effects) {
  replica_.commit_to(index, effects, [&](EntryIndex applied, Bytes result) {
    if (pushes_.empty() || pushes_.front().index != applied) return;
    effects.push_back(answer_to(pushes_.front().request, {.position = log().position_at(applied),
                                                          .value = std::move(result)}));
    pushes_.pop_front();
  });
}

/// An acknowledged round shows that no later epoch had a leader when the round began, because that
/// leader needs the promise of one of those members.
inline void EpochBackend::confirm_rounds(Effects& effects) {
  Leadership& leader = *leadership();
  const std::uint64_t round = acknowledged_round();
  if (round <= leader.confirmed) return;
  leader.confirmed = round;
  answer_reads(effects);
  // Reads that came during this round need one that begins after them.
  const bool wanted = !leader.reads.empty() && leader.reads.back().round > leader.round;
  if (wanted && round == leader.round) begin_round(effects);
}

inline void EpochBackend::answer_reads(Effects& effects) {
  Leadership* leader = leadership();
  if (leader == nullptr) return;
  answer_confirmed_reads(leader->reads, leader->confirmed, replica_, timer_reads, effects,
                         [&](const PendingRead& read) {
                           return Note{notes_.confirmed_read, {commit(), read.round}};
                         });
}

inline void EpochBackend::give_up_reads(Effects& effects) {
  if (leadership() == nullptr) return;
  for (const PendingRead& read : std::exchange(leadership()->reads, {})) {
    effects.push_back(answer_to(read.request, {.kind = OutcomeKind::Stale}));
  }
}

inline void EpochBackend::give_up_pushes(Effects& effects) {
  for (const PendingPush& pending : std::exchange(pushes_, {})) {
    effects.push_back(Note{notes_.push_unknown, {pending.index}});
    effects.push_back(answer_to(pending.request, {.kind = OutcomeKind::Unknown}));
  }
}

inline void EpochBackend::expect_calls(Effects& effects) {
  if (std::exchange(calls_timer_runs_, true)) return;
  const Duration timeout = call_timeout();
  effects.push_back(SetTimer{timer_calls, timeout, timeout + timeout / 4});
}

inline void EpochBackend::on_calls_timer(Effects& effects) {
  calls_timer_runs_ = false;
  const Note timed_out{notes_.timed_out, {port_push.value}};
  expire_pushes(pushes_, replica_, timed_out, effects);
  Leadership* leader = leadership();
  if (leader != nullptr) expire_calls(leader->reads, OutcomeKind::Stale, timed_out, effects);
  if (!pushes_.empty() || (leader != nullptr && !leader->reads.empty())) expect_calls(effects);
}

}  // namespace parley::mastered
