// SPDX-License-Identifier: Apache-2.0
//
// Pull, invoke and push. The leader serves them; others name it.
#include <algorithm>

#include "core/base/assert.h"
#include "plugins/backend/vertical_paxos/notes.h"
#include "plugins/backend/vertical_paxos/vertical_paxos.h"

namespace parley::vertical_paxos {
namespace {

/// A branch is the life of its node, then its number in it.
constexpr unsigned branch_counter_bits = 36;
/// Rounds of heartbeats likewise, so that no answer to an earlier life counts.
constexpr unsigned round_bits = 32;

}  // namespace

void VerticalPaxos::reply(RequestId request, const Outcome& outcome, Effects& effects) {
  effects.push_back(answer_to(request, outcome));
}

void VerticalPaxos::on_submit(const Submit& submit, Effects& effects) {
  if (submit.port == port_pull) return on_pull(submit, effects);
  if (submit.port == port_invoke) return branches_.invoke(submit, replica_, effects);
  if (submit.port == port_push) return on_push(submit, effects);
  if (submit.port == port_abandon) return branches_.abandon(submit, effects);
  if (submit.port == port_delay) return on_delay(self_, submit.value, effects);
  branches_.refuse(submit, 0, effects);
}

void VerticalPaxos::on_pull(const Submit& submit, Effects& effects) {
  const std::optional<PullCall> call = decode_pull(submit.value);
  if (!call) {
    effects.push_back(Note{&notes::stale_call, {submit.port.value, 0}});
    return reply(submit.request, {.kind = OutcomeKind::Preempted}, effects);
  }
  Leader* leader = leading();
  if (leader == nullptr && leader_id() == self_) {
    effects.push_back(Note{&notes::not_ready, {epoch()}});
    return reply(submit.request, {.kind = OutcomeKind::NoQuorum}, effects);
  }
  if (leader == nullptr) {
    effects.push_back(Note{&notes::preempted, {leader_id().value}});
    return reply(submit.request, {.kind = OutcomeKind::Preempted, .owner = leader_id()}, effects);
  }
  // New entries would tell the members that this leader works.
  if (is_isolated()) return reply(submit.request, {.kind = OutcomeKind::NoQuorum}, effects);
  Outcome outcome{.branch = open_branch(*leader, effects), .position = log().tip()};
  if (call->with_state) branches_.ahead(replica_).snapshot_to_describe(outcome.value);
  reply(submit.request, outcome, effects);
}

Branch VerticalPaxos::open_branch(Leader& leader, Effects& effects) {
  if (branches_opened_ == 0) {
    ++life_;
    remember();
    leader.round = std::max(leader.round, life_ << round_bits);
    leader.confirmed = leader.round;
  }
  if (branches_opened_ == 0 || !mutated(Mutation::SharesBranch)) ++branches_opened_;
  const Branch branch = (life_ << branch_counter_bits) | branches_opened_;
  branches_.open(branch, replica_, effects);
  return branch;
}

/// The first pull after a start also records the new life.
bool VerticalPaxos::takes_calls() const {
  return std::holds_alternative<Leader>(role_) && branches_opened_ > 0 && !is_isolated();
}

void VerticalPaxos::step_call(DirectCall call, Effects& effects) {
  Leader& leader = *leading();
  replica_.compact(needed_to_catch_up(leader.peers, log().base()), effects);
  ++branches_opened_;  // As the pull would, so that earlier traces replay.
  // A leader that resumes its epoch after a restart does not know how much of its log it has
  // committed, so a read must wait for all of it.
  call.skips_uncommitted = false;
  if (std::optional<Branches::Pushed> pushed = branches_.push(call, replica_, effects)) {
    pushed->only_reads ? push_read(leader, call.request, *pushed, effects)
                       : push_methods(call.request, *pushed, effects);
  }
  replica_.persist(effects);
}

void VerticalPaxos::on_push(const Submit& submit, Effects& effects) {
  std::optional<Branches::Pushed> pushed = branches_.push(submit, replica_, effects);
  if (!pushed) return;
  Leader* leader = leading();
  PARLEY_ASSERT(leader != nullptr && "branches are dropped with the epoch");
  pushed->only_reads ? push_read(*leader, submit.request, *pushed, effects)
                     : push_methods(submit.request, *pushed, effects);
}

void VerticalPaxos::push_methods(RequestId request, Branches::Pushed& pushed, Effects& effects) {
  const std::uint64_t waiting = log().bytes_between(commit(), log().last());
  if (waiting > uncommitted_bytes_max || is_exhausted()) {
    const bool full = waiting > uncommitted_bytes_max;
    effects.push_back(full ? Note{&notes::overloaded, {waiting}}
                           : Note{&notes::exhausted, {epoch()}});
    return reply(request, {.kind = OutcomeKind::Stale}, effects);
  }
  branches_.prepare(pushed.methods, replica_);
  append_own(EntryKind::Method, pushed.methods, effects);
  pushes_.push_back(pending_push(request, pushed, replica_));
  expect_calls(effects);
  serve_all(effects);
  advance_commit(effects);
}

/// A read is answered from a committed state that is no older than the call: this
/// node was the leader when the call came, and everything committed then is applied.
void VerticalPaxos::push_read(Leader& leader, RequestId request, const Branches::Pushed& pushed,
                              Effects& effects) {
  const Index index = std::max({pushed.base, commit(), leader.first});
  const std::uint64_t round = mutated(Mutation::ReadsUnconfirmed) ? 0 : leader.round + 1;
  enqueue_read(leader.reads, {{request}, index, round, pushed.methods.back()});
  expect_calls(effects);
  const bool idle = leader.confirmed == leader.round;
  if (leader.reads.back().round > leader.round && idle) return begin_round(effects);
  answer_reads(leader, effects);
}

void VerticalPaxos::answer_reads(Leader& leader, Effects& effects) {
  answer_confirmed_reads(leader.reads, leader.confirmed, replica_, timer_reads, effects,
                         [&](const Read& read) {
                           return Note{&notes::confirmed_read, {commit(), read.round}};
                         });
}

void VerticalPaxos::expect_calls(Effects& effects) {
  if (calls_timer_runs_) return;
  calls_timer_runs_ = true;
  const Duration timeout = options_.call_timeout + 2 * delays_.allowance();
  effects.push_back(SetTimer{timer_calls, timeout, timeout + timeout / 4});
}

void VerticalPaxos::on_calls_timer(Effects& effects) {
  calls_timer_runs_ = false;
  const Note timed_out{&notes::timed_out, {port_push.value}};
  expire_pushes(pushes_, replica_, timed_out, effects);
  Leader* leader = leading();
  if (leader != nullptr) expire_calls(leader->reads, OutcomeKind::Stale, timed_out, effects);
  if (!pushes_.empty() || (leader != nullptr && !leader->reads.empty())) expect_calls(effects);
}

}  // namespace parley::vertical_paxos
