// SPDX-License-Identifier: Apache-2.0
//
// Dispatch and start.
#include "plugins/backend/chain/chain.h"

#include "core/base/assert.h"

namespace parley::chain {
namespace {

mastered::EpochNotes shared_notes(const Notes& own) {
  return {.epoch_adopted = &own.epoch_adopted,
          .proposed = &own.proposed,
          .suspected = &own.suspected,
          .slow_disk = &own.slow_disk,
          .asked_master = &own.asked_master,
          .master_unavailable = &own.master_unavailable,
          .preempted = &own.preempted,
          .not_ready = &own.not_ready,
          .stale_call = &own.stale_call,
          .stale_base = &own.stale_base,
          .branch_dropped = &own.branch_dropped,
          .method_too_large = &own.method_too_large,
          .overloaded = &own.overloaded,
          .exhausted = &own.exhausted,
          .below_floor = &own.below_floor,
          .timed_out = &own.timed_out,
          .push_unknown = &own.push_unknown,
          .confirmed_read = &own.confirmed_read,
          .suffix_dropped = &own.suffix_dropped,
          .conflict = &own.conflict,
          .compacted = &own.compacted,
          .recovery_begun = &own.recovery_begun,
          .recovery_finished = &own.recovery_finished,
          .membership_fixed = &own.membership_fixed,
          .late = &own.late,
          .malformed = &own.malformed};
}

mastered::EpochBugs seeded_bugs() {
  return {.forgets_entries = mutated(Mutation::ForgetsEntries),
          .forgets_epoch = mutated(Mutation::ForgetsEpoch),
          .trims_without_snapshot = mutated(Mutation::TrimsWithoutSnapshot),
          .snapshot_without_tail = mutated(Mutation::SnapshotWithoutTail),
          .pushes_on_moved_base = mutated(Mutation::PushesOnMovedBase),
          .shares_branch = mutated(Mutation::SharesBranch),
          .reads_unconfirmed = mutated(Mutation::ReadsUnconfirmed),
          .counts_unsynced = mutated(Mutation::CountsUnsynced),
          .recovery_counts_lost_log = mutated(Mutation::RecoveryCountsLostLog)};
}

}  // namespace

std::unique_ptr<Machine> make_machine(const BackendSpec& spec, Shape shape) {
  return std::make_unique<Chain>(spec.initial, options_of(spec, shape));
}

Chain::Chain(const Object& initial, const Options& options)
    : EpochBackend(initial, options, shared_notes(*options.notes), seeded_bugs()),
      shape_(options.shape),
      own_notes_(options.notes) {}

void Chain::step(const Input& input, Effects& effects) {
  const std::size_t first = effects.size();
  EpochBackend::step(input, effects);
  if (!paths_.detoured.empty()) take_detours(first, effects);
}

void Chain::on_start(ByteView kept, Effects& effects) {
  facts_.epoch = {*first_, first_->epoch.value, first_->members};
  if (!kept.empty()) {
    std::optional<Facts> facts = decode_facts(kept);
    PARLEY_ASSERT(facts.has_value() && "our own facts do not decode");
    facts_ = *std::move(facts);
    life_ = facts_.life;
  }
  if (epoch() != first_->epoch.value) announce_members(effects);
  const Position tip = log().tip();
  const bool in_epoch = tip.time == epoch();
  // A head without its barrier has not taken over, because it may lack committed entries.
  if (leader_id() == self_ && !in_epoch && epoch() != first_->epoch.value) return follow(effects);
  verified_ = in_epoch || leader_id() == self_ ? log().last() : commit();
  if (leader_id() != self_) {
    watch(effects);
  } else if (replica_.is_new()) {
    remember();
    note_promise(effects);
    take_over(effects);
  } else {
    head_ = Head{{.first = in_epoch ? log().last() - tip.version + 1 : log().last() + 1,
                  .closed = facts_.epoch.early && !mutated(Mutation::ResumesEarlyEpoch)}};
    if (membership().members.size() == 1) note_recovered_vote(effects);
    effects.push_back(SetTimer{timer_heartbeat, options_.heartbeat, options_.heartbeat});
  }
  begin_feeds();
  serve_all(effects);
  // In an early epoch the node reports its log when it is asked, after note_recovered_vote.
  advance(facts_.epoch.early ? stable() : 0, effects);
}

void Chain::on_message(const Deliver& deliver, Effects& effects) {
  // The answer to a heartbeat reminds the head of the new epoch.
  if (has_left_to_stop() && deliver.type != Heartbeat::type) return;
  note_path(deliver, /*is_detour=*/false, effects);
  dispatch(deliver, effects);
}

void Chain::dispatch(const Deliver& deliver, Effects& effects) {
  const auto handle = [&]<class Message>(void (Chain::*handler)(PrincipalId, Message, Effects&)) {
    std::optional<Message> message = decode<Message>(deliver.record);
    if (!message) return malformed(deliver.issuer, deliver.type, effects);
    (this->*handler)(deliver.issuer, *std::move(message), effects);
  };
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
    case AskLogEnd::type.value:
      return handle(&Chain::on_ask_log_end);
    case LogEnd::type.value:
      return handle(&Chain::on_log_end);
    case Detour::type.value:
      return handle(&Chain::on_detour);
    default:
      return malformed(deliver.issuer, deliver.type, effects);
  }
}

void Chain::on_timer(TimerId timer, Effects& effects) {
  if (timer == timer_durable) return on_durable(effects);
  if (timer == timer_heartbeat) return on_heartbeat_timer(effects);
  on_watch_timer(effects);
}

void Chain::remember() {
  facts_.life = life_;
  replica_.remember(encode_facts(facts_));
}

/// Whether the message is of this node's epoch. Those of others have no effect: an
/// older one is told so, and of a later one the master knows more.
bool Chain::current(PrincipalId issuer, Time said, Effects& effects) {
  if (said == epoch() || mutated(Mutation::UncheckedEpoch)) return true;
  if (said < epoch()) {
    effects.push_back(Note{&own_notes_->fenced, {issuer.value, said}});
    effects.push_back(message_to(issuer, Hello{epoch()}));
  } else {
    effects.push_back(Note{&own_notes_->behind, {issuer.value, said}});
    look_for_epoch(effects);
  }
  return false;
}

}  // namespace parley::chain
