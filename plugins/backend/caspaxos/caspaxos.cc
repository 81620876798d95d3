// SPDX-License-Identifier: Apache-2.0
//
// Dispatch, the calls, and the state as bytes.
#include "plugins/backend/caspaxos/caspaxos.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/overloaded.h"
#include "plugins/backend/caspaxos/notes.h"

namespace parley::caspaxos {
namespace {

/// The era of a proposer's request; nullopt for any other statement.
std::optional<Era> era_asked_in(const Deliver& deliver) {
  const StatementType type = deliver.type;
  const bool asks = type == Prepare::type || type == Accept::type || type == Confirm::type;
  return asks ? era_in(deliver.record) : std::nullopt;
}

}  // namespace

CasPaxos::CasPaxos(const CasPaxos& other)
    : Machine(other),
      ObservableBackend(other),
      CheckpointBackend(other),
      PartitionedBackend(other),
      member_(other.member_),
      chores_(other.chores_, member_),
      removal_(other.removal_, member_, chores_),
      recovery_(other.recovery_, member_),
      sweeps_(other.sweeps_, member_, chores_, recovery_),
      eras_(other.eras_, member_, chores_, sweeps_),
      batcher_(other.batcher_) {}

void CasPaxos::step(const Input& input, Effects& effects) {
  const auto* const deliver = std::get_if<Deliver>(&input);
  const auto* const fired = std::get_if<TimerFired>(&input);
  const bool is_batch = deliver != nullptr && deliver->type == type_batch;
  dispatch(input, unrouted_);
  // Chores and a new view act only here, where no handler holds a register or a role.
  for (std::size_t next = 0;; ++next) {
    if (const std::optional<View> view = member_.take_chosen_view()) adopt_view(*view, unrouted_);
    if (next == unrouted_.size()) break;
    Effect effect = std::move(unrouted_[next]);
    const auto* const answer = std::get_if<Reply>(&effect);
    if (answer != nullptr && Chores::is_for_chore(*answer)) {
      on_chore_reply(*answer, unrouted_);
    } else {
      const bool joins = is_batch || (member_.upkeep().is_upgraded && proposers_count() > 1);
      batcher_.route(std::move(effect), joins, effects);
    }
  }
  unrouted_.clear();
  if (is_batch || (fired != nullptr && fired->timer == Batcher::timer)) batcher_.flush(effects);
  member_.compact_if_due(effects);
}

void CasPaxos::dispatch(const Input& input, Effects& effects) {
  std::visit(
      overloaded{
          [&](const Start& start) { member_.on_start(start, effects); },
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

void CasPaxos::on_submit(const Submit& submit, Effects& effects) {
  if (submit.port == port_upkeep) return on_upkeep(submit, effects);
  if (submit.port == port_read_partitions) return sweeps_.on_read_partitions(submit, effects);
  if (submit.port == port_expect_partitions) return chores_.on_expect_partitions(submit, effects);
  if (submit.port == port_reconfigure) return eras_.on_reconfigure(submit, effects);
  if (submit.port == port_recovery) return on_recovery_request(submit, effects);
  if (submit.port == port_dismiss_torn_append) return sweeps_.dismiss_torn_append(effects);
  if (submit.port == port_recovery_peers) return recovery_.on_peers_hinted(submit);
  // Registers keep no history that could rule out a fork, so the suspicion is never withdrawn.
  if (submit.port == port_suspect_fork || submit.port == port_partly_confirmed) return;
  if (submit.port == port_pull) return on_pull(submit, effects);
  if (submit.port == port_compaction) return effects.push_back(Reply{submit.request, {}});
  if (submit.port == port_checkpoint) return member_.on_checkpoint(submit.request, effects);
  if (submit.port == port_invoke && member_.on_invoke(submit, effects)) return;
  if (submit.port == port_push && member_.on_push(submit, effects)) return;
  effects.push_back(Note{&notes::stale_call, {submit.port.value}});
  reply(submit.request, {.kind = OutcomeKind::Stale}, effects);
}

void CasPaxos::on_pull(const Submit& submit, Effects& effects) {
  const std::optional<PullCall> call = decode_pull(submit.value);
  const auto refuse_call = [&](const Note& note, OutcomeKind kind) {
    effects.push_back(note);
    reply(submit.request, {.kind = kind}, effects);
  };
  if (!member_.rank() && member_.view().era > 0) {
    const PrincipalId member =
        member_.view().membership->order[submit.request.value % member_.members()];
    member_.gossip(member_.view().membership->members, effects);
    return reply(submit.request, {.kind = OutcomeKind::Preempted, .owner = member}, effects);
  }
  if (!member_.votes()) {
    return refuse_call({&notes::not_an_acceptor, {submit.port.value}}, OutcomeKind::NoQuorum);
  }
  if (!call || call->partition.size() > partition_size_max ||
      text_of(call->partition) == view_partition) {
    return refuse_call({&notes::stale_call, {submit.port.value}}, OutcomeKind::Preempted);
  }
  // With such a pull, the node asks whether it may speak for the members.
  if (member_.rules() != nullptr && call->partition.empty() && !call->moves_owner) {
    return sweeps_.begin_page({Sweep::Purpose::ConfirmView, submit.request, {.is_probe = true}},
                              effects);
  }
  member_.enqueue(Partition{text_of(call->partition)}, {submit.request, call->with_state}, effects);
}

void CasPaxos::on_upkeep(const Submit& submit, Effects& effects) {
  effects.emplace_back(Reply{submit.request, {}});
  const std::optional<Upkeep> given = decode<Upkeep>(submit.value);
  if (!given) return effects.push_back(Note{&notes::stale_call, {submit.port.value}});
  const Upkeep before = member_.upkeep();
  member_.set_upkeep(*given);
  if (!given->is_upgraded) return;
  if (!before.is_upgraded) eras_.restart_clock();
  if (recovery_.is_active()) return;
  if (eras_.gossip_if_due(effects)) {
    member_.keep_branches_open(effects);
    eras_.rewrite_if_due(effects);
  }
  removal_.review_registers(given->steady_ms - before.steady_ms, effects);
}

void CasPaxos::on_recovery_request(const Submit& submit, Effects& effects) {
  const std::optional<RecoveryRequest> loss = decode<RecoveryRequest>(submit.value);
  if (!loss) return effects.push_back(Note{&notes::stale_call, {submit.port.value}});
  if (recovery_.handles(*loss)) return;
  eras_.abort(effects);
  abort_tasks(effects);
  recovery_.begin(submit.request, *loss, effects);
  sweeps_.probe_for_recovery(effects);
}

void CasPaxos::on_deliver(const Deliver& deliver, Effects& effects) {
  if (deliver.issuer == member_.self())
    return effects.push_back(Note{&notes::not_a_member, {member_.self().value}});
  if (deliver.type == type_batch) return on_batch(deliver, effects);
  if (deliver.type == Gossip::type) return handle(deliver, *this, &CasPaxos::on_gossip, effects);
  if (deliver.type == List::type) return handle(deliver, *this, &CasPaxos::on_list, effects);
  if (deliver.type == Listing::type) return handle(deliver, *this, &CasPaxos::on_listing, effects);
  if (deliver.type == Retire::type) return handle(deliver, removal_, &Removal::on_retire, effects);
  if (deliver.type == Retired::type)
    return handle(deliver, removal_, &Removal::on_retired, effects);
  if (deliver.type == Remove::type) return handle(deliver, removal_, &Removal::on_remove, effects);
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
    if (!member_.shares_era(deliver.issuer, era_asked_in(statement).value_or(member_.view().era),
                            effects))
      return;
    on_register_statement(statement, effects);
  }
}

void CasPaxos::on_register_statement(const Deliver& deliver, Effects& effects) {
  if (!member_.shares_era(deliver.issuer, era_asked_in(deliver).value_or(member_.view().era),
                          effects))
    return;
  if (!member_.view().membership->members.contains(deliver.issuer)) {
    return effects.push_back(Note{&notes::not_a_member, {deliver.issuer.value}});
  }
  if (recovery_.is_active()) return recovery_.on_register_statement(deliver, effects);
  member_.on_statement(deliver, effects);
}

void CasPaxos::on_gossip(PrincipalId issuer, const Gossip& message, Effects& effects) {
  const bool misses_rewrite = message.view.era == member_.floors().rewritten &&
                              message.rewritten < member_.floors().rewritten;
  if (message.view.era < member_.view().era || misses_rewrite)
    return member_.gossip({issuer}, effects);
  if (message.view.follows(member_.view())) {
    // A new member must not propose without the residue of the registers that were removed.
    member_.store_residue(message.residue, effects);
    adopt_view(message.view, effects);
  }
  eras_.on_rewritten(message.rewritten, effects);
  if (message.digest) sweeps_.on_digest(*message.digest, effects);
}

void CasPaxos::on_list(PrincipalId issuer, const List& list, Effects& effects) {
  if (!sweeps_.on_list(issuer, list, effects)) return;
  // The issuer may have lost a tombstone that it has reported.
  if (list.recovers && member_.view().membership->members.contains(issuer)) removal_.abort();
}

void CasPaxos::on_listing(PrincipalId issuer, Listing listing, Effects& effects) {
  eras_.on_sweep_result(sweeps_.on_listing(issuer, std::move(listing), effects), effects);
}

void CasPaxos::on_chore_reply(const Reply& answer, Effects& effects) {
  const std::optional<Chore> ended = chores_.on_reply(answer, eras_.proposal(), effects);
  if (!ended) return;
  eras_.on_chore_end(*ended);
  eras_.on_sweep_result(sweeps_.on_chore_end(*ended, effects), effects);
}

void CasPaxos::on_timer(TimerId timer, Effects& effects) {
  if (timer != Sweeps::timer) return member_.on_timer(timer, effects);
  for (const std::uint64_t page : sweeps_.on_timer())
    eras_.on_sweep_result(sweeps_.age_page(page, effects), effects);
  if (recovery_.is_active()) sweeps_.advance_recovery(effects);
  eras_.on_timer(effects);
  if (!sweeps_.empty() || eras_.is_changing()) sweeps_.start_timer(effects);
}

void CasPaxos::adopt_view(const View& view, Effects& effects) {
  const PrincipalSet former = member_.view().membership->members;
  member_.adopt_view(view, effects);
  eras_.on_view_adopted(effects);
  abort_tasks(effects);
  if (former.contains(member_.self()))
    member_.gossip(
        former | view.membership->members | view.membership->learners | member_.upkeep().hosts,
        effects);
  if (recovery_.is_active()) return sweeps_.probe_for_recovery(effects);
  eras_.rewrite_if_due(effects);
}

/// Ends the work that relies on the present members or on this member's votes.
void CasPaxos::abort_tasks(Effects& effects) {
  sweeps_.abort(effects);
  chores_.abort();
  removal_.abort();
  member_.abort_proposers(effects);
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

void CasPaxos::encode(StateWriter& out) const {
  member_.encode(out);
  // Until then, all else has its initial value or follows from the registers.
  const bool has_more = member_.upkeep().steady_ms > 0 || member_.floors() != Floors{} ||
                        sweeps_.timer_runs() || chores_.has_begun_any();
  out.flag(has_more);
  if (!has_more) return;
  member_.encode_upkeep(out);
  chores_.encode(out);
  removal_.encode(out);
  recovery_.encode(out);
  sweeps_.encode(out);
  eras_.encode(out);
  batcher_.encode(out);
}

}  // namespace parley::caspaxos
