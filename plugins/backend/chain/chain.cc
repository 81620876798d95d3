// SPDX-License-Identifier: Apache-2.0
//
// Dispatch and start.
#include "plugins/backend/chain/chain.h"

#include "core/base/assert.h"
#include "core/base/overloaded.h"

namespace parley::chain {

Chain::Chain(const Object& initial, const Options& options)
    : options_(options),
      replica_(initial, {.times = epochs,
                         .snapshot_after = options.snapshot_after,
                         .suffix_dropped = &options.notes->suffix_dropped,
                         .compacted = &options.notes->compacted,
                         .forgets_entries = mutated(Mutation::ForgetsEntries),
                         .trims_without_snapshot = mutated(Mutation::TrimsWithoutSnapshot),
                         .snapshots_without_tail = mutated(Mutation::SnapshotWithoutTail)}),
      delays_(options.suspect_after / 2),
      branches_({.stale_call = &options.notes->stale_call,
                 .stale_base = &options.notes->stale_base,
                 .dropped = &options.notes->branch_dropped,
                 .too_large = &options.notes->method_too_large},
                mutated(Mutation::PushesOnMovedBase)) {}

void Chain::step(const Input& input, Effects& effects) {
  const bool checkpoints = replica_.take_checkpoint_input(input, effects);
  // What a snapshot stands for was decided in earlier steps, so that a crash after
  // this one seldom finds decisions that nobody has seen.
  if (!std::holds_alternative<Start>(input)) {
    replica_.compact(needed_to_catch_up(feeds_, log().base()), effects);
  }
  if (checkpoints) return;
  std::visit(overloaded{
                 [&](const Start& start) { on_start(start, effects); },
                 [&](const Deliver& deliver) { on_deliver(deliver, effects); },
                 [&](const Submit& submit) { on_submit(submit, effects); },
                 [&](const Answered& answered) { on_answered(answered, effects); },
                 [&](const TimerFired& fired) { on_timer(fired.timer, effects); },
                 [](const Drawn&) { PARLEY_ASSERT(false && "this machine draws nothing"); },
                 [&](const MembershipChanged& change) {
                   effects.push_back(
                       Note{&options_.notes->membership_fixed, {change.membership->epoch.value}});
                 },
             },
             input);
  replica_.persist(effects);
}

void Chain::on_start(const Start& start, Effects& effects) {
  self_ = start.self;
  const Bytes kept = replica_.recover(start.recovered, start.membership, effects);
  options_.early_send = options_.early_send && start.background_writes;
  if (options_.early_send) replica_.allow_background_writes();
  first_ = replica_.members().front().members;
  facts_.epoch = {*first_, first_->epoch.value, first_->members};
  if (!kept.empty()) {
    std::optional<Facts> facts = decode_facts(kept);
    PARLEY_ASSERT(facts.has_value() && "our own facts do not decode");
    facts_ = *std::move(facts);
  }
  if (epoch() != first_->epoch.value) announce_members(effects);
  const Position tip = log().tip();
  const bool in_epoch = tip.time == epoch();
  verified_ = in_epoch || head_id() == self_ ? log().last() : commit();
  if (head_id() != self_) {
    watch(effects);
  } else if (replica_.is_new()) {
    replica_.remember(encode_facts(facts_));
    note_promise(effects);
    take_over(effects);
  } else {
    head_ = Head{.first = in_epoch ? log().last() - tip.version + 1 : log().last() + 1,
                 .closed = facts_.epoch.early && !mutated(Mutation::ResumesEarlyEpoch)};
    if (membership().members.size() == 1) note_recovered_vote(effects);
    effects.push_back(SetTimer{timer_heartbeat, options_.heartbeat, options_.heartbeat});
  }
  begin_feeds();
  serve_all(effects);
  // In an early epoch the node reports its log when it is asked, after note_recovered_vote.
  advance(facts_.epoch.early ? stable() : 0, effects);
}

void Chain::on_deliver(const Deliver& deliver, Effects& effects) {
  if (deliver.issuer == self_) return malformed(deliver.issuer, deliver.type, effects);
  const auto handle = [&]<class Message>(void (Chain::*handler)(PrincipalId, Message, Effects&)) {
    std::optional<Message> message = decode<Message>(deliver.record);
    if (!message) return malformed(deliver.issuer, deliver.type, effects);
    (this->*handler)(deliver.issuer, *std::move(message), effects);
  };
  note_recovered_vote(effects);
  switch (deliver.type.value) {
    case type_early_entries.value:
      return handle(&Chain::on_early_entries);
    case Entries::type.value:
      return handle(&Chain::on_entries);
    case Received::type.value:
      return handle(&Chain::on_received);
    case Heartbeat::type.value:
      return handle(&Chain::on_heartbeat);
    case HeartbeatAnswer::type.value:
      return handle(&Chain::on_heartbeat_answer);
    case Hello::type.value:
      return handle(&Chain::on_hello);
    case SendPart::type.value:
      return handle(&Chain::on_send_part);
    case TookPart::type.value:
      return handle(&Chain::on_took_part);
    case type_delay.value:
      return on_delay(deliver.issuer, deliver.record, effects);
    default:
      return malformed(deliver.issuer, deliver.type, effects);
  }
}

void Chain::on_timer(TimerId timer, Effects& effects) {
  if (timer == timer_durable) return on_durable(effects);
  if (timer == timer_heartbeat) return on_heartbeat_timer(effects);
  if (timer == timer_watch) return on_watch_timer(effects);
  if (timer == NodeDelays::timer) return delays_.on_timer(effects);
  if (timer == timer_reads) {
    if (head_) answer_reads(effects);
    return;
  }
  on_calls_timer(effects);
}

/// Effect: everything up to `index` is applied, and who pushed it has an answer.
/// Precondition: the log has it.
void Chain::commit_to(Index index, Effects& effects) {
  replica_.commit_to(index, effects, [&](Index applied, Bytes result) {
    if (!head_ || head_->pushes.empty() || head_->pushes.front().index != applied) return;
    effects.push_back(
        answer_to(head_->pushes.front().request,
                  {.position = log().position_at(applied), .value = std::move(result)}));
    head_->pushes.pop_front();
  });
}

/// Whether the message is of this node's epoch. Those of others have no effect: an
/// older one is told so, and of a later one the master knows more.
bool Chain::current(PrincipalId issuer, Time said, Effects& effects) {
  if (said == epoch() || mutated(Mutation::UncheckedEpoch)) return true;
  if (said < epoch()) {
    effects.push_back(Note{&options_.notes->fenced, {issuer.value, said}});
    effects.push_back(message_to(issuer, Hello{epoch()}));
  } else {
    effects.push_back(Note{&options_.notes->behind, {issuer.value, said}});
    look_for_epoch(effects);
  }
  return false;
}

void Chain::malformed(PrincipalId issuer, StatementType type, Effects& effects) const {
  effects.push_back(Note{&options_.notes->malformed, {issuer.value, type.value}});
}

void Chain::late(PrincipalId issuer, StatementType type, Effects& effects) const {
  effects.push_back(Note{&options_.notes->late, {issuer.value, type.value}});
}

}  // namespace parley::chain
