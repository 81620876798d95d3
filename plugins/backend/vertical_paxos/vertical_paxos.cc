// SPDX-License-Identifier: Apache-2.0
//
// Dispatch and start.
#include "plugins/backend/vertical_paxos/vertical_paxos.h"

#include "core/base/assert.h"
#include "plugins/backend/vertical_paxos/notes.h"

namespace parley::vertical_paxos {
namespace {

/// The facts hold `early_` as this bit of the life.
constexpr std::uint64_t early_bit = std::uint64_t{1} << 62;

constexpr mastered::EpochNotes shared_notes{.epoch_adopted = &notes::epoch_adopted,
                                            .proposed = &notes::proposed,
                                            .suspected = &notes::suspected,
                                            .slow_disk = &notes::slow_disk,
                                            .asked_master = &notes::asked_master,
                                            .master_unavailable = &notes::master_unavailable,
                                            .preempted = &notes::preempted,
                                            .not_ready = &notes::not_ready,
                                            .stale_call = &notes::stale_call,
                                            .stale_base = &notes::stale_base,
                                            .branch_dropped = &notes::branch_dropped,
                                            .method_too_large = &notes::method_too_large,
                                            .overloaded = &notes::overloaded,
                                            .exhausted = &notes::exhausted,
                                            .below_floor = &notes::below_floor,
                                            .timed_out = &notes::timed_out,
                                            .push_unknown = &notes::push_unknown,
                                            .confirmed_read = &notes::confirmed_read,
                                            .suffix_dropped = &notes::suffix_dropped,
                                            .conflict = &notes::conflict,
                                            .compacted = &notes::compacted,
                                            .recovery_begun = &notes::recovery_begun,
                                            .recovery_finished = &notes::recovery_finished,
                                            .membership_fixed = &notes::membership_fixed,
                                            .late = &notes::late,
                                            .malformed = &notes::malformed};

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

std::unique_ptr<Machine> make_machine(const BackendSpec& spec) {
  return std::make_unique<VerticalPaxos>(spec.initial, options_of(spec));
}

VerticalPaxos::VerticalPaxos(const Object& initial, const Options& options)
    : EpochBackend(initial, options, shared_notes, seeded_bugs()),
      write_quorum_(options.write_quorum),
      write_quorum_known_(options.write_quorum_known) {}

std::optional<Index> VerticalPaxos::needed_entries() const {
  const Leader* leader = leadership();
  return leader != nullptr ? needed_to_catch_up(leader->peers, log().base()) : std::nullopt;
}

void VerticalPaxos::on_start(ByteView kept, Effects& effects) {
  if (!write_quorum_known_) effects.push_back(Note{&notes::unknown_write_quorum});
  history_ = {{*first_}};
  if (!kept.empty()) {
    Reader facts{kept};
    const std::uint64_t life = facts.varint();
    life_ = life & ~early_bit;
    early_ = (life & early_bit) != 0;
    std::optional<History> history = decode_history(facts.rest());
    PARLEY_ASSERT(history.has_value() && "our own facts do not decode");
    history_ = *std::move(history);
  }
  // A log that ends in this epoch came from its leader.
  verified_ = log().tip().time == epoch() ? log().last() : commit();
  if (epoch() != first_->epoch.value) announce_members(effects);
  if (leader_id() != self_) return watch(effects);
  const Position tip = log().tip();
  if (tip.time == epoch()) {
    // Its barrier was durable with what made it the leader.
    effects.push_back(Note{&notes::resumed, {epoch()}});
    Leader& leader = lead(log().last() - tip.version + 1, effects);
    leader.closed = early_ && !mutated(Mutation::ResumesEarlyEpoch);
    if (membership().members.size() == 1) note_recovered_vote(effects);
    begin_round(effects);
    return advance_commit(effects);
  }
  if (replica_.is_new()) {
    remember();
    note_promise(effects);
  }
  if (replica_.is_new() || replays_old_trace_) return begin_gathering(effects);
  // Its own vote counts only in a later step, when the node has said whether data was lost.
  role_ = Gathering{.votes = {{self_, tip}}};
  effects.push_back(SetTimer{timer_heartbeat, options_.heartbeat, options_.heartbeat});
  ask_promises(std::get<Gathering>(role_), effects);
}

void VerticalPaxos::on_message(const Deliver& deliver, Effects& effects) {
  if (has_left_to_stop() && deliver.type == Accept::type) return;
  const auto handle =
      [&]<class Message>(void (VerticalPaxos::*handler)(PrincipalId, Message, Effects&)) {
        std::optional<Message> message = decode<Message>(deliver.record);
        if (!message) return malformed(deliver.issuer, deliver.type, effects);
        (this->*handler)(deliver.issuer, *std::move(message), effects);
      };
  switch (deliver.type.value) {
    case Epochs::type.value:
      return handle(&VerticalPaxos::on_epochs);
    case Promise::type.value:
      return handle(&VerticalPaxos::on_promise);
    case Accept::type.value:
      return handle(&VerticalPaxos::on_accept);
    case Accepted::type.value:
      return handle(&VerticalPaxos::on_accepted);
    case Hello::type.value:
      return handle(&VerticalPaxos::on_hello);
    case Fetch::type.value:
      return handle(&VerticalPaxos::on_fetch);
    case Fetched::type.value:
      return handle(&VerticalPaxos::on_fetched);
    case SendPart::type.value:
      return handle(&VerticalPaxos::on_send_part);
    case TookPart::type.value:
      return handle(&VerticalPaxos::on_took_part);
    case PromiseAfterLoss::type.value:
      return handle(&VerticalPaxos::on_promise_after_loss);
    default:
      return malformed(deliver.issuer, deliver.type, effects);
  }
}

void VerticalPaxos::on_timer(TimerId timer, Effects& effects) {
  if (timer == timer_durable) return on_durable(effects);
  master_.tick();
  timer == timer_watch ? on_watch_timer(effects) : on_beat_timer(effects);
}

/// Effect: the epochs and the life outlive this life from this step on.
void VerticalPaxos::remember() {
  Bytes facts;
  Writer out{facts};
  out.varint(early_ ? life_ | early_bit : life_);
  out.raw(encode_history(history_));
  replica_.remember(std::move(facts));
}

/// Whether the message is of this node's epoch. Those of others have no effect: who
/// is in an older one is told of this one, and who is in a later one asked for it.
bool VerticalPaxos::current(PrincipalId issuer, Time said, Effects& effects) {
  if (said == epoch()) return true;
  if (said < epoch() && mutated(Mutation::AcceptsBelowEpoch)) return true;
  if (said < epoch()) {
    effects.push_back(Note{&notes::fenced, {issuer.value, said}});
    effects.push_back(message_to(issuer, Epochs{history_}));
  } else {
    effects.push_back(Note{&notes::behind, {issuer.value, said}});
    effects.push_back(message_to(issuer, Hello{epoch()}));
  }
  return false;
}

}  // namespace parley::vertical_paxos
