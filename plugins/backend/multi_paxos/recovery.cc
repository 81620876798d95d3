// SPDX-License-Identifier: Apache-2.0
//
// Recovery of a member whose store may have lost data (core/api/recovery.h). The member abstains:
// it neither votes nor acknowledges. It takes part again once it has a promise and a floor, which
// is a log position at least as late as anything committed with its help. It then votes as if its
// log ended at the floor, and does not run for leader until its log does. There are two sources:
//
// - A leader appends a barrier and commits it without the member. A quorum then holds an entry
//   that is newer than the loss, so no vote or acknowledgement that the member forgot can complete
//   an election or a commit that lacks an earlier entry.
// - Every other member answers. Each ballot and entry that the member took part in is on the disk
//   of its proposer when that answers, or the proposer lost the entry in a crash and never
//   committed it. The maximum of the answers therefore covers them. This needs no leader, and is
//   how a cluster comes back when a power failure tore the last append of every member. If
//   another member has lost more, the torn ones count as lost too (may_miss_commit).
//
// The only copy of the floor's entry may be lost before the member has fetched it. The member
// therefore keeps asking, and lowers its floor to the latest log that exists as long as fewer
// members than a quorum have lost data.
//
// If only a torn append is missing and neither source answers soon, the node dismisses the append.
#include <algorithm>

#include "plugins/backend/multi_paxos/multi_paxos.h"

namespace parley::multi_paxos {

void MultiPaxos::on_recovery_request(const Submit& submit, Effects& effects) {
  const std::optional<RecoveryRequest> request = decode<RecoveryRequest>(submit.value);
  if (!request) return branches_.refuse(submit, 0, effects);
  if (std::holds_alternative<Leader>(role_)) step_down(effects);
  if (std::holds_alternative<Candidate>(role_)) lose_campaign(0, effects);
  await_writes(effects);
  recovery_ = Recovery{.request = submit.request,
                       .loss = *request,
                       .restored = (restored_.episode == request->episode && !damaged_) ||
                                   mutated(Mutation::RecoveryVotesAtOnce),
                       .peers = describe_for_recovery().members};
  effects.push_back(Note{&notes::recovery_begun, {request->last_append_only ? 1u : 0u}});
  // The member may have forgotten that it acknowledged a lease.
  const Duration silence = std::max(options_.lease_wait, owed_);
  effects.push_back(SetTimer{timer_recovery_wait, silence, silence});
  ask_recovery(effects);
}

/// The floor goes too, because the only member whose log reaches it may have gone down since.
void MultiPaxos::dismiss_torn_append(Effects& effects) {
  if (!recovery_ || has_lost_log() || (recovery_->restored && !is_member())) return;
  if (is_member()) restored_.floor = {};
  restore(promised_, {}, effects);
}

void MultiPaxos::ask_recovery(Effects& effects) {
  if (!recovery_) return;
  const AskRecovery message{recovery_->loss.episode, recovery_->round, recovery_->restored};
  recovery_->peers.for_each([&](PrincipalId to) {
    if (to != self_) effects.push_back(message_to(to, message));
  });
  effects.push_back(SetTimer{timer_recovery, options_.heartbeat, options_.heartbeat});
}

void MultiPaxos::on_recovery_wait_over(Effects& effects) {
  if (!abstains()) return;
  recovery_->lease_over = true;
  restore_from_all(effects);
}

/// An abstaining member only learns who leads, so that it can ask that node and forward calls.
void MultiPaxos::deliver_while_abstaining(const Deliver& deliver, Effects& effects) {
  effects.push_back(Note{&notes::abstained, {deliver.issuer.value, deliver.type.value}});
  if (deliver.type != AcceptEntries::type) return;
  const std::optional<AcceptEntries> message = decode<AcceptEntries>(deliver.record);
  if (!message || owner_of(message->ballot) != deliver.issuer) return;
  recovery_->peers.insert(deliver.issuer);
  leader_ = message->ballot;
  set_election_timer(effects);
}

/// The end of the entries that a commit may have relied on this node for.
Index MultiPaxos::last_counted() const {
  // A leader counts its own entries only once they are synced.
  if (const Leader* role = std::get_if<Leader>(&role_)) return role->accepted;
  if (is_member()) return log().last();
  // Only members commit the entries from a change of members on. This node cannot lead, so a floor
  // that only its log reaches would block all elections.
  const Index change = replica_.members().back().index;
  return change > commit() ? change - 1 : commit();
}

RecoveryAnswer MultiPaxos::describe_for_recovery() const {
  const Position last = log().position_at(last_counted());
  RecoveryAnswer answer{
      .promised = promised_, .last = last, .floor = restored_.floor, .quorum = UINT64_MAX};
  const auto& all = replica_.members();
  for (auto at = all.rbegin(); at != all.rend(); ++at) {
    const PrincipalSet& members = at->members->members;
    answer.members |= members;
    answer.quorum = std::min<std::uint64_t>(answer.quorum, majority(members.size()));
    if (at->index <= commit()) break;
  }
  answer.abstains = abstains();
  if (recovery_ && has_lost_log()) {
    answer.lost_episode = recovery_->loss.episode;
  } else if (!recovery_ && !may_lead()) {
    answer.lost_episode = restored_.episode;
  }
  return answer;
}

void MultiPaxos::on_ask_recovery(PrincipalId issuer, AskRecovery message, Effects& effects) {
  inform(issuer);
  Position committed_since{};
  if (Leader* role = std::get_if<Leader>(&role_); role != nullptr && !message.restored) {
    Peer& peer = role->peers.at(issuer);
    if (peer.recovery_episode != message.episode) {
      const Index barrier = append_own(EntryKind::Barrier, {SharedBytes{}}, effects);
      peer =
          Peer{.next = barrier, .recovery_episode = message.episode, .recovery_barrier = barrier};
      advance_commit(effects);
    }
    if (commit() >= peer.recovery_barrier || mutated(Mutation::RecoveryWithoutBarrier)) {
      committed_since = log().position_at(commit());
    }
  }
  // The leader may have sent entries that it has not synced, and the issuer may have taken them.
  await_writes(effects);
  RecoveryAnswer answer = describe_for_recovery();
  answer.episode = message.episode;
  answer.round = message.round;
  answer.committed_since = committed_since;
  effects.push_back(message_to(issuer, answer));
}

void MultiPaxos::on_recovery_answer(PrincipalId issuer, RecoveryAnswer message, Effects& effects) {
  if (!recovery_ || message.episode != recovery_->loss.episode ||
      message.round != recovery_->round) {
    return late(issuer, RecoveryAnswer::type, effects);
  }
  recovery_->peers |= message.members;
  const Ballot promised = message.promised;
  const Position committed = message.committed_since;
  recovery_->answers.insert_or_assign(issuer, std::move(message));
  // Only with an even number of members can complete_round need answers from the other hosts.
  if (latest_answer().members.size() % 2 == 0) recovery_->peers |= recovery_->hosts;
  if (recovery_->restored) return lower_floor(effects);
  if (committed.time != 0) return restore(promised, committed, effects);
  restore_from_all(effects);
}

/// The answer with the latest log, this member's own included. It knows best who the members are.
RecoveryAnswer MultiPaxos::latest_answer() const {
  RecoveryAnswer latest = describe_for_recovery();
  for (const auto& [issuer, answer] : recovery_->answers) {
    if (answer.last > latest.last) latest = answer;
  }
  return latest;
}

/// What the answers of the current round say, once every other member has given one.
std::optional<MultiPaxos::RecoveryRound> MultiPaxos::complete_round() const {
  const RecoveryAnswer latest = latest_answer();
  PrincipalSet missing = latest.members;
  missing.erase(self_);
  PrincipalSet silent_hosts = recovery_->hosts - PrincipalSet{self_};
  RecoveryRound round;
  for (const auto& [issuer, answer] : recovery_->answers) {
    if (answer.round != recovery_->round) continue;
    missing.erase(issuer);
    silent_hosts.erase(issuer);
    round.promised = std::max(round.promised, answer.promised);
    round.last = std::max(round.last, answer.last);
    round.floor = std::max(round.floor, answer.floor);
    // A restored member's floor stands in for its log, unless floors are being lowered.
    const bool is_lost = answer.lost_episode != 0 && (answer.abstains || recovery_->restored);
    if (is_lost && latest.members.contains(issuer)) round.lost.emplace(issuer, answer.lost_episode);
  }
  const bool has_one = !recovery_->answers.empty() && mutated(Mutation::RecoveryFromOneAnswer);
  if (!missing.empty() && !has_one) return std::nullopt;
  // A committed entry may have been on the lost disks alone.
  const bool self_lost = has_lost_log() && latest.members.contains(self_);
  const std::size_t lost = round.lost.size() + (self_lost ? 1 : 0);
  round.quorum_lost = lost >= latest.quorum || may_miss_commit(round, latest, lost);
  // Half of the members and one added node are a quorum. If that half has lost its data, only the
  // added node may know of the change, and it can be any host.
  if (!round.quorum_lost && 2 * lost == latest.members.size() && !silent_hosts.empty())
    return std::nullopt;
  // A member that lost its disk during this round may have committed an entry after the others
  // answered. The next round begins after that loss, so its answers include the entry.
  round.is_stable = round.lost.empty() || round.lost == recovery_->lost_before ||
                    mutated(Mutation::RecoveryInOneRound);
  return round;
}

/// Whether an entry may have been committed by the `lost` members together with members whose last
/// append is missing. Nobody can tell a torn append from one that was synced and then damaged.
bool MultiPaxos::may_miss_commit(const RecoveryRound& round, const RecoveryAnswer& latest,
                                 std::size_t lost) const {
  if (lost == 0 || mutated(Mutation::RecoveryTrustsTornLog)) return false;
  std::size_t torn = !has_lost_log() && latest.members.contains(self_) ? 1 : 0;
  bool has_intact_leader = false;
  for (const auto& [issuer, answer] : recovery_->answers) {
    if (answer.round != recovery_->round || !latest.members.contains(issuer)) continue;
    const bool is_behind = answer.floor > answer.last;
    if (!round.lost.contains(issuer) && (answer.abstains || (is_behind && recovery_->restored)))
      ++torn;
    has_intact_leader = has_intact_leader ||
                        (!answer.abstains && !is_behind && owner_of(answer.last.time) == issuer &&
                         answer.last.time >= std::max({round.promised, promised_, Ballot{1}}));
  }
  // The latest leader has every commit. A later one would have needed two appends of one torn
  // member, its promise and its entry, unless the two quorums can meet in lost members alone.
  if (has_intact_leader && 2 * lost + torn < 2 * latest.quorum) return false;
  return lost + torn >= latest.quorum;
}

void MultiPaxos::restore_from_all(Effects& effects) {
  if (!recovery_->lease_over) return;
  std::optional<RecoveryRound> round = complete_round();
  if (!round) return;
  const bool quorum_lost = round->quorum_lost && !mutated(Mutation::RecoveryAfterQuorumLoss);
  if (!quorum_lost && round->is_stable) {
    return restore(round->promised, std::max(round->last, round->floor), effects);
  }
  if (quorum_lost) effects.push_back(Note{&notes::quorum_lost, {round->lost.size()}});
  recovery_->lost_before = std::move(round->lost);
  recovery_->answers.clear();
  ++recovery_->round;
  if (quorum_lost && damaged_) continue_repair(effects);
}

void MultiPaxos::lower_floor(Effects& effects) {
  std::optional<RecoveryRound> round = complete_round();
  if (!round) return;
  const bool is_unreachable = std::max(round->last, log().tip()) < restored_.floor;
  const bool quorum_lost = round->quorum_lost && !mutated(Mutation::RecoveryLowersAnyFloor);
  if (is_unreachable && quorum_lost) {
    effects.push_back(Note{&notes::quorum_lost, {round->lost.size()}});
  } else if (is_unreachable && round->is_stable) {
    restored_.floor = {};
    restore(round->promised, round->last, effects);
  }
  recovery_->lost_before = std::move(round->lost);
  ++recovery_->round;
}

void MultiPaxos::restore(Ballot promised, Position floor, Effects& effects) {
  if (mutated(Mutation::RecoveryWithoutPromise)) promised = 0;
  if (mutated(Mutation::RecoveryWithoutFloor)) floor = {};
  promised = std::max(promised, promised_);
  recovery_->restored = true;
  restored_ = {recovery_->loss.episode, promised, std::max(floor, restored_.floor),
               restored_.discarded_log};
  remember_promise(promised, owed_);
  if (damaged_) discard_damaged_log(effects);
  const Position last = log().tip();
  effects.push_back(Note{&ado_notes::restored, {promised, last.time, last.version}});
  set_election_timer(effects);
}

/// Replies to the node's requests that this step has fulfilled.
void MultiPaxos::finish_recovery(Effects& effects) {
  // An entry was committed on top of the whole log, so a quorum shares this history.
  if (fork_ && commit() > fork_->last) {
    effects.push_back(Reply{std::exchange(fork_, std::nullopt)->request, {}});
  }
  if (!recovery_ || !recovery_->restored) return;
  // No leader sends its log to a node that is not a member, except to tell it of its removal. An
  // empty initial member must learn of that, or a later recovery would trust its outdated members.
  // Only a log that reaches the floor can tell, and after a restart no peer has described one yet.
  if (!may_lead()) {
    if (is_member()) return;
    const RecoveryAnswer latest = latest_answer();
    if (latest.members.contains(self_) || latest.last < restored_.floor) return;
  }
  if (std::exchange(restored_.discarded_log, false)) remember_promise(promised_, owed_);
  effects.push_back(Note{&notes::recovery_finished, {log().last()}});
  effects.push_back(Reply{recovery_->request, {}});
  effects.push_back(CancelTimer{timer_recovery});
  effects.push_back(CancelTimer{timer_recovery_wait});
  recovery_.reset();
}

void MultiPaxos::on_suspect_fork(const Submit& submit) {
  if (!mutated(Mutation::RecoveryIgnoresFork)) fork_ = SuspectedFork{submit.request, log().last()};
}

void MultiPaxos::skip_ballots(const Submit& submit) {
  constexpr std::uint64_t rounds_skipped_max = 1'024;
  const std::uint64_t rounds = Reader{submit.value}.varint() % rounds_skipped_max;
  if (promised_ != 0) seen_ = std::max(seen_, promised_) + rounds * owners_max;
}

/// Whether the entries would replace one that this member keeps because it suspects a fork. Its
/// last commits may not be marked as such on its disk.
bool MultiPaxos::overwrites_fork(const AcceptEntries& message) const {
  if (!fork_) return false;
  Index index = message.previous;
  return std::any_of(message.entries.begin(), message.entries.end(), [&](const LogEntry& entry) {
    ++index;
    return index <= fork_->last && index > log().base() && log().reaches(index) &&
           log().entry(index) != entry;
  });
}

}  // namespace parley::multi_paxos
