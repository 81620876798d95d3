// SPDX-License-Identifier: Apache-2.0
//
// Promises, votes, and what is learned to be committed.
#include <algorithm>

#include "core/base/assert.h"
#include "core/base/digest.h"
#include "plugins/backend/caspaxos/member.h"
#include "plugins/backend/caspaxos/notes.h"

namespace parley::caspaxos {
namespace {

template <class Message>
Send answer(PrincipalId to, const Message& message) {
  return {to, Message::type, encode(message)};
}

template <class Message>
Note impossible(PrincipalId issuer, const Message&) {
  return {&notes::malformed, {issuer.value, Message::type.value}};
}

}  // namespace

/// The partition's register; there is one from the first ballot on.
Entry& Member::entry(Partition partition) {
  const std::size_t size = partition.size();
  const auto [at, is_new] = registers_.try_emplace(std::move(partition));
  if (is_new) registers_bytes_ += size;
  at->second.used_ms = upkeep_.steady_ms;
  reviews_.schedule(*at, upkeep_);
  return *at;
}

/// Replaces the register's vote, and updates the totals that depend on it.
void Member::set_vote(Entry& at, std::optional<Vote> vote, Origin origin) {
  auto& [partition, reg] = at;
  const auto hash_of = [tree = tree_of(partition)](const Vote& hashed) {
    Fingerprint sum;
    sum.add(tree);
    sum.add(hashed.ballot);
    return sum.value();
  };
  if (reg.accepted) {
    registers_bytes_ -= reg.accepted->value.size();
    voted_bytes_ -= register_charge + partition.size() + reg.accepted->value.size();
    digest_ -= hash_of(*reg.accepted);
  }
  if (vote) {
    registers_bytes_ += vote->value.size();
    voted_bytes_ += register_charge + partition.size() + vote->value.size();
    digest_ += hash_of(*vote);
    raise_promise(reg, vote->ballot);
  }
  reviews_.forget_expiry(at);
  reg.accepted = std::move(vote);
  reg.origin = origin;
  reg.holders.clear();
}

void Member::raise_promise(Register& reg, Ballot ballot) {
  reg.promised = std::max(reg.promised, ballot);
  highest_ = std::max(highest_, ballot);
}

/// The floor of absent registers takes over the promise. Precondition: there is no proposer.
void Member::erase_register(Registers::iterator at, Effects& effects) {
  const auto& [partition, reg] = *at;
  if (reg.decided > 0) effects.push_back(Decide{reg.decided, {}, SharedBytes{view_of(partition)}});
  if (!mutated(Mutation::RemovesPromise)) floors_.absent = std::max(floors_.absent, reg.promised);
  set_vote(*at, std::nullopt, Origin::Voted);
  registers_bytes_ -= partition.size();
  registers_.erase(at);
}

void Member::erase_all_registers(Effects& effects) {
  while (!registers_.empty()) erase_register(registers_.begin(), effects);
  reviews_.clear();
}

/// Promises, for all registers, to refuse the ballots up to `floor`.
void Member::raise_floor(Ballot floor, Effects& effects) {
  if (floor <= floors_.all) return;
  abort_proposers(effects);
  floors_.all = floor;
  highest_ = std::max(highest_, floor);
  persist(floors_, effects);
}

/// Returns whether the ballot was refused.
bool Member::refuse_below_floor(PrincipalId issuer, const Entry& at, Ballot ballot,
                                Effects& effects) const {
  const Ballot floor = std::max(floors_.all, at.second.promised == 0 ? floors_.absent : 0);
  if (ballot > floor) return false;
  const Ballot promised = std::max(floor + 1, at.second.promised);
  effects.push_back(Note{&notes::refused_ballot, {ballot, promised, tree_of(at.first)}});
  effects.push_back(answer(issuer, Refused{at.first, ballot, promised}));
  return true;
}

void Member::on_prepare(PrincipalId issuer, const Prepare& prepare, Effects& effects) {
  if (!owns(issuer, prepare.ballot)) return effects.push_back(impossible(issuer, prepare));
  Entry& at = entry(prepare.partition);
  if (refuse_below_floor(issuer, at, prepare.ballot, effects)) return;
  const Register& reg = at.second;
  const bool refused = prepare.ballot < reg.promised && !mutated(Mutation::VotesForOlderBallot);
  if (refused) return refuse(issuer, at, prepare.ballot, effects);
  if (prepare.ballot != reg.promised) {
    yield_to(at, prepare.ballot, effects);
    promise(at, prepare.ballot, issuer, effects);
    if (!mutated(Mutation::ForgetsPromise)) {
      persist(PromiseRecord{at.first, prepare.ballot}, effects);
    }
  } else if (reg.accepted && reg.accepted->ballot == prepare.ballot) {
    // A duplicate that its own Accept overtook.
    effects.push_back(Note{&notes::late, {issuer.value, Prepare::type.value}});
    return;
  }
  const bool decided = reg.accepted && reg.accepted->ballot == reg.committed;
  Send promised = answer(issuer, Promise{at.first, prepare.ballot, reg.accepted, decided});
  if (reg.origin == Origin::Copy) promised.type = type_promise_of_copy;
  effects.push_back(std::move(promised));
}

void Member::on_accept(PrincipalId issuer, const Accept& accept, Effects& effects) {
  const bool next_is_theirs =
      accept.next == 0 || (owns(issuer, accept.next) && era_of(accept.next) == view_.era);
  if (!owns(issuer, accept.ballot) || !next_is_theirs) {
    return effects.push_back(impossible(issuer, accept));
  }
  Entry& at = entry(accept.partition);
  if (refuse_below_floor(issuer, at, accept.ballot, effects)) return;
  const Register& reg = at.second;
  // Before the vote, which replaces what is said to be committed.
  if (reg.accepted && reg.accepted->ballot == accept.committed) {
    if (learn(at, *reg.accepted, effects)) {
      effects.push_back(Note{&notes::learned, {issuer.value, accept.committed, tree_of(at.first)}});
    }
  }
  const bool voted =
      reg.origin == Origin::Voted && reg.accepted && reg.accepted->ballot == accept.ballot;
  if (voted && accept.value != reg.accepted->value) {
    return effects.push_back(impossible(issuer, accept));
  }
  if (!voted) {
    const bool refused = accept.ballot < reg.promised && !mutated(Mutation::AcceptsBelowPromise);
    if (refused) return refuse(issuer, at, accept.ballot, effects);
    const bool later = accept.ballot > reg.promised;
    if (later) yield_to(at, accept.ballot, effects);
    vote(at, {accept.ballot, accept.value}, accept.next, issuer, effects);
    if (!mutated(Mutation::ForgetsVote)) persist_vote(at, effects);
  }
  // Also for a vote that a later promise followed: it was cast all the same.
  effects.push_back(answer(issuer, Accepted{at.first, accept.ballot}));
}

void Member::on_confirm(PrincipalId issuer, const Confirm& confirm, Effects& effects) {
  if (!owns(issuer, confirm.ballot)) return effects.push_back(impossible(issuer, confirm));
  Entry& at = entry(confirm.partition);
  if (refuse_below_floor(issuer, at, confirm.ballot, effects)) return;
  if (confirm.ballot < at.second.promised) return refuse(issuer, at, confirm.ballot, effects);
  if (confirm.ballot > at.second.promised) {
    yield_to(at, confirm.ballot, effects);
    promise(at, confirm.ballot, issuer, effects);
    persist(PromiseRecord{at.first, confirm.ballot}, effects);
  }
  effects.push_back(answer(issuer, Confirmed{at.first, confirm.ballot, confirm.round}));
}

void Member::on_committed(PrincipalId issuer, const Committed& committed, Effects& effects) {
  const auto at = registers_.find(committed.partition);
  const bool has_it = at != registers_.end() && at->second.accepted &&
                      at->second.accepted->ballot == committed.ballot;
  // Without the value there is nothing to decide; the next one is voted for here.
  if (!has_it || !learn(*at, *at->second.accepted, effects)) {
    effects.push_back(Note{&notes::late, {issuer.value, Committed::type.value}});
    return;
  }
  effects.push_back(Note{&notes::learned, {issuer.value, committed.ballot, tree_of(at->first)}});
}

void Member::on_learn(PrincipalId issuer, const Learn& told, Effects& effects) {
  Entry& at = entry(told.partition);
  if (!learn(at, told.vote, effects)) {
    effects.push_back(Note{&notes::late, {issuer.value, Learn::type.value}});
    return;
  }
  effects.push_back(Note{&notes::learned, {issuer.value, told.vote.ballot, tree_of(at.first)}});
}

/// Effect: promises the ballot. The caller persists.
void Member::promise(Entry& at, Ballot ballot, PrincipalId candidate, Effects& effects) {
  Register& reg = at.second;
  PARLEY_ASSERT(ballot > reg.promised || mutated(Mutation::AcceptsBelowPromise) ||
                mutated(Mutation::VotesForOlderBallot));
  raise_promise(reg, ballot);
  reg.holders.clear();
  reg.announced = false;
  const Position last = position_of(reg.accepted);
  effects.push_back(
      Note{&notes::promise, {ballot, candidate.value, last.time, last.version, tree_of(at.first)}});
}

/// Effect: accepts the value, and promises `next` unless it is 0. The caller persists.
void Member::vote(Entry& at, const Vote& vote, Ballot next, PrincipalId candidate,
                  Effects& effects) {
  Register& reg = at.second;
  PARLEY_ASSERT(vote.ballot >= reg.promised || mutated(Mutation::AcceptsBelowPromise));
  set_vote(at, vote, Origin::Voted);
  effects.push_back(Note{&notes::accept, {vote.ballot, 1, tree_of(at.first)}});
  if (next > reg.promised) promise(at, next, candidate, effects);
}

void Member::refuse(PrincipalId issuer, const Entry& at, Ballot ballot, Effects& effects) {
  const Ballot promised = at.second.promised;
  effects.push_back(Note{&notes::refused_ballot, {ballot, promised, tree_of(at.first)}});
  effects.push_back(answer(issuer, Refused{at.first, ballot, promised}));
}

/// Effect: decides the methods that led to the value, as far as it tells and this
/// life did not. Returns whether it is later than what was known to be committed.
///
/// Whoever proposed the value knew everything before its tail to be committed,
/// and decided it: this node may skip methods, but only such as another decided.
bool Member::learn(Entry& at, const Vote& vote, Effects& effects) {
  auto& [partition, reg] = at;
  if (vote.ballot <= reg.committed) return false;
  reg.committed = vote.ballot;
  if (partition == view_partition) {
    if (!chosen_view_) chosen_view_ = later_view_in(vote);
    return true;
  }
  const std::optional<Value> value = decode<Value>(vote.value);
  PARLEY_ASSERT(value.has_value() && "every value was decoded when it came");
  const std::uint64_t first = value->count - value->tail.size() + 1;
  if (reg.decided > 0 && first > reg.decided + 1) {
    effects.push_back(
        Note{&notes::missed, {reg.decided + 1, first - reg.decided - 1, tree_of(partition)}});
  }
  const SharedBytes shared_partition{view_of(partition)};
  for (std::uint64_t i = 0; i < value->tail.size(); ++i) {
    if (first + i <= reg.decided) continue;
    reg.decided = first + i;
    effects.push_back(Decide{reg.decided, value->tail[i], shared_partition});
  }
  return true;
}

/// Returns whether the register holds this committed vote now. Such a vote may be copied whatever
/// the register has promised, because every later ballot builds on it.
bool Member::hold_committed(const Partition& partition, const ListedVote& vote, Effects& effects) {
  const auto found = registers_.find(partition);
  const bool has_vote = found != registers_.end() && found->second.accepted;
  if (has_vote && found->second.accepted->ballot == vote.ballot) {
    learn(*found, *found->second.accepted, effects);
    return true;
  }
  // The listing may be older than a tombstone that this member has removed since.
  const bool may_be_removed = !has_vote && vote.ballot <= floors_.absent;
  if (!vote.value || may_be_removed || proposers_.contains(partition)) return false;
  // Until then, the node may be rolled back to a release that cannot read a CopyRecord.
  if (!upkeep_.is_upgraded) return false;
  Entry& at = entry(partition);
  const Vote copy{vote.ballot, *vote.value};
  set_vote(at, copy, Origin::CommittedCopy);
  persist(CopyRecord{{partition, at.second.promised, copy}, true}, effects);
  effects.emplace_back(
      Note{&ado_notes::install, {copy.ballot, copy.ballot, 1, tree_of(partition)}});
  effects.emplace_back(Note{&notes::caught_up, {copy.ballot, tree_of(partition)}});
  learn(at, copy, effects);
  return true;
}

/// The copies reach the disk with the snapshot at the end of the recovery.
void Member::copy_votes(const ListedVotes& votes) {
  for (const auto& [partition, vote] : votes) {
    if (!vote.value) continue;
    Entry& at = entry(partition);
    set_vote(at, Vote{vote.ballot, *vote.value},
             vote.is_committed ? Origin::CommittedCopy : Origin::Copy);
    if (vote.is_committed) at.second.committed = vote.ballot;
  }
}

void Member::remove_tombstones(const Ballots& tombstones, Effects& effects) {
  RemovalRecord record;
  for (const auto& [partition, ballot] : tombstones) {
    const auto at = registers_.find(partition);
    if (at == registers_.end() || position_of(at->second.accepted).time != ballot ||
        proposers_.contains(partition)) {
      continue;
    }
    // erase_register reports the last position, also if this incarnation has not decided it.
    at->second.decided = std::max(at->second.decided, Reader{at->second.accepted->value}.varint());
    effects.emplace_back(Note{&ado_notes::removed, {ballot, 1, tree_of(partition)}});
    record.tombstones.emplace(partition, ballot);
  }
  if (record.tombstones.empty()) return;
  erase_tombstones(record.tombstones, effects);
  persist(record, effects);
}

void Member::erase_tombstones(const Ballots& tombstones, Effects& effects) {
  for (const auto& [partition, ballot] : tombstones) {
    floors_.removed = std::max(floors_.removed, ballot);
    if (const auto at = registers_.find(partition); at != registers_.end())
      erase_register(at, effects);
  }
}

void Member::store_residue(const Residue& residue, Effects& effects) {
  floors_.residue.merge(residue);
  persist(floors_, effects);
}

void Member::inherit_removals(Ballot removed, const Residue& residue) {
  floors_.removed = std::max(floors_.removed, removed);
  floors_.absent = std::max(floors_.absent, floors_.removed);
  floors_.residue.merge(residue);
}

void Member::mark_rewritten(Effects& effects) {
  floors_.rewritten = view_.era;
  persist(floors_, effects);
}

}  // namespace parley::caspaxos
