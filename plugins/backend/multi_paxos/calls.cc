// SPDX-License-Identifier: Apache-2.0
//
// Pull, invoke, push and reconfigure.
#include <algorithm>

#include "core/api/reconfigure.h"
#include "plugins/backend/multi_paxos/multi_paxos.h"

namespace parley::multi_paxos {
namespace {

constexpr std::uint64_t branches_per_ballot_max = (std::uint64_t{1} << branch_counter_bits) - 1;
/// Versions have 32 bits; a leader this far in its ballot takes a new one.
constexpr std::uint32_t version_max = 0xF000'0000;

/// The rules of a reconfiguration (Adore 2022: R1+, R2, R3), 0 for its epoch, and one that
/// no safety rests on.
constexpr int rule_none = -1;
constexpr int rule_quorum = 4;

}  // namespace

void MultiPaxos::reply(RequestId request, const Outcome& outcome, Effects& effects) {
  effects.push_back(answer_to(request, outcome));
}

void MultiPaxos::on_submit(const Submit& submit, Effects& effects) {
  if (submit.port == port_pull) return on_pull(submit, effects);
  if (submit.port == port_delay) return on_delay(self_, submit.value, effects);
  if (submit.port == port_invoke) return branches_.invoke(submit, replica_, effects);
  if (submit.port == port_push) return on_push(submit, effects);
  if (submit.port == port_reconfigure) return on_reconfigure(submit, effects);
  if (submit.port == port_recovery) return on_recovery_request(submit, effects);
  if (submit.port == port_partly_confirmed) return skip_ballots(submit);
  if (submit.port == port_suspect_fork) return on_suspect_fork(submit);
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
  if (pull.with_state) branches_.ahead(replica_).snapshot(outcome.value);
  reply(pull.request, outcome, effects);
}

void MultiPaxos::on_push(const Submit& submit, Effects& effects) {
  const std::optional<Branches::Pushed> pushed = branches_.push(submit, replica_, effects);
  if (!pushed) return;
  pushed->only_reads ? push_read(submit.request, *pushed, effects)
                     : push_methods(submit.request, *pushed, effects);
}

void MultiPaxos::push_methods(RequestId request, const Branches::Pushed& pushed, Effects& effects) {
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
  const Index last = append_own(EntryKind::Method, pushed.methods, effects);
  std::get<Leader>(role_).pushes.push_back({{request}, last});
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
  const bool idle = !role.offered && role.round_confirmed == role.round;
  if (!role.reads.empty() && !role.lease && idle) begin_round(effects);
}

void MultiPaxos::answer_reads(Effects& effects) {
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

/// The first rule that the next members would break.
int MultiPaxos::broken_rule(const Membership& next) const {
  const Leader& role = std::get<Leader>(role_);
  const Membership& now = membership();
  if (next.epoch <= now.epoch) return 0;
  // R1+: one member more or less, so that majorities of both intersect.
  const std::size_t changed =
      (next.members - now.members).size() + (now.members - next.members).size();
  if (changed > 1 && !mutated(Mutation::SkipsRule1)) return 1;
  // R2: the latest change is committed. It may be the very end of the log.
  const bool looks =
      !mutated(Mutation::StrictRule2) || replica_.members().back().index < log().last();
  if (replica_.members().back().index > commit() && looks && !mutated(Mutation::SkipsRule2))
    return 2;
  // R3: something of this ballot is committed, so that no earlier leader's change can be.
  if (commit() < role.first && !mutated(Mutation::SkipsRule3)) return 3;
  // They count at once, also for the way back.
  if (!would_commit(next.members)) return rule_quorum;
  return rule_none;
}

/// Whether enough of those members answer the leader's heartbeats. Those of whom nothing is
/// known are taken to be there: new ones, and all until something of this ballot is committed.
bool MultiPaxos::would_commit(const PrincipalSet& next) const {
  const Leader& role = std::get<Leader>(role_);
  if (commit() < role.first) return true;
  PrincipalSet there = next;
  for (const auto& [id, peer] : role.peers) {
    const bool answered_lately = peer.round > 0 && peer.round + 1 >= role.round;
    if (!peer.heard && !answered_lately) there.erase(id);
  }
  return there.size() >= commit_quorum(next.size());
}

void MultiPaxos::on_reconfigure(const Submit& submit, Effects& effects) {
  const std::optional<Membership> next = decode_reconfiguration(submit.value);
  if (!next) return branches_.refuse(submit, 0, effects);
  Leader* role = std::get_if<Leader>(&role_);
  if (role == nullptr) {
    Outcome outcome{.kind = OutcomeKind::Preempted};
    if (leader_) outcome.owner = owner_of(*leader_);
    effects.push_back(Note{&notes::preempted, {outcome.owner.value_or(self_).value}});
    return reply(submit.request, outcome, effects);
  }
  if (const int rule = broken_rule(*next); rule != rule_none) {
    effects.push_back(Note{&notes::reconfiguration_refused,
                           {static_cast<std::uint64_t>(rule), next->epoch.value}});
    const OutcomeKind kind = rule == rule_quorum ? OutcomeKind::NoQuorum : OutcomeKind::Stale;
    return reply(submit.request, {.kind = kind}, effects);
  }
  // Should it crash before the others have the entry, a leader that left itself out would not
  // lead again, and its longer log would keep the others from it: one of them has to do it.
  if (!next->members.contains(self_)) {
    role->leaving = options_.silent_heartbeats_max;
    const Outcome outcome{.kind = OutcomeKind::Preempted, .owner = next->members.members().front()};
    effects.push_back(Note{&notes::preempted, {outcome.owner->value}});
    return reply(submit.request, outcome, effects);
  }
  const Index last =
      append_own(EntryKind::Members, {SharedBytes{encode_reconfiguration(*next)}}, effects);
  announce_members(effects);
  // Whoever is left out stays a peer until it knows.
  peers().for_each([&](PrincipalId to) { role->peers.try_emplace(to, Peer{.next = last}); });
  role->pushes.push_back({{submit.request}, last});
  expect_calls(effects);
  advance_commit(effects);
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
  std::size_t left = pulls_.size();
  if (Leader* role = std::get_if<Leader>(&role_)) {
    const Note timed_out{&notes::timed_out, {port_push.value}};
    expire_calls(role->pushes, OutcomeKind::Unknown, timed_out, effects);
    expire_calls(role->reads, OutcomeKind::Stale, timed_out, effects);
    left += role->pushes.size() + role->reads.size();
  }
  if (left > 0) expect_calls(effects);
}

}  // namespace parley::multi_paxos
