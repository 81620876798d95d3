// SPDX-License-Identifier: Apache-2.0
//
// Following a leader: its entries, its heartbeats, what it says is committed.
#include <algorithm>

#include "plugins/backend/multi_paxos/multi_paxos.h"

namespace parley::multi_paxos {
namespace {

bool is_bulk(const std::vector<LogEntry>& entries) {
  std::size_t bytes = 0;
  for (const LogEntry& entry : entries) bytes += entry.bytes.size() + entry_overhead;
  return bytes >= message_bytes_max / 4;
}

}  // namespace

/// Effect: acknowledges the leader of the ballot. False: it is refused, and told so.
bool MultiPaxos::obey(PrincipalId issuer, StatementType type, const Heartbeat& heartbeat,
                      Effects& effects) {
  const Ballot ballot = heartbeat.ballot;
  if (owner_of(ballot) != issuer) {
    malformed(issuer, type, effects);
    return false;
  }
  if (ballot < promised_ && !mutated(Mutation::AcceptsBelowPromise)) {
    effects.push_back(Note{&notes::refused_ballot, {ballot, promised_}});
    effects.push_back(message_to(issuer, Refused{ballot, false, promised_, 0}));
    return false;
  }
  if (strangers_.contains(issuer)) {
    effects.push_back(Note{&notes::conflict, {issuer.value, commit()}});
    return false;
  }
  Candidate* candidate = std::get_if<Candidate>(&role_);
  // A campaign that waits for this very leader to resign goes on.
  const bool asked = candidate != nullptr && candidate->asked.contains(ballot);
  if (candidate != nullptr && !asked) {
    effects.push_back(Note{&notes::campaign_lost, {candidate->ballot, ballot}});
    refuse_pulls(issuer, effects);
    follow(effects);
  }
  if (std::holds_alternative<Leader>(role_)) step_down(effects);
  note_recovered_vote(effects);
  if (ballot > promised_) await_writes(effects);
  if (verified_ballot_ != ballot) {
    verified_ballot_ = ballot;
    verified_ = commit();  // Every later leader has what is committed.
  }
  if (asked && std::get<Candidate>(role_).resigned.contains(ballot)) return true;
  leader_ = ballot;
  successor_.reset();
  // Sent again, a round confirms no more than when it was sent first.
  if (held_ == ballot && heartbeat.round <= held_round_) return true;
  held_round_ = heartbeat.round;
  // A vote gathered before would depose a leader to whom this node now owes a lease.
  if (asked) candidate->voters.clear();
  set_election_timer(effects);
  wait(ballot, heartbeat.silence, effects);
  return true;
}

/// Effect: what this member owes the leader outlives this life, whatever its next one is
/// configured to. Returns whether the ballot is later than its promise.
bool MultiPaxos::remember_leader(const Heartbeat& heartbeat) {
  const bool promises = heartbeat.ballot > promised_;
  if (promises || heartbeat.silence > owed_) {
    remember_promise(std::max(heartbeat.ballot, promised_), heartbeat.silence);
  }
  return promises;
}

void MultiPaxos::on_accept_entries(PrincipalId issuer, AcceptEntries message, Effects& effects) {
  const Heartbeat heartbeat{message.ballot, message.round, message.silence};
  if (!obey(issuer, AcceptEntries::type, heartbeat, effects)) return;
  if (remember_leader(heartbeat) && message.entries.empty()) note_place(message.ballot, effects);
  // On a slow link the next round of heartbeats waits behind many such messages.
  if (is_bulk(message.entries)) set_election_timer(effects);
  const Index end = message.previous + message.entries.size();
  const bool below = end <= log().base();  // All of it is committed, and in the base.
  const bool fits =
      message.previous < log().base() ||
      (log().reaches(message.previous) && log().time_at(message.previous) == message.previous_time);
  if (!below && !fits && message.previous <= commit()) {
    return disown(issuer, message.previous, effects);
  }
  if (!below && !fits) {
    effects.push_back(Note{&notes::log_mismatch, {message.previous, log().last()}});
    const Index hint = agreement_hint(message.previous);
    effects.push_back(message_to(issuer, Accepted{message.ballot, message.round, false, hint}));
    return;
  }
  if (!below && !take_entries(issuer, message, effects)) return;
  verified_ = std::max(verified_, std::min(end, log().last()));
  // on_durable acknowledges entries that are being synced. A heartbeat does not wait for them.
  const Index synced = mutated(Mutation::AcknowledgesUnsynced) ? end : replica_.synced();
  if (end <= synced || message.entries.empty()) {
    effects.push_back(
        message_to(issuer, Accepted{message.ballot, message.round, true, std::min(end, synced)}));
  }
  commit_to(std::min(message.commit, verified_), effects);
}

/// Effect: the log goes on with the entries that it does not have, which is
/// durable before the leader hears of it. False: they contradict what is
/// committed. Precondition: the logs agree at `previous`.
bool MultiPaxos::take_entries(PrincipalId issuer, AcceptEntries& message, Effects& effects) {
  const std::optional<Index> first =
      overwrites_fork(message) ? std::nullopt
                               : replica_.merge(message.previous + 1, message.entries, effects);
  if (!first) {
    disown(issuer, message.previous, effects);
    return false;
  }
  if (*first == 0) return true;
  write_taken(message.ballot, effects);
  announce_members(effects);
  return true;
}

/// Effect: the issuer, whose log and this one can never agree, is not followed any more.
/// If it leads, silence ends that: an acknowledged leader that nobody can take entries
/// from would stop everybody.
void MultiPaxos::disown(PrincipalId issuer, Index index, Effects& effects) {
  effects.push_back(Note{&notes::conflict, {issuer.value, index}});
  strangers_.insert(issuer);
  leader_.reset();
}

/// The last index, at most, where the logs may agree if they do not at `previous`.
Index MultiPaxos::agreement_hint(Index previous) const {
  if (previous > log().last()) return log().last();
  // The whole run of entries of the disagreeing ballot is skipped.
  const std::uint32_t run = log().position_at(previous).version;
  const Index before = previous > run ? previous - run : 0;
  return std::max(before, commit());
}

/// A log that ends in an entry of the ballot votes for it; one that ends in an
/// older entry only carries it.
void MultiPaxos::note_place(Ballot ballot, Effects& effects) const {
  const Position tip = log().tip();
  if (tip.time == ballot) {
    effects.push_back(Note{&ado_notes::accept, {tip.time, tip.version, 0}});
  } else {
    effects.push_back(Note{&ado_notes::install, {ballot, tip.time, tip.version, 0}});
  }
}

void MultiPaxos::on_committed(PrincipalId issuer, Committed message, Effects& effects) {
  if (owner_of(message.ballot) != issuer) return malformed(issuer, Committed::type, effects);
  if (message.ballot != verified_ballot_ || message.ballot < promised_) {
    return late(issuer, Committed::type, effects);
  }
  commit_to(std::min(message.index, verified_), effects);
}

}  // namespace parley::multi_paxos
