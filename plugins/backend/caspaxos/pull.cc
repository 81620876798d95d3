// SPDX-License-Identifier: Apache-2.0
//
// The proposer from the call to the election, and how it ends early.
#include <algorithm>

#include "core/base/assert.h"
#include "plugins/backend/caspaxos/member.h"
#include "plugins/backend/caspaxos/notes.h"

namespace parley::caspaxos {
namespace {

constexpr std::size_t transfer_unit_size = 16 << 10;
constexpr Duration transfer_unit_time = 40ms;
constexpr Duration transfer_time_max = 10s;

SharedBytes encode_voters(const PrincipalSet& voters) {
  Bytes bytes;
  Writer{bytes}.principals(voters);
  return SharedBytes{bytes};
}

Ballot ballot_of(const std::optional<Vote>& vote) {
  return vote ? vote->ballot : 0;
}

}  // namespace

void Member::enqueue(const Partition& partition, Caller caller, Effects& effects) {
  Entry& at = entry(partition);
  Proposer* proposer = proposer_at(partition);
  if (proposer == nullptr) {
    Proposer& fresh = add_proposer(partition);
    if (!begin(at, fresh, caller, effects)) end_role(at, fresh, effects);
    return;
  }
  if (proposer->waiting.size() >= waiting_max) {
    effects.push_back(Note{&notes::busy, {tree_of(partition)}});
    return reply(caller.request, {.kind = OutcomeKind::Preempted}, effects);
  }
  effects.push_back(Note{&notes::waiting, {proposer->waiting.size() + 1, tree_of(partition)}});
  proposer->waiting.push_back(caller);
  const auto* opened = std::get_if<Open>(&proposer->role);
  const auto* invoked = std::get_if<Invoked>(&proposer->role);
  if (opened == nullptr && invoked == nullptr) return;
  // Who asked for the state thinks about it, perhaps for ever, and yields to others;
  // who did not goes on at once, and is waited for.
  if (opened ? opened->with_state : invoked->with_state) return end_role(at, *proposer, effects);
  if (!proposer->timed) start_timer(*proposer, effects);
}

bool Member::needs_preparing(const Partition& partition) {
  return !is_proposing(partition) && entry(partition).second.holders.empty();
}

/// Effect: the caller's pull is under way or answered. Returns whether the role is
/// taken. Precondition: it is free.
bool Member::begin(Entry& at, Proposer& proposer, Caller caller, Effects& effects) {
  auto& [partition, reg] = at;
  if (!reg.holders.empty() && reg.promised > floors_.all) {
    const Branch branch = new_branch(effects);
    if (!reg.announced) {
      const Position base = position_of(reg.accepted);
      effects.push_back(Note{&notes::elected,
                             {reg.promised, base.time, base.version, tree_of(partition)},
                             encode_voters(reg.holders)});
      reg.announced = true;
    }
    effects.push_back(Note{&notes::held, {reg.promised, tree_of(partition)}});
    open(at, proposer, Open{reg.promised, branch, caller.with_state, reg.accepted, true}, caller,
         effects);
    return true;
  }
  const Ballot floor = std::max({reg.promised, reg.seen, floors_.all, floors_.absent, recent_});
  const Ballot ballot = next_ballot(floor, *rank_, members());
  if (era_of(ballot) != view_.era) {
    effects.push_back(Note{&notes::ballots_exhausted, {ballot, tree_of(partition)}});
    reply(caller.request, {.kind = OutcomeKind::Preempted}, effects);
    return false;
  }
  // Its own promise is durable before anybody hears of the ballot, so that no
  // later life of this member uses the ballot again.
  promise(at, ballot, self_, effects);
  if (!mutated(Mutation::ForgetsOwnBallot)) persist(PromiseRecord{partition, ballot}, effects);
  const Branch branch = new_branch(effects);
  const Heard own{ballot_of(reg.accepted), true, reg.origin == Origin::Copy};
  proposer.role = Preparing{ballot, branch, caller, {{self_, own}}, reg.accepted};
  effects.push_back(Publish{.id = publication_of(branch),
                            .verifiers = peers(),
                            .auditors = {},
                            .type = Prepare::type,
                            .record = parley::encode(Prepare{partition, ballot}),
                            .until_progress = true});
  start_timer(proposer, effects);
  elect_if_quorum(at, proposer, effects);
  return true;
}

void Member::on_promise(PrincipalId issuer, Promise promise, Effects& effects) {
  count_promise(issuer, std::move(promise), false, effects);
}

void Member::on_promise_of_copy(PrincipalId issuer, Promise promise, Effects& effects) {
  count_promise(issuer, std::move(promise), true, effects);
}

void Member::count_promise(PrincipalId issuer, Promise promise, bool is_copy, Effects& effects) {
  Proposer* proposer = proposer_at(promise.partition);
  const Ballot accepted = ballot_of(promise.accepted);
  if (proposer != nullptr) {
    Entry& at = entry(promise.partition);
    if (auto* role = std::get_if<Preparing>(&proposer->role);
        role != nullptr && role->ballot == promise.ballot) {
      role->voters.insert_or_assign(issuer, Heard{accepted, promise.decided, is_copy});
      const bool later = accepted > ballot_of(role->base);
      const bool earlier = accepted > 0 && (!role->base || !later);
      if (mutated(Mutation::AdoptsMinimum) ? earlier : later) {
        role->base = std::move(promise.accepted);
      }
      return elect_if_quorum(at, *proposer, effects);
    }
    // Too late to count, not too late to be told.
    const auto* role = std::get_if<Open>(&proposer->role);
    const bool unaware = accepted > 0 && accepted == at.second.committed && !promise.decided;
    if (role != nullptr && role->ballot == promise.ballot && unaware) {
      effects.push_back(
          Send{issuer, Committed::type, parley::encode(Committed{at.first, accepted})});
    }
  }
  effects.push_back(Note{&notes::late, {issuer.value, Promise::type.value}});
}

void Member::elect_if_quorum(Entry& at, Proposer& proposer, Effects& effects) {
  auto& [partition, reg] = at;
  auto& preparing = std::get<Preparing>(proposer.role);
  if (preparing.voters.size() < quorum(members())) return;
  // Two statements, because the role ends below.
  const Preparing role = std::move(preparing);
  const Position base = position_of(role.base);
  PrincipalSet voters;
  std::size_t agreeing = 0;
  for (const auto& [voter, heard] : role.voters) {
    voters.insert(voter);
    // A majority of these members need not be one of an earlier era.
    if (heard.accepted == base.time && !heard.is_copy && era_of(base.time) == view_.era) ++agreeing;
  }
  effects.push_back(Note{&notes::elected,
                         {role.ballot, base.time, base.version, tree_of(partition)},
                         encode_voters(voters)});
  effects.push_back(Progress{publication_of(role.branch)});

  // What a quorum accepted in one ballot is committed, whoever was told of it.
  const bool known = base.time == 0 || base.time == reg.committed;
  const bool committed =
      known || agreeing >= quorum(members()) || mutated(Mutation::TrustsMinority);
  if (committed && role.base) {
    learn(at, *role.base, effects);
    for (const auto& [voter, heard] : role.voters) {
      if (heard.accepted != base.time || heard.decided) continue;
      effects.push_back(
          Send{voter, Committed::type, parley::encode(Committed{partition, base.time})});
    }
  }
  // The ballot is good for more than one pull, until it is used or lost.
  if (options_.one_round_trip && committed && role.base == reg.accepted) {
    reg.holders = voters;
    reg.announced = true;
  }
  const std::optional<Vote> kept = mutated(Mutation::DropsBase) ? std::nullopt : role.base;
  open(at, proposer, Open{role.ballot, role.branch, role.caller.with_state, kept, committed},
       role.caller, effects);
}

/// Effect: the caller has its branch.
void Member::open(const Entry& at, Proposer& proposer, Open role, Caller caller, Effects& effects) {
  Outcome outcome{.branch = role.branch, .position = position_of(role.base)};
  if (caller.with_state) {
    if (role.base) {
      const std::optional<Value> value = decode<Value>(role.base->value);
      PARLEY_ASSERT(value.has_value() && "every value was decoded when it came");
      outcome.value = to_bytes(value->state.view());
    } else {
      initial_.snapshot(outcome.value);
    }
  }
  branches_.emplace(role.branch, at.first);
  proposer.role = std::move(role);
  proposer.opened_ms = upkeep_.steady_ms;
  // Whoever waits does so for a caller that may never come back.
  proposer.waiting.empty() ? stop_timer(proposer, effects) : start_timer(proposer, effects);
  reply(caller.request, outcome, effects);
}

/// Effect: the role is free for the next caller that waits; without one the
/// proposer is gone.
void Member::end_role(Entry& at, Proposer& proposer, Effects& effects) {
  std::visit(
      [&](const auto& role) {
        if constexpr (requires { role.branch; }) branches_.erase(role.branch);
      },
      proposer.role);
  proposer.role = std::monostate{};
  while (!proposer.waiting.empty()) {
    const Caller next = proposer.waiting.front();
    proposer.waiting.pop_front();
    if (begin(at, proposer, next, effects)) return;
  }
  stop_timer(proposer, effects);
  timers_.erase(proposer.timer);
  proposers_.erase(proposers_.find(at.first));
}

/// Effect: `later` ends what was pulled below it, unless it is already pushed:
/// votes that are cast may still make a quorum. Whoever waits would only outbid
/// the other member, and is told to come again.
void Member::yield_to(Entry& at, Ballot later, Effects& effects) {
  Proposer* proposer = proposer_at(at.first);
  if (proposer == nullptr || std::holds_alternative<Accepting>(proposer->role)) return;
  Ballot own = 0;
  if (const auto* preparing = std::get_if<Preparing>(&proposer->role)) {
    own = preparing->ballot;
    effects.push_back(Progress{publication_of(preparing->branch)});
    reply(preparing->caller.request, {.kind = OutcomeKind::Preempted}, effects);
  } else if (const auto* opened = std::get_if<Open>(&proposer->role)) {
    own = opened->ballot;
  } else if (const auto* invoked = std::get_if<Invoked>(&proposer->role)) {
    own = invoked->ballot;
  }
  effects.push_back(Note{&notes::preempted, {own, later, tree_of(at.first)}});
  refuse_waiting(*proposer, OutcomeKind::Preempted, effects);
  end_role(at, *proposer, effects);
}

/// Ends every round of this member, and refuses the pulls that wait.
void Member::abort_proposers(Effects& effects) {
  while (!proposers_.empty()) {
    Entry& at = entry(proposers_.begin()->first);
    Proposer& proposer = proposers_.begin()->second;
    if (const auto* role = std::get_if<Accepting>(&proposer.role)) {
      effects.push_back(Progress{publication_of(role->branch)});
      const OutcomeKind kind = role->proposal ? OutcomeKind::Unknown : OutcomeKind::Stale;
      if (role->request) reply(*role->request, {.kind = kind}, effects);
      refuse_waiting(proposer, OutcomeKind::Preempted, effects);
      end_role(at, proposer, effects);
    } else {
      yield_to(at, highest_, effects);
    }
  }
}

void Member::refuse_waiting(Proposer& proposer, OutcomeKind kind, Effects& effects) {
  for (const Caller& caller : proposer.waiting) reply(caller.request, {.kind = kind}, effects);
  proposer.waiting.clear();
}

void Member::on_timer(TimerId timer, Effects& effects) {
  const auto found = timers_.find(timer);
  if (found == timers_.end()) return;
  Entry& at = entry(found->second);
  Proposer& proposer = *proposer_at(at.first);
  proposer.timed = false;
  const auto without_quorum = [&](Ballot ballot, Branch branch) {
    effects.push_back(Note{&notes::timed_out, {ballot, tree_of(at.first)}});
    effects.push_back(Progress{publication_of(branch)});
    refuse_waiting(proposer, OutcomeKind::NoQuorum, effects);
  };
  if (const auto* preparing = std::get_if<Preparing>(&proposer.role)) {
    reply(preparing->caller.request, {.kind = OutcomeKind::NoQuorum}, effects);
    without_quorum(preparing->ballot, preparing->branch);
  } else if (const auto* accepting = std::get_if<Accepting>(&proposer.role)) {
    // Nothing was proposed by a push that changes nothing.
    const OutcomeKind kind = accepting->proposal ? OutcomeKind::Unknown : OutcomeKind::Stale;
    if (accepting->request) reply(*accepting->request, {.kind = kind}, effects);
    without_quorum(accepting->ballot, accepting->branch);
  } else {
    const auto* opened = std::get_if<Open>(&proposer.role);
    const Branch branch = opened ? opened->branch : std::get<Invoked>(proposer.role).branch;
    effects.push_back(Note{&notes::abandoned, {branch, tree_of(at.first)}});
  }
  end_role(at, proposer, effects);
}

/// A round with a large value shares the links with the other rounds. If it timed out while it was
/// only slow, its retry would send the value again and delay them further.
Duration Member::transfer_time(const Proposer& proposer) const {
  const auto time_of = [](const Role& role) {
    std::size_t size = 0;
    if (const auto* preparing = std::get_if<Preparing>(&role); preparing && preparing->base)
      size = preparing->base->value.size();
    if (const auto* accepting = std::get_if<Accepting>(&role); accepting && accepting->proposal)
      size = accepting->proposal->size();
    return transfer_unit_time * static_cast<Duration::rep>(size / transfer_unit_size);
  };
  if (time_of(proposer.role) == Duration{}) return {};
  Duration total{};
  for (const auto& [partition, each] : proposers_) total += time_of(each.role);
  return std::min(total, transfer_time_max);
}

void Member::start_timer(Proposer& proposer, Effects& effects) {
  proposer.timed = true;
  const Duration timeout = options_.call_timeout + transfer_time(proposer);
  // Spread over half the time again, so that two proposers do not time out together for ever.
  effects.push_back(SetTimer{proposer.timer, timeout, timeout + timeout / 2});
}

void Member::stop_timer(Proposer& proposer, Effects& effects) {
  if (!proposer.timed) return;
  proposer.timed = false;
  effects.push_back(CancelTimer{proposer.timer});
}

/// Effect: a proposer with no role and the lowest timer that no other has.
Member::Proposer& Member::add_proposer(const Partition& partition) {
  const bool has_gap = !timers_.empty() && timers_.rbegin()->first.value != timers_.size();
  std::uint32_t timer = has_gap ? 1 : static_cast<std::uint32_t>(timers_.size()) + 1;
  for (const auto& [taken, of] : timers_) {
    if (taken.value != timer) break;
    ++timer;
  }
  timers_.emplace(TimerId{timer}, partition);
  return proposers_.emplace(partition, Proposer{.timer = TimerId{timer}}).first->second;
}

/// Effect: the branch will never be given out again, in no life.
Branch Member::new_branch(Effects& effects) {
  if (next_branch_ >= branch_limit_) {
    branch_limit_ = next_branch_ + branches_per_record;
    persist(BranchRecord{branch_limit_}, effects);
  }
  return next_branch_++;
}

/// A peer that removed the promise for a slow caller's branch would refuse its push.
void Member::keep_branches_open(Effects& effects) {
  constexpr std::uint64_t open_branch_max_ms = 600'000;
  for (auto next = proposers_.begin(); next != proposers_.end();) {
    auto& [partition, proposer] = *next++;
    if (!std::holds_alternative<Open>(proposer.role) &&
        !std::holds_alternative<Invoked>(proposer.role))
      continue;
    Entry& at = entry(partition);
    if (upkeep_.steady_ms - proposer.opened_ms > open_branch_max_ms) {
      end_role(at, proposer, effects);
    } else if (!at.second.accepted) {
      send_to_each(peers(), Confirm{partition, at.second.promised, 0}, effects);
    }
  }
}

std::optional<Vote> Member::base_of(const Partition& partition) const {
  return std::get<Open>(proposers_.at(partition).role).base;
}

void Member::close_branch(const Partition& partition, Effects& effects) {
  end_role(entry(partition), proposers_.at(partition), effects);
}

}  // namespace parley::caspaxos
