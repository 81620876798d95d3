// SPDX-License-Identifier: Apache-2.0
//
// The proposer from the method to its commit.
#include <algorithm>

#include "core/base/assert.h"
#include "plugins/backend/caspaxos/member.h"
#include "plugins/backend/caspaxos/notes.h"

namespace parley::caspaxos {
namespace {

Bytes snapshot_of(const Object& object) {
  Bytes bytes;
  object.snapshot(bytes);
  return bytes;
}

/// The register's value with one method more. nullopt: too many methods depend on
/// each other, or too large ones.
std::optional<SharedBytes> extended(const std::optional<Value>& base, bool committed,
                                    ByteView method, ByteView state, std::uint64_t first_position) {
  Value value{base ? base->count + 1 : first_position, SharedBytes{state}, {}};
  if (base && !committed) value.tail = base->tail;
  value.tail.push_back(SharedBytes{method});
  if (value.tail.size() > tail_count_max) return std::nullopt;
  SharedBytes bytes = encode(value);
  if (bytes.size() > value_size_max) return std::nullopt;
  return bytes;
}

}  // namespace

/// Whose branch it is; null: nobody's.
Member::Proposer* Member::proposer_of(Branch branch) {
  if (mutated(Mutation::SharesBranch)) {
    return proposers_.empty() ? nullptr : &proposers_.begin()->second;
  }
  const auto named = branches_.find(branch);
  return named == branches_.end() ? nullptr : proposer_at(named->second);
}

/// Returns whether the call named an open branch, and is answered.
bool Member::on_invoke(const Submit& submit, Effects& effects) {
  const std::optional<InvokeCall> call = decode_invoke(submit.value);
  Proposer* proposer = call ? proposer_of(call->branch) : nullptr;
  if (proposer == nullptr || !std::holds_alternative<Open>(proposer->role)) return false;
  Entry& at = entry(timers_.at(proposer->timer));
  invoke(at, *proposer, submit.request, call->method, effects);
  return true;
}

/// Returns whether the call named a branch with a method, and is under way.
bool Member::on_push(const Submit& submit, Effects& effects) {
  const std::optional<PushCall> call = decode_push(submit.value);
  Proposer* proposer = call ? proposer_of(call->branch) : nullptr;
  if (proposer == nullptr || !std::holds_alternative<Invoked>(proposer->role)) return false;
  push_invoked(timers_.at(proposer->timer), submit.request, effects);
  return true;
}

void Member::invoke_on(const Partition& partition, RequestId request, ByteView method,
                       Effects& effects) {
  invoke(entry(partition), proposers_.at(partition), request, method, effects);
}

void Member::push_invoked(const Partition& partition, RequestId request, Effects& effects) {
  Proposer& proposer = proposers_.at(partition);
  const Invoked invoked = std::get<Invoked>(proposer.role);
  propose(entry(partition), proposer, invoked, request, effects);
}

void Member::push_value(const Partition& partition, RequestId request,
                        const std::optional<SharedBytes>& value, Effects& effects) {
  Proposer& proposer = proposers_.at(partition);
  const Open& role = std::get<Open>(proposer.role);
  if (value) effects.push_back(Note{&notes::append, {role.ballot, 1, tree_of(partition)}});
  propose(entry(partition), proposer, {role.ballot, role.branch, false, value, 0, {}}, request,
          effects);
}

/// nullopt: the object rejects the base.
std::optional<Member::Applied> Member::apply_method(const Partition& partition,
                                                    const std::optional<Value>& base,
                                                    ByteView method) {
  const std::unique_ptr<Object> state = initial_.clone();
  if (base && !state->restore(base->state)) return std::nullopt;
  if (rules_ != nullptr) {
    std::optional<Bytes> refusal = rules_->admit(*state, partition, !base, floors_.residue, method);
    if (refusal && !mutated(Mutation::RemovesSessions)) return Applied{*std::move(refusal)};
  }
  if (initial_.reads_only(method)) return Applied{state->apply(method)};
  // Only the rules keep a script within its partition.
  Prepared prepared = rules_ != nullptr && state->needs_preparing(method)
                          ? state->preparing()->prepare(method, method_size_max, preparations_)
                          : Prepared{.result = state->apply(method)};
  Applied applied{std::move(prepared.result), snapshot_of(*state), std::move(prepared.method)};
  if (base ? equal(*applied.state, base->state) : applied.state == snapshot_of(initial_))
    applied.state.reset();
  return applied;
}

void Member::invoke(Entry& at, Proposer& proposer, RequestId request, ByteView method,
                    Effects& effects) {
  auto& [partition, reg] = at;
  const Open role = std::get<Open>(proposer.role);
  const auto refuse_it = [&](const Note& note, std::string_view why = {}) {
    effects.push_back(note);
    reply(request, {.kind = OutcomeKind::Stale, .value = to_bytes(why)}, effects);
  };
  if (method.size() > method_size_max) return refuse_it({&notes::too_large, {method.size()}});
  const std::optional<Value> base = role.base ? decode<Value>(role.base->value) : std::nullopt;
  const std::optional<Applied> applied = apply_method(partition, base, method);
  if (!applied) return refuse_it({&notes::unreadable, {role.base->ballot, tree_of(partition)}});
  const auto& [result, after, replacement] = *applied;
  if (after && after->size() > state_size_max) {
    if (rules_ == nullptr) return refuse_it({&notes::too_large, {after->size()}});
    refuse_it({&notes::too_large, {after->size()}},
              "the key would exceed the 4 MiB that one register holds. Nothing was applied");
    return end_role(at, proposer, effects);
  }
  if (replacement) method = *replacement;

  // What is not known to be committed may not be answered from; it is proposed again
  // as it is. So it is where this member has not accepted it, to have it next time.
  const Ballot committed = role.committed && role.base ? role.base->ballot : 0;
  Invoked invoked{role.ballot, role.branch, role.with_state, {}, committed, SharedBytes{result}};
  const bool extends = after.has_value();
  // No position exceeds its ballot, so this one follows all positions of a removed register.
  const std::uint64_t first = floors_.removed > 0 || view_.era > 0 ? role.ballot : 1;
  if (extends) invoked.proposal = extended(base, role.committed, method, *after, first);
  const bool written_back =
      extends ? !invoked.proposal : !role.committed || role.base != reg.accepted;
  if (written_back && role.base) {
    invoked.proposal = role.base->value;
    effects.push_back(Note{&notes::written_back, {role.ballot, tree_of(partition)}});
  }
  if (invoked.proposal) {
    reg.holders.clear();
    effects.push_back(Note{&notes::append,
                           {role.ballot, 1, tree_of(partition)},
                           written_back ? SharedBytes{} : SharedBytes{method}});
  }
  if (extends && written_back) {
    reply(request, {.kind = OutcomeKind::Stale}, effects);
    branches_.erase(role.branch);
    return propose(at, proposer, invoked, std::nullopt, effects);
  }
  Outcome outcome{.value = result};
  if (invoked.proposal) outcome.position = {role.ballot, 1};
  proposer.role = std::move(invoked);
  reply(request, outcome, effects);
}

/// Effect: the second phase has begun.
void Member::propose(Entry& at, Proposer& proposer, const Invoked& invoked,
                     std::optional<RequestId> request, Effects& effects) {
  auto& [partition, reg] = at;
  // A later promise would have ended the role.
  PARLEY_ASSERT(reg.promised == invoked.ballot || mutated(Mutation::AcceptsBelowPromise));
  Accepting role{.ballot = invoked.ballot,
                 .branch = invoked.branch,
                 .request = request,
                 .proposal = invoked.proposal,
                 .next = 0,
                 .result = invoked.result,
                 .voters = {self_},
                 .refusers = {}};
  Publish publish{.id = publication_of(role.branch),
                  .verifiers = peers(),
                  .auditors = {},
                  .type = Confirm::type,
                  .record = {},
                  .until_progress = true};
  if (role.proposal) {
    const Ballot next = role.ballot + members();
    if (options_.one_round_trip && era_of(next) == view_.era) role.next = next;
    vote(at, {role.ballot, *role.proposal}, role.next, self_, effects);
    persist_vote(at, effects);
    publish.type = Accept::type;
    publish.record = parley::encode(
        Accept{partition, role.ballot, role.next, invoked.committed, *role.proposal});
  } else {
    publish.record = parley::encode(Confirm{partition, role.ballot, role.branch});
    if (mutated(Mutation::ReadsUnconfirmed)) role.voters = view_.membership->members;
  }
  proposer.role = std::move(role);
  effects.push_back(std::move(publish));
  start_timer(proposer, effects);
  commit_if_quorum(at, proposer, effects);
}

void Member::on_accepted(PrincipalId issuer, const Accepted& accepted, Effects& effects) {
  Proposer* proposer = proposer_at(accepted.partition);
  auto* role = proposer != nullptr ? std::get_if<Accepting>(&proposer->role) : nullptr;
  if (role == nullptr || role->ballot != accepted.ballot || !role->proposal) {
    effects.push_back(Note{&notes::late, {issuer.value, Accepted::type.value}});
    return;
  }
  role->voters.insert(issuer);
  role->refusers.erase(issuer);  // It voted first and promised a later ballot after.
  commit_if_quorum(entry(accepted.partition), *proposer, effects);
}

void Member::on_confirmed(PrincipalId issuer, const Confirmed& confirmed, Effects& effects) {
  Proposer* proposer = proposer_at(confirmed.partition);
  auto* role = proposer != nullptr ? std::get_if<Accepting>(&proposer->role) : nullptr;
  // An answer to an earlier round would say nothing of what happened since.
  const bool mine = role != nullptr && role->ballot == confirmed.ballot && !role->proposal &&
                    role->branch == confirmed.round;
  if (!mine) {
    effects.push_back(Note{&notes::late, {issuer.value, Confirmed::type.value}});
    return;
  }
  role->voters.insert(issuer);
  commit_if_quorum(entry(confirmed.partition), *proposer, effects);
}

void Member::commit_if_quorum(Entry& at, Proposer& proposer, Effects& effects) {
  auto& [partition, reg] = at;
  auto& accepting = std::get<Accepting>(proposer.role);
  const std::size_t missing = mutated(Mutation::MinorityCommit) ? 1 : 0;
  if (accepting.voters.size() + missing < quorum(members())) return;
  const Accepting role = std::move(accepting);
  Outcome outcome{.value = to_bytes(role.result.view())};
  effects.push_back(Progress{publication_of(role.branch)});
  if (!role.proposal) {
    effects.push_back(Note{&notes::confirmed, {role.ballot, tree_of(partition)}});
  } else {
    outcome.position = {role.ballot, 1};
    effects.push_back(Note{&notes::commit_claim, {role.ballot, 1, tree_of(partition)}});
    const Vote committed{role.ballot, *role.proposal};
    learn(at, committed, effects);
    // The next Accept says so too; without one in sight it is said by itself.
    tell_committed(at, committed, proposer.waiting.empty(), effects);
    // Every voter promised it together with its vote, so what it elects is known.
    if (role.next != 0 && reg.promised == role.next) reg.holders = role.voters;
  }
  if (role.request) reply(*role.request, outcome, effects);
  branches_.erase(role.branch);
  end_role(at, proposer, effects);
}

/// Effect: the others decide what is committed, each on its own.
void Member::tell_committed(const Entry& at, const Vote& vote, bool peers_too,
                            Effects& effects) const {
  if (peers_too) {
    const SharedBytes record = parley::encode(Committed{at.first, vote.ballot});
    peers().for_each([&](PrincipalId peer) {
      effects.push_back(Send{peer, Committed::type, record});
    });
  }
  if (view_.membership->learners.empty()) return;
  const SharedBytes record = parley::encode(Learn{at.first, vote});
  view_.membership->learners.for_each([&](PrincipalId learner) {
    effects.push_back(Send{learner, Learn::type, record});
  });
}

void Member::on_refused(PrincipalId issuer, const Refused& refused, Effects& effects) {
  Proposer* proposer = proposer_at(refused.partition);
  if (proposer == nullptr) {
    effects.push_back(Note{&notes::late, {issuer.value, Refused::type.value}});
    return;
  }
  if (upkeep_.is_upgraded && era_of(refused.promised) == view_.era)
    recent_ = std::max(recent_, refused.promised);
  Entry& at = entry(refused.partition);
  Register& reg = at.second;
  if (const auto* role = std::get_if<Preparing>(&proposer->role);
      role != nullptr && role->ballot == refused.ballot) {
    reg.seen = std::max(reg.seen, refused.promised);
    return yield_to(at, refused.promised, effects);
  }
  auto* role = std::get_if<Accepting>(&proposer->role);
  if (role == nullptr || role->ballot != refused.ballot) {
    effects.push_back(Note{&notes::late, {issuer.value, Refused::type.value}});
    return;
  }
  reg.seen = std::max(reg.seen, refused.promised);
  reg.holders.clear();
  if (!role->voters.contains(issuer)) role->refusers.insert(issuer);
  // One refusal takes no quorum away: the others may still accept.
  if (members() - role->refusers.size() >= quorum(members())) return;
  effects.push_back(Note{&notes::push_refused, {role->ballot, tree_of(at.first)}});
  effects.push_back(Progress{publication_of(role->branch)});
  // A push that changes nothing proposed nothing: it is refused for good.
  const OutcomeKind kind = role->proposal ? OutcomeKind::Unknown : OutcomeKind::Stale;
  if (role->request) reply(*role->request, {.kind = kind}, effects);
  refuse_waiting(*proposer, OutcomeKind::Preempted, effects);
  end_role(at, *proposer, effects);
}

}  // namespace parley::caspaxos
