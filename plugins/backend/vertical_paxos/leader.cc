// SPDX-License-Identifier: Apache-2.0
//
// What only the leader of an epoch does: it adds entries and sends them on, commits
// what a write quorum has, finds out who is silent, and makes room for those who
// came back.
#include <algorithm>
#include <functional>

#include "plugins/backend/vertical_paxos/notes.h"
#include "plugins/backend/vertical_paxos/vertical_paxos.h"

namespace parley::vertical_paxos {

/// Effect: the log goes on with these, in this epoch. Returns the last one's index.
Index VerticalPaxos::append_own(EntryKind kind, const std::vector<SharedBytes>& methods,
                                Effects& effects) {
  for (const SharedBytes& method : methods) {
    replica_.append({epoch(), kind, method});
    const Position place = log().tip();
    effects.push_back(Note{&ado_notes::append, {place.time, place.version, 0}, method});
  }
  verified_ = log().last();
  write_log(effects);
  return log().last();
}

void VerticalPaxos::on_beat_timer(Effects& effects) {
  if (std::holds_alternative<Gathering>(role_)) return on_gathering_beat(effects);
  Leader* leader = leading();
  if (leader == nullptr) return;
  effects.push_back(SetTimer{timer_beat, options_.heartbeat, options_.heartbeat});
  count_silence(effects);
  // Its own reception may be what failed. Without heartbeats the members replace it.
  if (is_isolated()) {
    effects.push_back(Note{&notes::isolated, {epoch()}});
    return suspect(effects);
  }
  for (auto& [id, peer] : leader->peers) tick_transfer(id, peer.transfer, effects);
  improve_epoch(silent_members(), effects);
  if (++leader->beats >= beats_per_look || wants_early()) {
    leader->beats = 0;
    look_for_epoch(effects);
  }
  leader->confirmed == leader->round ? begin_round(effects) : heartbeats(effects);
}

void VerticalPaxos::begin_round(Effects& effects) {
  ++leading()->round;
  heartbeats(effects);
  confirm_rounds(effects);
}

void VerticalPaxos::heartbeats(Effects& effects) {
  for (auto& [id, peer] : leading()->peers) heartbeat(id, peer, effects);
}

/// The answer tells whether the node has all that it was sent. Entries that are only slow to
/// arrive are not sent twice.
void VerticalPaxos::heartbeat(PrincipalId to, Peer& peer, Effects& effects) {
  const Index previous = std::max(peer.next - 1, log().base());
  effects.push_back(message_to(
      to, Accept{epoch(), leading()->round, previous, log().time_at(previous), commit(), {}}));
  if (peer.match >= commit()) peer.commit_told = commit();
}

/// Effect: the node is sent what it lacks, as far as its window allows.
void VerticalPaxos::serve(PrincipalId to, Peer& peer, Effects& effects) {
  while (!peer.probing && peer.next > log().base() && peer.next <= verified_ &&
         log().bytes_between(std::max(peer.match, log().base()), peer.next - 1) < window_bytes) {
    send_entries(to, peer, effects);
  }
  if (peer.commit_told < commit() && peer.match >= commit()) heartbeat(to, peer, effects);
}

void VerticalPaxos::serve_all(Effects& effects) {
  for (auto& [id, peer] : leading()->peers) serve(id, peer, effects);
}

/// Where a message of the entries after `previous` ends. Precondition: base <= previous < last.
Index VerticalPaxos::end_of_message(Index previous, Index last) const {
  Index end = previous + 1;
  while (end < last && end - previous < entries_per_message_max &&
         log().bytes_between(previous, end + 1) <= message_bytes_max) {
    ++end;
  }
  return end;
}

/// Effect: one message of entries from the next one on. Precondition: base < next <= last.
void VerticalPaxos::send_entries(PrincipalId to, Peer& peer, Effects& effects) {
  const Index previous = peer.next - 1;
  const Index end = end_of_message(previous, verified_);
  peer.next = end + 1;
  if (peer.next > commit()) peer.commit_told = commit();
  effects.push_back(
      message_to(to, Accept{epoch(), leading()->round, previous, log().time_at(previous), commit(),
                            log().entries_between(previous, end)}));
}

void VerticalPaxos::on_accepted(PrincipalId issuer, Accepted message, Effects& effects) {
  if (!current(issuer, message.epoch, effects)) return;
  Leader* leader = leading();
  // The node may hold entries that this leader has lost in a crash.
  if (leader != nullptr && leader->closed) message.index = std::min(message.index, verified_);
  // Beyond what this life knows: a lie, or an answer to an earlier life.
  const bool expected = leader != nullptr && leader->peers.contains(issuer) &&
                        message.index <= verified_ && message.round <= leader->round;
  if (!expected) return late(issuer, Accepted::type, effects);
  Peer& peer = leader->peers.at(issuer);
  peer.silent = 0;
  // Asked about the last entry that it acknowledged, the node reports that it lacks it.
  const bool went_back = !message.matched && message.index < peer.match && peer.probing &&
                         peer.next == peer.match + 1 && message.round >= peer.round;
  if (went_back) {
    effects.push_back(Note{&notes::log_went_back, {issuer.value, peer.match, message.index}});
    peer.match = 0;
  }
  peer.round = std::max(peer.round, message.round);
  peer.match = std::max(peer.match, message.index);
  if (message.matched) {
    peer.next = std::max(peer.next, peer.match + 1);
    peer.probing = false;
    if (peer.match >= log().base()) peer.transfer.reset();
    serve(issuer, peer, effects);
  } else {
    on_mismatch(issuer, peer, effects);
  }
  advance_commit(effects);
  confirm_rounds(effects);
}

/// Goes back to where the logs are known to agree, or sends an image if that is not in the log.
void VerticalPaxos::on_mismatch(PrincipalId issuer, Peer& peer, Effects& effects) {
  const bool news = !peer.probing || peer.next != peer.match + 1;
  if (!peer.probing) effects.push_back(Note{&notes::resent, {issuer.value, peer.match + 1}});
  peer.next = peer.match + 1;
  peer.probing = true;
  if (peer.match < log().base()) {
    peer.had_image = true;
    send_parts(issuer, peer.transfer, effects);
  } else if (news) {
    heartbeat(issuer, peer, effects);
  }
}

/// The greatest value that a write quorum of the members has reached.
template <class Value>
Value VerticalPaxos::held_by_write_quorum(Value own, Value Peer::*field) const {
  std::vector<Value> values{own};
  for (const auto& [id, peer] : std::get<Leader>(role_).peers) {
    if (membership().members.contains(id)) values.push_back(peer.*field);
  }
  std::size_t needed = write_size(options_.write_quorum, values.size());
  if (mutated(Mutation::SmallerWriteQuorum) && needed > 1) --needed;
  std::sort(values.begin(), values.end(), std::greater<>{});
  return values[needed - 1];
}

/// A round that a write quorum confirmed shows that until it began no later epoch
/// had a leader: that one's read quorum of this epoch has one of them in it.
void VerticalPaxos::confirm_rounds(Effects& effects) {
  Leader& leader = *leading();
  const std::uint64_t round = held_by_write_quorum(leader.round, &Peer::round);
  if (round <= leader.confirmed) return;
  leader.confirmed = round;
  answer_reads(leader, effects);
  // Reads that came during this round need one that begins after them.
  const bool wanted = !leader.reads.empty() && leader.reads.back().round > leader.round;
  if (wanted && round == leader.round) begin_round(effects);
}

ReplicaStatus VerticalPaxos::replica_status() const {
  ReplicaStatus status{.term = epoch(),
                       .committed = commit(),
                       .last = log().last(),
                       .heartbeat = options_.heartbeat};
  if (const Leader* leader = std::get_if<Leader>(&role_)) {
    status.leads = true;
    status.round = leader->round;
    // Not leader->confirmed, which the first branch raises without an acknowledgement.
    status.round_confirmed = held_by_write_quorum(leader->round, &Peer::round);
  } else {
    status.follows = leader_id();
  }
  return status;
}

/// Effect: what a write quorum has is committed. Entries of earlier epochs commit
/// with one of this epoch after them.
void VerticalPaxos::advance_commit(Effects& effects) {
  Leader& leader = *leading();
  // The quorum includes the leader, which answers reads from its own log after a restart.
  const Index index = std::min(held(), held_by_write_quorum(held(), &Peer::match));
  if (index <= commit() || (index < leader.first && !mutated(Mutation::NoBarrier))) return;
  commit_to(index, effects);
  answer_reads(leader, effects);
  serve_all(effects);
}

/// While writes go on, a joiner behind a long link never has all that is committed. It must be
/// close enough not to stall a write quorum, and so must its disk.
bool VerticalPaxos::may_join(PrincipalId joiner, const Peer& peer) const {
  if (peer.silent > options_.silent_heartbeats_max || delays_.lags(joiner, self_)) return false;
  if (peer.match >= commit()) return true;
  return !peer.probing && peer.match >= log().base() &&
         log().bytes_between(peer.match, commit()) <= join_lag_bytes_max;
}

/// Effect: tells the master that a write quorum has the state; once it knows, asks
/// for an epoch without who is silent, or with who was caught up.
void VerticalPaxos::improve_epoch(const PrincipalSet& silent, Effects& effects) {
  if (master_.busy()) return;
  const bool transferred =
      commit() >= leading()->first || mutated(Mutation::CompletesBeforeTransfer);
  if (transferred && history_.completed() < epoch()) {
    effects.push_back(Note{&notes::epoch_transferred, {epoch()}});
    return ask_master({.kind = ConfigurationCallKind::Complete, .epoch = Epoch{epoch()}}, effects);
  }
  std::vector<PrincipalId> order;
  for (const PrincipalId member : membership().order) {
    if (!silent.contains(member)) order.push_back(member);
  }
  if (!silent.empty()) return propose(silent, std::move(order), effects);
  if (!transferred) return;
  for (const auto& [id, peer] : leading()->peers) {
    const bool joins = !membership().members.contains(id) && !membership().learners.contains(id);
    if (joins && may_join(id, peer)) order.push_back(id);
  }
  if (order.size() > membership().order.size() || is_exhausted()) {
    propose({}, std::move(order), effects);
  }
}

}  // namespace parley::vertical_paxos
