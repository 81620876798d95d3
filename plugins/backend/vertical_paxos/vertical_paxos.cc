// SPDX-License-Identifier: Apache-2.0
//
// Dispatch and start.
#include "plugins/backend/vertical_paxos/vertical_paxos.h"

#include "core/base/assert.h"
#include "core/base/overloaded.h"
#include "plugins/backend/vertical_paxos/notes.h"

namespace parley::vertical_paxos {
namespace {

/// The facts hold `early_` as this bit of the life.
constexpr std::uint64_t early_bit = std::uint64_t{1} << 62;

}  // namespace

VerticalPaxos::VerticalPaxos(const Object& initial, const Options& options)
    : options_(options),
      replica_(initial, {.times = epochs,
                         .snapshot_after = options.snapshot_after,
                         .suffix_dropped = &notes::suffix_dropped,
                         .compacted = &notes::compacted,
                         .forgets_entries = mutated(Mutation::ForgetsEntries),
                         .trims_without_snapshot = mutated(Mutation::TrimsWithoutSnapshot),
                         .snapshots_without_tail = mutated(Mutation::SnapshotWithoutTail)}),
      delays_(options.suspect_after / 2),
      branches_({.stale_call = &notes::stale_call,
                 .stale_base = &notes::stale_base,
                 .dropped = &notes::branch_dropped,
                 .too_large = &notes::method_too_large},
                mutated(Mutation::PushesOnMovedBase)) {}

void VerticalPaxos::step(const Input& input, Effects& effects) {
  const bool checkpoints = replica_.take_checkpoint_input(input, effects);
  // What a snapshot stands for was decided in earlier steps, so that a crash after
  // this one seldom finds decisions that nobody has seen.
  if (!std::holds_alternative<Start>(input)) {
    const Leader* leader = leading();
    replica_.compact(
        leader != nullptr ? needed_to_catch_up(leader->peers, log().base()) : std::nullopt,
        effects);
  }
  if (checkpoints) return;
  std::visit(
      overloaded{
          [&](const Start& start) { on_start(start, effects); },
          [&](const Deliver& deliver) { on_deliver(deliver, effects); },
          [&](const Submit& submit) { on_submit(submit, effects); },
          [&](const Answered& answered) { on_answered(answered, effects); },
          [&](const TimerFired& fired) { on_timer(fired.timer, effects); },
          [](const Drawn&) { PARLEY_ASSERT(false && "this machine draws nothing"); },
          [&](const MembershipChanged& change) {
            effects.push_back(Note{&notes::membership_fixed, {change.membership->epoch.value}});
          },
      },
      input);
  replica_.persist(effects);
}

void VerticalPaxos::on_start(const Start& start, Effects& effects) {
  self_ = start.self;
  if (!options_.write_quorum_known) effects.push_back(Note{&notes::unknown_write_quorum});
  const Bytes kept = replica_.recover(start.recovered, start.membership, effects);
  options_.early_send = options_.early_send && start.background_writes;
  if (options_.early_send) replica_.allow_background_writes();
  first_ = replica_.members().front().members;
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
  begin_gathering(effects);
}

void VerticalPaxos::on_deliver(const Deliver& deliver, Effects& effects) {
  if (deliver.issuer == self_) return malformed(deliver.issuer, deliver.type, effects);
  const auto handle =
      [&]<class Message>(void (VerticalPaxos::*handler)(PrincipalId, Message, Effects&)) {
        std::optional<Message> message = decode<Message>(deliver.record);
        if (!message) return malformed(deliver.issuer, deliver.type, effects);
        (this->*handler)(deliver.issuer, *std::move(message), effects);
      };
  note_recovered_vote(effects);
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
    case type_delay.value:
      return on_delay(deliver.issuer, deliver.record, effects);
    default:
      return malformed(deliver.issuer, deliver.type, effects);
  }
}

void VerticalPaxos::on_timer(TimerId timer, Effects& effects) {
  if (timer == timer_durable) return on_durable(effects);
  if (timer == timer_calls) return on_calls_timer(effects);
  if (timer == NodeDelays::timer) return delays_.on_timer(effects);
  if (timer == timer_reads) {
    if (Leader* leader = leading()) answer_reads(*leader, effects);
    return;
  }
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

/// Effect: everything up to `index` is applied, and who pushed it has an answer.
/// Precondition: the log has it.
void VerticalPaxos::commit_to(Index index, Effects& effects) {
  replica_.commit_to(index, effects, [&](Index applied, Bytes result) {
    if (pushes_.empty() || pushes_.front().index != applied) return;
    effects.push_back(answer_to(pushes_.front().request, {.position = log().position_at(applied),
                                                          .value = std::move(result)}));
    pushes_.pop_front();
  });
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

void VerticalPaxos::malformed(PrincipalId issuer, StatementType type, Effects& effects) const {
  effects.push_back(Note{&notes::malformed, {issuer.value, type.value}});
}

void VerticalPaxos::late(PrincipalId issuer, StatementType type, Effects& effects) const {
  effects.push_back(Note{&notes::late, {issuer.value, type.value}});
}

}  // namespace parley::vertical_paxos
