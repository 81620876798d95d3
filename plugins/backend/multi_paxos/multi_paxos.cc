// SPDX-License-Identifier: Apache-2.0
//
// Dispatch and start.
#include "plugins/backend/multi_paxos/multi_paxos.h"

#include "core/base/assert.h"
#include "core/base/overloaded.h"

namespace parley::multi_paxos {

MultiPaxos::MultiPaxos(const Object& initial, const Options& options)
    : initial_(initial),
      options_(options),
      replica_(initial, {.times = ballots,
                         .snapshot_after = options.snapshot_after,
                         .suffix_dropped = &notes::suffix_dropped,
                         .compacted = &notes::compacted,
                         .forgets_entries = mutated(Mutation::ForgetsEntries),
                         .trims_without_snapshot = mutated(Mutation::TrimsWithoutSnapshot),
                         .snapshots_without_tail = mutated(Mutation::SnapshotWithoutTail)}),
      delays_(options.election_timeout / 2),
      branches_({.stale_call = &notes::stale_call,
                 .stale_base = &notes::stale_base,
                 .dropped = &notes::branch_dropped,
                 .too_large = &notes::method_too_large},
                mutated(Mutation::PushesOnMovedBase)) {}

/// What a snapshot stands for was decided in earlier steps, so that a crash after this one seldom
/// finds decisions that nobody has seen.
void MultiPaxos::begin_step(Effects& effects) {
  if (damaged_) return;  // A snapshot would drop the records that a repair needs.
  const Leader* role = std::get_if<Leader>(&role_);
  replica_.compact(role != nullptr ? needed_to_catch_up(role->peers, log().base()) : std::nullopt,
                   effects);
}

void MultiPaxos::step(const Input& input, Effects& effects) {
  const bool checkpoints = !damaged_ && replica_.take_checkpoint_input(input, effects);
  if (!std::holds_alternative<Start>(input)) begin_step(effects);
  if (checkpoints) return;
  std::visit(
      overloaded{
          [&](const Start& start) { on_start(start, effects); },
          [&](const Deliver& deliver) { on_deliver(deliver, effects); },
          [&](const Submit& submit) { on_submit(submit, effects); },
          [](const Answered&) { PARLEY_ASSERT(false && "this machine asks no instance"); },
          [&](const TimerFired& fired) { on_timer(fired.timer, effects); },
          [](const Drawn&) { PARLEY_ASSERT(false && "this machine draws nothing"); },
          [&](const MembershipChanged& change) {
            effects.push_back(Note{&notes::membership_fixed, {change.membership->epoch.value}});
          },
      },
      input);
  end_step(effects);
}

void MultiPaxos::end_step(Effects& effects) {
  finish_recovery(effects);
  admit_changes(effects);
  if (const Leader* role = std::get_if<Leader>(&role_); role && !role->candidates.empty()) {
    appoint_successor(effects);
  }
  // A leader says itself when it votes for its own entries.
  if (!std::holds_alternative<Leader>(role_)) replica_.persist(effects);
}

void MultiPaxos::on_start(const Start& start, Effects& effects) {
  self_ = start.self;
  told_ = start.membership;
  told_epoch_ = start.membership->epoch;
  const Bytes facts = recover_log(start, effects);
  if (start.background_writes) replica_.allow_background_writes();
  if (!facts.empty()) {
    Reader kept{facts};
    promised_ = kept.varint();
    owed_ = Duration{static_cast<std::int64_t>(kept.varint())};
    if (kept.remaining() > 0) {
      restored_ = {kept.varint(), kept.varint(), read_position(kept, ballots)};
      restored_.discarded_log = kept.remaining() > 0 && kept.flag();
    }
  }
  announce_members(effects);
  // The promised ballot's leader may hold a lease that an earlier life of this
  // member acknowledged; of earlier ballots none can, or it had not promised this one.
  if (owed_ > Duration{0} && !mutated(Mutation::ForgetsLease)) wait(promised_, owed_, effects);
  set_election_timer(effects);
}

void MultiPaxos::on_deliver(const Deliver& deliver, Effects& effects) {
  if (deliver.issuer == self_) return malformed(deliver.issuer, deliver.type, effects);
  const auto handle =
      [&]<class Message>(void (MultiPaxos::*handler)(PrincipalId, Message, Effects&)) {
        std::optional<Message> message = decode<Message>(deliver.record);
        if (!message) return malformed(deliver.issuer, deliver.type, effects);
        (this->*handler)(deliver.issuer, *std::move(message), effects);
      };
  if (damaged_ && !recovery_) return late(deliver.issuer, deliver.type, effects);
  if (deliver.type == AskRepair::type) return handle(&MultiPaxos::on_ask_repair);
  if (deliver.type == RepairPart::type) return handle(&MultiPaxos::on_repair_part);
  if (deliver.type == AskRecovery::type) return handle(&MultiPaxos::on_ask_recovery);
  if (deliver.type == RecoveryAnswer::type) return handle(&MultiPaxos::on_recovery_answer);
  if (abstains() && deliver.type != AskResign::type) {
    return deliver_while_abstaining(deliver, effects);
  }
  switch (deliver.type.value) {
    case AskVote::type.value:
      return handle(&MultiPaxos::on_ask_vote);
    case Vote::type.value:
      return handle(&MultiPaxos::on_vote);
    case Refused::type.value:
      return handle(&MultiPaxos::on_refused);
    case AcceptEntries::type.value:
      return handle(&MultiPaxos::on_accept_entries);
    case Accepted::type.value:
      return handle(&MultiPaxos::on_accepted);
    case Committed::type.value:
      return handle(&MultiPaxos::on_committed);
    case AskResign::type.value:
      return handle(&MultiPaxos::on_ask_resign);
    case ResignAnswer::type.value:
      return handle(&MultiPaxos::on_resign_answer);
    case SendPart::type.value:
      return handle(&MultiPaxos::on_send_part);
    case TookPart::type.value:
      return handle(&MultiPaxos::on_took_part);
    case AskReadIndex::type.value:
      return handle(&MultiPaxos::on_ask_read_index);
    case ReadIndex::type.value:
      return handle(&MultiPaxos::on_read_index);
    case type_delay.value:
      return on_delay(deliver.issuer, deliver.record, effects);
    default:
      return malformed(deliver.issuer, deliver.type, effects);
  }
}

void MultiPaxos::on_timer(TimerId timer, Effects& effects) {
  if (timer == timer_durable) return on_durable(effects);
  if (timer == timer_heartbeat) return on_heartbeat_timer(effects);
  if (timer == timer_election) return on_election_timer(effects);
  if (timer == timer_hold_even || timer == timer_hold_odd) return on_hold_over(timer, effects);
  if (timer == timer_wait) return on_wait_over(effects);
  if (timer == timer_recovery) return ask_recovery(effects);
  if (timer == timer_recovery_wait) return on_recovery_wait_over(effects);
  if (timer == timer_offers) return offers_.clear();
  if (timer == timer_pushes) {
    if (std::holds_alternative<Leader>(role_)) advance_commit(effects);
    return;
  }
  if (timer == NodeDelays::timer) return delays_.on_timer(effects);
  if (timer == timer_reads) {
    if (std::holds_alternative<Leader>(role_)) answer_reads(effects);
    return answer_follower_reads(effects);
  }
  if (timer == timer_repeat_index) follower_reads_.repeats = false;
  if (timer == timer_ask_index || timer == timer_repeat_index) return ask_read_index(effects);
  on_calls_timer(effects);
}

void MultiPaxos::malformed(PrincipalId issuer, StatementType type, Effects& effects) const {
  effects.push_back(Note{&notes::malformed, {issuer.value, type.value}});
}

void MultiPaxos::late(PrincipalId issuer, StatementType type, Effects& effects) const {
  effects.push_back(Note{&notes::late, {issuer.value, type.value}});
}

}  // namespace parley::multi_paxos
