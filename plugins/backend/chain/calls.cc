// SPDX-License-Identifier: Apache-2.0
//
// Pull, invoke and push. The head serves them; others name it.
#include <algorithm>

#include "plugins/backend/chain/chain.h"

namespace parley::chain {
namespace {

/// A branch is the life of its node, then its number in it.
constexpr unsigned branch_counter_bits = 36;
/// Rounds of heartbeats likewise, so that no answer to an earlier life counts.
constexpr unsigned round_bits = 32;

}  // namespace

void Chain::reply(RequestId request, const Outcome& outcome, Effects& effects) {
  effects.push_back(answer_to(request, outcome));
}

void Chain::on_submit(const Submit& submit, Effects& effects) {
  if (submit.port == port_pull) return on_pull(submit, effects);
  if (submit.port == port_invoke) return branches_.invoke(submit, replica_, effects);
  if (submit.port == port_push) return on_push(submit, effects);
  if (submit.port == port_abandon) return branches_.abandon(submit, effects);
  if (submit.port == port_delay) return on_delay(self_, submit.value, effects);
  branches_.refuse(submit, 0, effects);
}

void Chain::on_pull(const Submit& submit, Effects& effects) {
  const std::optional<PullCall> call = decode_pull(submit.value);
  if (!call) {
    effects.push_back(Note{&options_.notes->stale_call, {submit.port.value, 0}});
    return reply(submit.request, {.kind = OutcomeKind::Preempted}, effects);
  }
  if (!head_) {
    effects.push_back(Note{&options_.notes->preempted, {head_id().value}});
    return reply(submit.request, {.kind = OutcomeKind::Preempted, .owner = head_id()}, effects);
  }
  // New entries would tell the members that this head works.
  if (is_isolated()) return reply(submit.request, {.kind = OutcomeKind::NoQuorum}, effects);
  Outcome outcome{.branch = open_branch(effects), .position = log().tip()};
  if (call->with_state) branches_.ahead(replica_).snapshot_to_describe(outcome.value);
  reply(submit.request, outcome, effects);
}

Branch Chain::open_branch(Effects& effects) {
  if (branches_opened_ == 0) {
    ++facts_.life;
    replica_.remember(encode_facts(facts_));
    head_->round = std::max(head_->round, facts_.life << round_bits);
    head_->confirmed = head_->round;
  }
  if (branches_opened_ == 0 || !mutated(Mutation::SharesBranch)) ++branches_opened_;
  const Branch branch = (facts_.life << branch_counter_bits) | branches_opened_;
  branches_.open(branch, replica_, effects);
  return branch;
}

/// The first pull after a start also records the new life.
bool Chain::takes_calls() const {
  return head_ && branches_opened_ > 0 && !is_isolated();
}

void Chain::step_call(DirectCall call, Effects& effects) {
  replica_.compact(needed_to_catch_up(feeds_, log().base()), effects);
  ++branches_opened_;  // As the pull would, so that earlier traces replay.
  // A head that resumes its epoch after a restart does not know how much of its log it has
  // committed, so a read must wait for all of it.
  call.skips_uncommitted = false;
  if (std::optional<Branches::Pushed> pushed = branches_.push(call, replica_, effects)) {
    pushed->only_reads ? push_read(call.request, *pushed, effects)
                       : push_methods(call.request, *pushed, effects);
  }
  replica_.persist(effects);
}

void Chain::on_push(const Submit& submit, Effects& effects) {
  std::optional<Branches::Pushed> pushed = branches_.push(submit, replica_, effects);
  if (!pushed) return;
  pushed->only_reads ? push_read(submit.request, *pushed, effects)
                     : push_methods(submit.request, *pushed, effects);
}

void Chain::push_methods(RequestId request, Branches::Pushed& pushed, Effects& effects) {
  const std::uint64_t waiting = log().bytes_between(commit(), log().last());
  if (waiting > uncommitted_bytes_max || is_exhausted()) {
    const bool full = waiting > uncommitted_bytes_max;
    effects.push_back(full ? Note{&options_.notes->overloaded, {waiting}}
                           : Note{&options_.notes->exhausted, {epoch()}});
    return reply(request, {.kind = OutcomeKind::Stale}, effects);
  }
  const Index before = stable();
  branches_.prepare(pushed.methods, replica_);
  append_own(EntryKind::Method, pushed.methods, effects);
  head_->pushes.push_back(pending_push(request, pushed, replica_));
  expect_calls(effects);
  serve_all(effects);
  advance(before, effects);
}

/// A read is answered from a committed state that is no older than the call: this
/// node was the head when the call came, and everything committed then is applied.
void Chain::push_read(RequestId request, const Branches::Pushed& pushed, Effects& effects) {
  const Index index = std::max({pushed.base, commit(), head_->first});
  const std::uint64_t round = mutated(Mutation::ReadsUnconfirmed) ? 0 : head_->round + 1;
  enqueue_read(head_->reads, {{request}, index, round, pushed.methods.back()});
  expect_calls(effects);
  const bool idle = head_->confirmed == head_->round;
  if (head_->reads.back().round > head_->round && idle) return begin_round(effects);
  answer_reads(effects);
}

void Chain::answer_reads(Effects& effects) {
  answer_confirmed_reads(head_->reads, head_->confirmed, replica_, timer_reads, effects,
                         [&](const Read& read) {
                           return Note{&options_.notes->confirmed_read, {commit(), read.round}};
                         });
}

void Chain::expect_calls(Effects& effects) {
  if (calls_timer_runs_) return;
  calls_timer_runs_ = true;
  const Duration timeout = options_.call_timeout + 2 * delays_.allowance();
  effects.push_back(SetTimer{timer_calls, timeout, timeout + timeout / 4});
}

void Chain::on_calls_timer(Effects& effects) {
  calls_timer_runs_ = false;
  if (!head_) return;
  const Note timed_out{&options_.notes->timed_out, {port_push.value}};
  expire_pushes(head_->pushes, replica_, timed_out, effects);
  expire_calls(head_->reads, OutcomeKind::Stale, timed_out, effects);
  if (!head_->pushes.empty() || !head_->reads.empty()) expect_calls(effects);
}

}  // namespace parley::chain
