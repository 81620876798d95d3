// SPDX-License-Identifier: Apache-2.0
//
// Dispatch, the calls, and the state as bytes.
#include "plugins/backend/caspaxos/caspaxos.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/digest.h"
#include "core/base/overloaded.h"
#include "plugins/backend/caspaxos/notes.h"

namespace parley::caspaxos {
namespace {

Note dropped(const Deliver& deliver) {
  return {&notes::malformed, {deliver.issuer.value, deliver.type.value}};
}

/// Every statement about one register begins with its partition and a ballot.
std::optional<Era> era_in(ByteView record) {
  Reader in{record};
  in.text();
  const Ballot ballot = as_ballot.read(in);
  return in.ok() ? std::optional{era_of(ballot)} : std::nullopt;
}

/// The era of a proposer's request; nullopt for any other statement.
std::optional<Era> era_asked_in(const Deliver& deliver) {
  const StatementType type = deliver.type;
  const bool asks = type == Prepare::type || type == Accept::type || type == Confirm::type;
  return asks ? era_in(deliver.record) : std::nullopt;
}

}  // namespace

std::uint64_t tree_of(std::string_view partition) {
  return partition.empty() ? 0 : fingerprint(view_of(partition));
}

Position position_of(const std::optional<Vote>& base) {
  return base ? Position{base->ballot, 1} : Position{};
}

void reply(RequestId request, const Outcome& outcome, Effects& effects) {
  effects.push_back(Reply{request, SharedBytes{encode_outcome(outcome)}});
}

SharedBytes state_in(ByteView value) {
  Reader in{value};
  in.varint();
  return SharedBytes{in.bytes()};
}

void CasPaxos::step(const Input& input, Effects& effects) {
  const auto* const deliver = std::get_if<Deliver>(&input);
  const auto* const fired = std::get_if<TimerFired>(&input);
  const bool is_batch = deliver != nullptr && deliver->type == type_batch;
  dispatch(input, unrouted_);
  // Chores and a new view act only here, where no handler holds a register or a role.
  for (std::size_t next = 0; next < unrouted_.size() || chosen_view_; ++next) {
    if (chosen_view_) adopt_view(*std::exchange(chosen_view_, std::nullopt), unrouted_);
    Effect effect = std::move(unrouted_[next]);
    const auto* const answer = std::get_if<Reply>(&effect);
    if (answer != nullptr && answer->request.value >= chore_request_bits) {
      on_chore_reply(*answer, unrouted_);
    } else {
      const bool joins = is_batch || (upkeep_.is_upgraded && proposers_.size() > 1);
      batcher_.route(std::move(effect), joins, effects);
    }
  }
  unrouted_.clear();
  if (is_batch || (fired != nullptr && fired->timer == Batcher::timer)) batcher_.flush(effects);
  compact_if_due(effects);
}

void CasPaxos::dispatch(const Input& input, Effects& effects) {
  std::visit(
      overloaded{
          [&](const Start& start) { on_start(start, effects); },
          [&](const Deliver& deliver) { on_deliver(deliver, effects); },
          [&](const Submit& submit) { on_submit(submit, effects); },
          [](const Answered&) { PARLEY_ASSERT(false && "this machine asks no instance"); },
          [&](const TimerFired& fired) { on_timer(fired.timer, effects); },
          [&](const Drawn&) { PARLEY_ASSERT(false && "this machine draws nothing"); },
          [&](const MembershipChanged& change) {
            effects.push_back(Note{&notes::membership_fixed, {change.membership->epoch.value}});
          },
      },
      input);
}

void CasPaxos::on_start(const Start& start, Effects& effects) {
  self_ = start.self;
  if (start.replays_old_trace) rules_.reset();
  set_view({.membership = start.membership}, effects);
  const bool is_readable = recover(start.recovered);
  PARLEY_ASSERT(is_readable && "our own log does not decode");
  if (view_.membership->epoch > start.membership->epoch) announce_view(effects);
}

void CasPaxos::on_submit(const Submit& submit, Effects& effects) {
  if (submit.port == port_upkeep) return on_upkeep(submit, effects);
  if (submit.port == port_read_partitions) return on_read_partitions(submit, effects);
  if (submit.port == port_expect_partitions) return on_expect_partitions(submit, effects);
  if (submit.port == port_reconfigure) return on_reconfigure(submit, effects);
  if (submit.port == port_recovery) return on_recovery_request(submit, effects);
  if (submit.port == port_recovery_peers) {
    Reader in{submit.value};
    if (recovery_) recovery_->hinted |= as_principals.read(in);
    return;
  }
  // Registers keep no history that could rule out a fork, so the suspicion is never withdrawn.
  if (submit.port == port_suspect_fork || submit.port == port_partly_confirmed) return;
  if (submit.port == port_pull) return on_pull(submit, effects);
  if (submit.port == port_compaction) return effects.push_back(Reply{submit.request, {}});
  if (submit.port == port_checkpoint) return on_checkpoint(submit.request, effects);
  if (submit.port == port_invoke && on_invoke(submit, effects)) return;
  if (submit.port == port_push && on_push(submit, effects)) return;
  effects.push_back(Note{&notes::stale_call, {submit.port.value}});
  reply(submit.request, {.kind = OutcomeKind::Stale}, effects);
}

void CasPaxos::on_pull(const Submit& submit, Effects& effects) {
  const std::optional<PullCall> call = decode_pull(submit.value);
  const auto refuse_call = [&](const Note& note, OutcomeKind kind) {
    effects.push_back(note);
    reply(submit.request, {.kind = kind}, effects);
  };
  if (!rank_ && view_.era > 0) {
    const PrincipalId member = view_.membership->order[submit.request.value % members()];
    gossip(view_.membership->members, effects);
    return reply(submit.request, {.kind = OutcomeKind::Preempted, .owner = member}, effects);
  }
  if (!votes()) {
    return refuse_call({&notes::not_an_acceptor, {submit.port.value}}, OutcomeKind::NoQuorum);
  }
  if (!call || call->partition.size() > partition_size_max ||
      text_of(call->partition) == view_partition) {
    return refuse_call({&notes::stale_call, {submit.port.value}}, OutcomeKind::Preempted);
  }
  // With such a pull, the node asks whether it may speak for the members.
  if (rules_ != nullptr && call->partition.empty() && !call->moves_owner) {
    return begin_page({Sweep::Purpose::ConfirmView, submit.request, {.is_probe = true}}, effects);
  }
  enqueue(Partition{text_of(call->partition)}, {submit.request, call->with_state}, effects);
}

void CasPaxos::enqueue(const Partition& partition, Caller caller, Effects& effects) {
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

/// Whose branch it is; null: nobody's.
CasPaxos::Proposer* CasPaxos::proposer_of(Branch branch) {
  if (mutated(Mutation::SharesBranch)) {
    return proposers_.empty() ? nullptr : &proposers_.begin()->second;
  }
  const auto named = branches_.find(branch);
  return named == branches_.end() ? nullptr : proposer_at(named->second);
}

/// Returns whether the call named an open branch, and is answered.
bool CasPaxos::on_invoke(const Submit& submit, Effects& effects) {
  const std::optional<InvokeCall> call = decode_invoke(submit.value);
  Proposer* proposer = call ? proposer_of(call->branch) : nullptr;
  if (proposer == nullptr || !std::holds_alternative<Open>(proposer->role)) return false;
  Entry& at = entry(timers_.at(proposer->timer));
  invoke(at, *proposer, submit.request, call->method, effects);
  return true;
}

/// Returns whether the call named a branch with a method, and is under way.
bool CasPaxos::on_push(const Submit& submit, Effects& effects) {
  const std::optional<PushCall> call = decode_push(submit.value);
  Proposer* proposer = call ? proposer_of(call->branch) : nullptr;
  if (proposer == nullptr || !std::holds_alternative<Invoked>(proposer->role)) return false;
  Entry& at = entry(timers_.at(proposer->timer));
  const Invoked invoked = std::get<Invoked>(proposer->role);
  propose(at, *proposer, invoked, submit.request, effects);
  return true;
}

template <class Message>
void CasPaxos::handle(const Deliver& deliver,
                      void (CasPaxos::*handler)(PrincipalId, Message, Effects&), Effects& effects) {
  auto message = decode<std::remove_cvref_t<Message>>(deliver.record);
  if (!message) return effects.push_back(dropped(deliver));
  (this->*handler)(deliver.issuer, std::move(*message), effects);
}

void CasPaxos::on_deliver(const Deliver& deliver, Effects& effects) {
  if (deliver.issuer == self_) return effects.push_back(Note{&notes::not_a_member, {self_.value}});
  if (deliver.type == type_batch) return on_batch(deliver, effects);
  if (deliver.type == Gossip::type) return handle(deliver, &CasPaxos::on_gossip, effects);
  if (deliver.type == List::type) return handle(deliver, &CasPaxos::on_list, effects);
  if (deliver.type == Listing::type) return handle(deliver, &CasPaxos::on_listing, effects);
  if (deliver.type == Retire::type) return handle(deliver, &CasPaxos::on_retire, effects);
  if (deliver.type == Retired::type) return handle(deliver, &CasPaxos::on_retired, effects);
  if (deliver.type == Remove::type) return handle(deliver, &CasPaxos::on_remove, effects);
  on_register_statement(deliver, effects);
}

void CasPaxos::on_batch(const Deliver& deliver, Effects& effects) {
  for (Reader in{deliver.record}; in.remaining() > 0;) {
    const std::uint64_t type = in.varint();
    const ByteView record = in.bytes();
    if (!in.ok() || type >= type_batch.value) return effects.push_back(dropped(deliver));
    const Deliver statement{deliver.issuer, StatementType{static_cast<std::uint16_t>(type)},
                            record};
    // One exchange of views is enough for the whole batch.
    if (!shares_era(deliver.issuer, era_asked_in(statement).value_or(view_.era), effects)) return;
    on_register_statement(statement, effects);
  }
}

void CasPaxos::on_register_statement(const Deliver& deliver, Effects& effects) {
  if (!shares_era(deliver.issuer, era_asked_in(deliver).value_or(view_.era), effects)) return;
  if (!view_.membership->members.contains(deliver.issuer)) {
    return effects.push_back(Note{&notes::not_a_member, {deliver.issuer.value}});
  }
  if (recovery_) {
    if (deliver.type == Confirmed::type || deliver.type == Refused::type)
      ++recovery_->pings[deliver.issuer];
    return effects.push_back(Note{&notes::abstained, {deliver.issuer.value, deliver.type.value}});
  }
  if (rank_.has_value() == (deliver.type == Learn::type)) {
    // After a membership change, the statement may be meant for another role of this node.
    const bool has_changed = view_.era > 0 || era_in(deliver.record).value_or(0) > 0;
    const NoteDeclaration* const why = has_changed ? &notes::late : &notes::malformed;
    return effects.push_back(Note{why, {deliver.issuer.value, deliver.type.value}});
  }
  if (deliver.type == Learn::type) return handle(deliver, &CasPaxos::on_learn, effects);
  if (deliver.type == Prepare::type) return handle(deliver, &CasPaxos::on_prepare, effects);
  if (deliver.type == Promise::type) return handle(deliver, &CasPaxos::on_promise, effects);
  if (deliver.type == Accept::type) return handle(deliver, &CasPaxos::on_accept, effects);
  if (deliver.type == Accepted::type) return handle(deliver, &CasPaxos::on_accepted, effects);
  if (deliver.type == Refused::type) return handle(deliver, &CasPaxos::on_refused, effects);
  if (deliver.type == Committed::type) return handle(deliver, &CasPaxos::on_committed, effects);
  if (deliver.type == Confirm::type) return handle(deliver, &CasPaxos::on_confirm, effects);
  if (deliver.type == Confirmed::type) return handle(deliver, &CasPaxos::on_confirmed, effects);
  if (deliver.type == type_promise_of_copy)
    return handle(deliver, &CasPaxos::on_promise_of_copy, effects);
  effects.push_back(dropped(deliver));
}

std::optional<SharedBytes> CasPaxos::local_state(std::string_view partition) const {
  const auto at = registers_.find(partition);
  if (at == registers_.end() || !at->second.accepted) return std::nullopt;
  return state_in(at->second.accepted->value);
}

std::optional<std::uint64_t> CasPaxos::charge_for(std::size_t name_size,
                                                  std::size_t state_size) const {
  constexpr std::size_t wrapping_size_max = 128;
  if (name_size > partition_size_max || state_size + wrapping_size_max > state_size_max)
    return std::nullopt;
  // The value also holds its last method.
  return register_charge + name_size + wrapping_size_max + state_size +
         std::min(state_size, method_size_max);
}

CasPaxos::Proposer* CasPaxos::proposer_at(std::string_view partition) {
  const auto found = proposers_.find(partition);
  return found == proposers_.end() ? nullptr : &found->second;
}

PrincipalSet CasPaxos::peers() const {
  PrincipalSet others = view_.membership->members;
  others.erase(self_);
  return others;
}

}  // namespace parley::caspaxos
