// SPDX-License-Identifier: Apache-2.0
#include "plugins/backend/raft/raft.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "core/base/limits.h"

namespace parley::raft {
namespace {

/// How many entries may be on their way to one follower.
constexpr std::uint64_t unacknowledged_entries_max = 16;

}  // namespace

void Raft::start(LogHost& log) {
  if (log.saved().empty()) return;
  Reader in{log.saved()};
  term_ = in.varint();
  voted_for_ = in.principals(limits::principals_count_max);
}

void Raft::save(LogHost& log) const {
  log.save(written([&](Writer& out) {
    out.varint(term_);
    out.principals(voted_for_);
  }));
}

void Raft::receive(LogHost& log, PrincipalId from, ByteView message) {
  Reader in{message};
  const std::uint8_t kind = in.u8();
  const ByteView body = in.rest();
  if (kind == RequestVote::kind) {
    if (const auto request = decode<RequestVote>(body)) return on(log, from, *request);
  } else if (kind == Vote::kind) {
    if (const auto vote = decode<Vote>(body)) return on(log, from, *vote);
  } else if (kind == AppendEntry::kind) {
    Reader fields{body};
    const auto append = read_message<AppendEntry>(fields);
    if (fields.ok()) return on(log, from, append, fields.rest());
  } else if (kind == Appended::kind) {
    if (const auto reply = decode<Appended>(body)) return on(log, from, *reply);
  }
  log.note({&notes::malformed, {from.value}});
}

/// A later term ends whatever this node did in an earlier one (3.3).
void Raft::observe_term(LogHost& log, std::uint64_t term) {
  if (term <= term_) return;
  term_ = term;
  voted_for_ = {};
  save(log);
  role_ = Role::Follower;
  log.follow(std::nullopt);
}

// Elections (3.4)

/// A candidate first asks whether it could win, and begins a term only then. A member that was cut
/// off therefore cannot depose a leader when it returns (9.6).
void Raft::campaign(LogHost& log) {
  if (role_ != Role::Leader && log.members().contains(log.self()))
    ask_for_votes(log, Role::PreCandidate);
}

void Raft::ask_for_votes(LogHost& log, Role role) {
  role_ = role;
  votes_ = {log.self()};
  const bool is_pre_vote = role == Role::PreCandidate;
  const RequestVote request{is_pre_vote ? term_ + 1 : term_, is_pre_vote, log.last(),
                            log.term(log.last())};
  for (const PrincipalId member : (log.members() - votes_).members())
    log.send(member, bytes_of(request));
  count_votes(log);
}

void Raft::on(LogHost& log, PrincipalId from, const RequestVote& request) {
  if (!request.is_pre_vote) observe_term(log, request.term);
  // Only a candidate whose log is as recent as a majority's has all committed entries (3.6.1).
  const bool is_recent = std::pair{request.last_term, request.last_index} >=
                         std::pair{log.term(log.last()), log.last()};
  const bool is_free = request.term > term_ ||
                       (request.term == term_ && (voted_for_.empty() || voted_for_.contains(from)));
  const bool is_granted = is_recent && is_free;
  if (is_granted && !request.is_pre_vote) {
    voted_for_ = {from};
    save(log);
  }
  log.send(from,
           bytes_of(Vote{is_granted ? request.term : term_, request.is_pre_vote, is_granted}));
}

void Raft::on(LogHost& log, PrincipalId from, const Vote& vote) {
  if (!vote.is_granted) return observe_term(log, vote.term);
  const bool is_awaited = vote.is_pre_vote ? role_ == Role::PreCandidate && vote.term == term_ + 1
                                           : role_ == Role::Candidate && vote.term == term_;
  if (!is_awaited) return;
  votes_.insert(from);
  count_votes(log);
}

void Raft::count_votes(LogHost& log) {
  if ((votes_ & log.members()).size() < majority(log.members().size())) return;
  if (role_ == Role::PreCandidate) {
    observe_term(log, term_ + 1);
    voted_for_ = {log.self()};
    save(log);
    log.note({&notes::election, {term_}});
    return ask_for_votes(log, Role::Candidate);
  }
  role_ = Role::Leader;
  progress_.clear();
  log.note({&notes::elected, {term_}});
  log.lead(term_);
  for (const PrincipalId follower : log.followers().members()) contact(log, follower);
}

// Replication (3.5)

void Raft::propose(LogHost& log) {
  for (const PrincipalId follower : log.followers().members()) send_entries(log, follower);
  advance_commit(log);
}

/// A follower that has lost a message notices the gap at the next one, and says so.
void Raft::tick(LogHost& log) {
  if (role_ != Role::Leader) return;
  std::erase_if(progress_, [&](const auto& each) { return !log.followers().contains(each.first); });
  for (const PrincipalId follower : log.followers().members()) contact(log, follower);
}

Raft::Progress& Raft::progress_of(const LogHost& log, PrincipalId follower) {
  Progress& progress = progress_.try_emplace(follower, Progress{.sent = log.last()}).first->second;
  progress.sent = std::max(progress.sent, log.compacted());
  return progress;
}

/// Returns whether it has sent any.
bool Raft::send_entries(LogHost& log, PrincipalId to) {
  const Progress& progress = progress_of(log, to);
  const std::uint64_t end = std::min(log.last(), progress.matched + unacknowledged_entries_max);
  if (progress.sent >= end) return false;
  while (progress.sent < end) send_append(log, to, true);
  return true;
}

void Raft::send_append(LogHost& log, PrincipalId to, bool with_entry) {
  Progress& progress = progress_of(log, to);
  const std::uint64_t previous = progress.sent;
  if (with_entry) ++progress.sent;
  const AppendEntry append{.term = term_,
                           .attempt = progress.attempt,
                           .previous_index = previous,
                           .previous_term = log.term(previous),
                           .committed = log.committed(),
                           .compacted = log.compacted(),
                           .entry_term = with_entry ? log.term(progress.sent) : 0};
  log.send(to, bytes_of(append, with_entry ? log.entry(progress.sent) : ByteView{}));
}

void Raft::contact(LogHost& log, PrincipalId follower) {
  if (!send_entries(log, follower)) send_append(log, follower, false);
}

void Raft::on(LogHost& log, PrincipalId from, const AppendEntry& append, ByteView entry) {
  observe_term(log, append.term);
  const Appended refusal{term_, append.attempt, false, log.committed()};
  if (append.term < term_) return log.send(from, bytes_of(refusal));
  role_ = Role::Follower;
  log.follow(from);
  std::uint64_t index = append.previous_index;
  if (index < log.compacted() || index > log.last() || log.term(index) != append.previous_term) {
    // If the leader has no earlier entry to try, only a copy of the state can help (5.1).
    if (index == append.compacted) log.fetch_state(index);
    return log.send(from, bytes_of(refusal));
  }
  if (append.entry_term != 0 && log.term(++index) != append.entry_term) {
    if (index <= log.last()) log.note({&notes::truncated, {index - 1}});
    log.truncate(index - 1);
    log.append(append.entry_term, entry);
  }
  log.commit(std::min(append.committed, index));
  log.send(from, bytes_of(Appended{term_, append.attempt, true, index}));
}

void Raft::on(LogHost& log, PrincipalId from, const Appended& reply) {
  observe_term(log, reply.term);
  if (role_ != Role::Leader || reply.term != term_ || !log.followers().contains(from)) return;
  Progress& progress = progress_of(log, from);
  const std::uint64_t index = std::min(reply.index, log.last());
  if (reply.matches) {
    progress.matched = std::max(progress.matched, index);
    progress.sent = std::max(progress.sent, index);
    send_entries(log, from);
    return advance_commit(log);
  }
  // Committed entries are equal in all logs, so the leader starts again after the follower's. One
  // lost message causes many refusals, and only the first of them counts.
  if (reply.attempt != progress.attempt) return;
  ++progress.attempt;
  progress.sent = std::max(index, log.compacted());
  // A follower that refuses the same again is waiting for a state, so the next tick is soon enough.
  if (std::exchange(progress.restarted, progress.sent) != progress.sent) contact(log, from);
}

void Raft::advance_commit(LogHost& log) {
  std::vector<std::uint64_t> stored;
  for (const PrincipalId member : log.members().members())
    stored.push_back(member == log.self() ? log.last() : progress_of(log, member).matched);
  std::ranges::sort(stored, std::greater<>{});
  const std::uint64_t index = stored[majority(stored.size()) - 1];
  // A later leader may still replace an entry of an earlier term, even one that a majority has.
  // Such an entry is committed only together with one of this term (3.6.2).
  if (index <= log.committed() || log.term(index) != term_) return;
  log.commit(index);
  // Otherwise the commit of a later entry will tell the followers soon.
  if (index < log.last()) return;
  for (const PrincipalId follower : log.followers().members()) contact(log, follower);
}

void Raft::encode(StateWriter& out) const {
  out.varint(term_);
  out.principals(voted_for_);
  out.varint(static_cast<std::uint64_t>(role_));
  out.principals(votes_);
  out.varint(progress_.size());
  for (const auto& [follower, progress] : progress_) {
    out.principal(follower);
    for (const std::uint64_t number :
         {progress.sent, progress.matched, progress.attempt, progress.restarted})
      out.varint(number);
  }
}

}  // namespace parley::raft
