// SPDX-License-Identifier: Apache-2.0
//
// Linearizable reads at followers and learners (Ongaro's thesis, §6.4). After a read has arrived,
// the follower asks the leader for its commit index. The leader answers once its lease or a quorum
// has confirmed it, and the follower answers the read from a state that includes that index.
//
// Reads that arrive together share one request. Nothing is written to disk. A follower that lacks
// entries up to the index does not wait for them, but has the read forwarded to the leader.
#include <algorithm>

#include "plugins/backend/multi_paxos/multi_paxos.h"

namespace parley::multi_paxos {

bool MultiPaxos::takes_follower_reads() const {
  return std::holds_alternative<Follower>(role_) && leader_ == verified_ballot_ && !recovery_ &&
         !fork_;
}

void MultiPaxos::take_follower_read(DirectCall call, Effects& effects) {
  FollowerReads& own = follower_reads_;
  own.life = call.life;
  // The answer to a request in flight may be older than a write that preceded this read.
  const bool shares = mutated(Mutation::ReadSharesEarlierRequest) && own.asked > own.answered;
  const std::uint64_t request = shares ? own.asked : own.asked + 1;
  const bool is_first = own.reads.empty() || own.reads.back().round < request;
  own.reads.push_back({{call.request}, 0, request, std::move(call.method)});
  if (is_first) effects.push_back(SetTimer{timer_ask_index, Duration{0}, Duration{0}});
  expect_calls(effects);
}

/// Sends a request for all reads that have no index yet. It also replaces one that was lost.
void MultiPaxos::ask_read_index(Effects& effects) {
  FollowerReads& own = follower_reads_;
  if (own.reads.empty() || own.reads.back().round <= own.answered) return;
  if (!takes_follower_reads()) {
    return refuse_follower_reads(UINT64_MAX, {.kind = OutcomeKind::Stale}, effects);
  }
  effects.push_back(message_to(owner_of(verified_ballot_), AskReadIndex{own.life, ++own.asked}));
  if (std::exchange(own.repeats, true)) return;
  effects.push_back(SetTimer{timer_repeat_index, options_.heartbeat, options_.heartbeat});
}

void MultiPaxos::on_read_index(PrincipalId issuer, ReadIndex message, Effects& effects) {
  FollowerReads& own = follower_reads_;
  if (owner_of(message.ballot) != issuer) return malformed(issuer, ReadIndex::type, effects);
  if (message.life != own.life || message.number <= own.answered || message.number > own.asked) {
    return late(issuer, ReadIndex::type, effects);
  }
  const bool follows = takes_follower_reads() && message.ballot == verified_ballot_;
  const bool ignores = mutated(Mutation::ReadIgnoresIndex);
  if (follows && !ignores) on_committed(issuer, {message.ballot, message.index}, effects);
  if (!follows || (commit() < message.index && !ignores)) {
    effects.push_back(Note{&notes::read_redirected, {message.index, commit()}});
    refuse_follower_reads(message.number, {.kind = OutcomeKind::Preempted, .owner = issuer},
                          effects);
  }
  own.answered = message.number;
  answer_follower_reads(effects);
}

void MultiPaxos::answer_follower_reads(Effects& effects) {
  answer_confirmed_reads(follower_reads_.reads, follower_reads_.answered, replica_, timer_reads,
                         effects, [&](const Read& read) {
                           return Note{&notes::follower_read, {commit(), read.round}};
                         });
}

/// Refuses the reads that still wait for the answer to a request up to `number`.
void MultiPaxos::refuse_follower_reads(std::uint64_t number, const Outcome& outcome,
                                       Effects& effects) {
  std::erase_if(follower_reads_.reads, [&](const Read& read) {
    if (read.round <= follower_reads_.answered || read.round > number) return false;
    reply(read.request, outcome, effects);
    return true;
  });
}

void MultiPaxos::on_ask_read_index(PrincipalId issuer, AskReadIndex message, Effects& effects) {
  Leader* role = std::get_if<Leader>(&role_);
  if (role == nullptr || !role->peers.contains(issuer)) {
    return late(issuer, AskReadIndex::type, effects);
  }
  // An answer also serves the earlier requests of that follower. Only one that waits for a round
  // in progress is kept, so that a stream of requests cannot postpone every answer.
  const std::uint64_t round = role->round + 1;
  std::erase_if(role->index_requests, [&](const IndexRequest& earlier) {
    if (earlier.from != issuer) return false;
    if (earlier.round != round && earlier.round > role->round_confirmed) return false;
    if (earlier.ask.life == message.life) {
      message.number = std::max(message.number, earlier.ask.number);
    }
    return true;
  });
  role->index_requests.push_back({issuer, message, round});
  answer_index_requests(effects);
  confirm_for_reads(effects);
}

void MultiPaxos::answer_index_requests(Effects& effects) {
  Leader& role = std::get<Leader>(role_);
  // Until an entry of its own is committed, a leader does not know all that is.
  if (commit() < role.first) return;
  const bool confirmed = role.lease || mutated(Mutation::ReadIndexUnconfirmed);
  std::erase_if(role.index_requests, [&](const IndexRequest& request) {
    if (!confirmed && request.round > role.round_confirmed) return false;
    effects.push_back(message_to(
        request.from, ReadIndex{role.ballot, request.ask.life, request.ask.number, commit()}));
    return true;
  });
}

void MultiPaxos::encode_read_index(StateWriter& out) const {
  out.varint(follower_reads_.life);
  out.varint(follower_reads_.asked);
  out.varint(follower_reads_.answered);
  out.flag(follower_reads_.repeats);
  encode_pending(out, follower_reads_.reads);
  const Leader* role = std::get_if<Leader>(&role_);
  out.varint(role == nullptr ? 0 : role->index_requests.size());
  if (role == nullptr) return;
  for (const IndexRequest& request : role->index_requests) {
    out.principal(request.from);
    write_message(out, request.ask);
    out.varint(request.round);
  }
}

}  // namespace parley::multi_paxos
