// SPDX-License-Identifier: Apache-2.0
//
// Pull, invoke and push, and direct calls.
#include <algorithm>

#include "core/api/broadcast.h"
#include "core/api/reconfigure.h"
#include "plugins/backend/multi_paxos/multi_paxos.h"

namespace parley::multi_paxos {
namespace {

constexpr std::uint64_t branches_per_ballot_max = (std::uint64_t{1} << branch_counter_bits) - 1;
/// Versions have 32 bits; a leader this far in its ballot takes a new one.
constexpr std::uint32_t version_max = 0xF000'0000;

}  // namespace

void MultiPaxos::reply(RequestId request, const Outcome& outcome, Effects& effects) {
  effects.push_back(answer_to(request, outcome));
}

void MultiPaxos::on_submit(const Submit& submit, Effects& effects) {
  if (submit.port == port_pull) return on_pull(submit, effects);
  if (submit.port == port_delay) return on_delay(self_, submit.value, effects);
  if (submit.port == port_invoke) return branches_.invoke(submit, replica_, effects);
  if (submit.port == port_push) return on_push(submit, effects);
  if (submit.port == port_abandon) return branches_.abandon(submit, effects);
  if (submit.port == port_reconfigure) return on_reconfigure(submit, effects);
  if (submit.port == port_transfer_leadership) return on_transfer_request(submit, effects);
  if (submit.port == port_recovery) return on_recovery_request(submit, effects);
  if (submit.port == port_dismiss_torn_append) return dismiss_torn_append(effects);
  if (submit.port == port_partly_confirmed) return skip_ballots(submit);
  if (submit.port == port_recovery_peers) {
    Reader in{submit.value};
    if (!recovery_) return;
    recovery_->peers |= as_principals.read(in);
    recovery_->hosts = as_principals.read(in);
    return;
  }
  if (submit.port == port_align_sends) {
    aligns_sends_ = Reader{submit.value}.flag();
    return;
  }
  if (submit.port == port_suspect_fork) return on_suspect_fork(submit);
  // These two arrive here only while the log is damaged.
  if (submit.port == port_checkpoint || submit.port == port_compaction) {
    return effects.push_back(CheckpointResult{}.reply_to(submit.request));
  }
  branches_.refuse(submit, 0, effects);
}

void MultiPaxos::on_pull(const Submit& submit, Effects& effects) {
  const std::optional<PullCall> call = decode_pull(submit.value);
  if (!call) {
    effects.push_back(Note{&notes::stale_call, {submit.port.value, 0}});
    return reply(submit.request, {.kind = OutcomeKind::Preempted}, effects);
  }
  const Pull pull{{submit.request}, call->with_state, call->moves_owner};
  if (std::holds_alternative<Leader>(role_)) return open_branch(pull, effects);
  // A campaign of this member could defeat the successor's.
  if (successor_) {
    return reply(submit.request, {.kind = OutcomeKind::Preempted, .owner = successor_}, effects);
  }
  if (leader_ && (!pull.moves_owner || !is_member() || !may_lead())) {
    const PrincipalId owner = owner_of(*leader_);
    effects.push_back(Note{&notes::preempted, {owner.value}});
    return reply(submit.request, {.kind = OutcomeKind::Preempted, .owner = owner}, effects);
  }
  if (!leader_ && has_faster_quorum()) {
    return reply(submit.request, {.kind = OutcomeKind::NoQuorum}, effects);
  }
  if (!is_member()) {
    effects.push_back(Note{&notes::not_a_member, {submit.port.value}});
    return reply(submit.request, {.kind = OutcomeKind::NoQuorum}, effects);
  }
  if (!may_lead()) return reply(submit.request, {.kind = OutcomeKind::NoQuorum}, effects);
  pulls_.push_back(pull);
  expect_calls(effects);
  // A campaign that is under way lost some messages, perhaps.
  if (std::holds_alternative<Candidate>(role_)) return ask_votes(effects);
  campaign(effects);
}

/// Precondition: this member leads.
void MultiPaxos::open_branch(const Pull& pull, Effects& effects) {
  Leader& role = std::get<Leader>(role_);
  if (role.leaving > 0) {
    effects.push_back(Note{&notes::preempted, {self_.value}});
    return reply(pull.request, {.kind = OutcomeKind::Preempted}, effects);
  }
  if (role.branches == branches_per_ballot_max) {
    effects.push_back(Note{&notes::exhausted, {role.ballot}});
    reply(pull.request, {.kind = OutcomeKind::Preempted}, effects);
    return;
  }
  if (role.branches == 0 || !mutated(Mutation::SharesBranch)) ++role.branches;
  const Branch branch = (round_of(role.ballot) << branch_counter_bits) | role.branches;
  branches_.open(branch, replica_, effects);
  Outcome outcome{.branch = branch, .position = log().tip()};
  if (pull.with_state) branches_.ahead(replica_).snapshot_to_describe(outcome.value);
  reply(pull.request, outcome, effects);
}

void MultiPaxos::on_push(const Submit& submit, Effects& effects) {
  std::optional<Branches::Pushed> pushed = branches_.push(submit, replica_, effects);
  if (!pushed) return;
  pushed->only_reads ? push_read(submit.request, *pushed, effects)
                     : push_methods(submit.request, *pushed, effects);
}

bool MultiPaxos::takes_calls() const {
  const Leader* role = std::get_if<Leader>(&role_);
  return role != nullptr && role->leaving == 0 && role->branches < branches_per_ballot_max;
}

void MultiPaxos::step_call(DirectCall call, Effects& effects) {
  begin_step(effects);
  if (!takes_calls()) {
    take_follower_read(std::move(call), effects);
  } else if (std::optional<Branches::Pushed> pushed = branches_.push(call, replica_, effects)) {
    ++std::get<Leader>(role_).branches;  // As the pull would, so that earlier traces replay.
    pushed->only_reads ? push_read(call.request, *pushed, effects)
                       : push_methods(call.request, *pushed, effects);
  }
  end_step(effects);
}

void MultiPaxos::push_methods(RequestId request, Branches::Pushed& pushed, Effects& effects) {
  const std::uint64_t waiting = log().bytes_between(commit(), log().last());
  if (waiting > uncommitted_bytes_max) {
    effects.push_back(Note{&notes::overloaded_push, {waiting}});
    return reply(request, {.kind = OutcomeKind::Stale}, effects);
  }
  if (log().tip().version > version_max) {
    effects.push_back(Note{&notes::exhausted, {promised_}});
    reply(request, {.kind = OutcomeKind::Stale}, effects);
    step_down(effects);
    return campaign(effects);
  }
  branches_.prepare(pushed.methods, replica_);
  append_own(EntryKind::Method, pushed.methods, effects);
  std::get<Leader>(role_).pushes.push_back(pending_push(request, pushed, replica_));
  expect_calls(effects);
  // Those that come together are one record, and one message to each follower.
  effects.push_back(SetTimer{timer_pushes, Duration{0}, Duration{0}});
}

/// A read is answered from a committed state that is no older than the call: this
/// member led when the call came, and everything committed then is applied.
void MultiPaxos::push_read(RequestId request, const Branches::Pushed& pushed, Effects& effects) {
  Leader& role = std::get<Leader>(role_);
  const Index index = std::max({pushed.base, commit(), role.first});
  enqueue_read(role.reads, {{request}, index, role.round + 1, pushed.methods.back()});
  expect_calls(effects);
  answer_reads(effects);
  confirm_for_reads(effects);
}

/// Without a lease, begins the round that reads wait for, unless one is in progress.
void MultiPaxos::confirm_for_reads(Effects& effects) {
  const Leader& role = std::get<Leader>(role_);
  const bool idle = !role.offered && role.round_confirmed == role.round;
  if (reads_need_round() && !role.lease && idle) begin_round(effects);
}

/// Whether a read, here or at a follower, waits for a round that has not begun.
bool MultiPaxos::reads_need_round() const {
  const Leader& role = std::get<Leader>(role_);
  return (!role.reads.empty() && role.reads.back().round > role.round) ||
         (!role.index_requests.empty() && role.index_requests.back().round > role.round);
}

void MultiPaxos::answer_reads(Effects& effects) {
  answer_index_requests(effects);
  Leader& role = std::get<Leader>(role_);
  // A lease that holds at the answer is as good as a round begun after the call.
  const bool on_lease = role.lease || mutated(Mutation::ReadsUnconfirmed);
  const std::uint64_t confirmed = on_lease ? UINT64_MAX : role.round_confirmed;
  answer_confirmed_reads(role.reads, confirmed, replica_, timer_reads, effects,
                         [&](const Read& read) {
                           return on_lease ? Note{&notes::lease_read, {commit()}}
                                           : Note{&notes::confirmed_read, {commit(), read.round}};
                         });
}

void MultiPaxos::answer_pulls(const Outcome& outcome, Effects& effects) {
  for (const Pull& pull : pulls_) reply(pull.request, outcome, effects);
  pulls_.clear();
}

void MultiPaxos::refuse_pulls(std::optional<PrincipalId> owner, Effects& effects) {
  if (pulls_.empty()) return;
  effects.push_back(Note{&notes::preempted, {owner ? owner->value : self_.value}});
  answer_pulls({.kind = OutcomeKind::Preempted, .owner = owner}, effects);
}

void MultiPaxos::expect_calls(Effects& effects) {
  if (calls_timer_runs_) return;
  calls_timer_runs_ = true;
  const Duration timeout = options_.call_timeout + 2 * delays_.allowance();
  effects.push_back(SetTimer{timer_calls, timeout, timeout + timeout / 4});
}

void MultiPaxos::on_calls_timer(Effects& effects) {
  calls_timer_runs_ = false;
  expire_calls(pulls_, OutcomeKind::NoQuorum, Note{&notes::timed_out, {port_pull.value}}, effects);
  const Note timed_out{&notes::timed_out, {port_push.value}};
  expire_calls(follower_reads_.reads, OutcomeKind::Stale, timed_out, effects);
  std::size_t left = pulls_.size() + follower_reads_.reads.size();
  if (Leader* role = std::get_if<Leader>(&role_)) {
    expire_pushes(role->pushes, replica_, timed_out, effects);
    expire_calls(role->reads, OutcomeKind::Stale, timed_out, effects);
    expire_changes(effects);
    left += role->pushes.size() + role->reads.size() + role->changes.size();
  }
  if (left > 0) expect_calls(effects);
}

}  // namespace parley::multi_paxos
