// SPDX-License-Identifier: Apache-2.0
//
// The safety rules of multi_paxos's recovery, each as a script of messages for one member of three.
// The unit test runs them on the backend, the mutation test on each mutant.
#pragma once

#include <array>

#include <algorithm>
#include "tests/unit/plugins/backend/multi_paxos_cluster.h"

namespace parley::multi_paxos {

/// Member 0, whose peers 1 and 2 are played by a script.
class ScriptedMember {
 public:
  static constexpr std::uint64_t episode = 77;

  explicit ScriptedMember(const testing::ClusterOptions& options) : options_(options) {
    restart({});
  }

  void restart(const Recovered& log,
               const Membership& initial = testing::membership_of(1, {0, 1, 2})) {
    machine_ = options_.machine(initial_);
    step(Start{PrincipalId{0}, std::make_shared<const Membership>(initial), log});
  }

  static Ballot ballot(std::uint64_t round, std::uint32_t owner) {
    return round * owners_max + owner;
  }

  void step(const Input& input) {
    effects_.clear();
    machine_->step(input, effects_);
  }
  template <class Message>
  void receive(std::uint32_t from, const Message& message) {
    step(Deliver{PrincipalId{from}, Message::type, encode(message)});
  }
  /// The last message of that type which the latest step sent.
  template <class Message>
  std::optional<Message> sent() const {
    std::optional<Message> found;
    for (const Effect& effect : effects_) {
      const Send* send = std::get_if<Send>(&effect);
      if (send != nullptr && send->type == Message::type) found = decode<Message>(send->record);
    }
    return found;
  }

  bool has_replied() const {
    return std::ranges::any_of(
        effects_, [](const Effect& each) { return std::holds_alternative<Reply>(each); });
  }

  void lose_data(bool last_append_only = false) {
    step(Submit{RequestId{1}, port_recovery, encode(RecoveryRequest{episode, last_append_only})});
    step(TimerFired{timer_recovery_wait});
  }
  void answer(std::uint32_t from, RecoveryAnswer message) {
    message.episode = episode;
    message.members = testing::membership_of(1, {0, 1, 2}).members;
    message.quorum = 2;
    receive(from, message);
  }
  /// Member 1 has five entries of its ballot 3; member 2 has none, and runs for leader in 4.
  void recover_from_both() {
    lose_data();
    answer(1, {.promised = ballot(3, 1), .last = {ballot(3, 1), 5}});
    answer(2, {.promised = ballot(4, 2)});
  }
  bool votes_for(Ballot candidate, Position last) {
    receive(owner_of(candidate).value, AskVote{candidate, false, last});
    return sent<Vote>().has_value();
  }
  bool accepts(Ballot leader, std::vector<LogEntry> entries = {}) {
    receive(owner_of(leader).value,
            AcceptEntries{.ballot = leader, .round = 1, .entries = std::move(entries)});
    return sent<Accepted>().has_value();
  }
  /// Returns the ballot in which the member leads, with its barrier committed by member 1.
  Ballot become_leader() {
    step(TimerFired{timer_election});
    const Ballot own = ballot(1, 0);
    receive(1, Vote{own, true});
    receive(1, Vote{own, false});
    receive(1, Accepted{own, 1, true, 1});
    return own;
  }

 private:
  testing::ClusterOptions options_;
  testing::Journal initial_;
  std::unique_ptr<Machine> machine_;
  Effects effects_;
};

/// One record for each entry, of these ballots. Each knows the entry `lag` before it as committed.
inline Recovered log_of(const std::vector<Ballot>& entries, Index lag,
                        const std::set<Index>& lost = {}) {
  Recovered log;
  for (Index index = 1; index <= entries.size(); ++index) {
    const LogEntry entry{entries[index - 1], EntryKind::Method, SharedBytes{Bytes(index, 1)}};
    const SharedBytes record = encode_record(
        ChangeRecord{.commit = index - std::min(index, lag), .first = index, .entries = {entry}});
    log.records.push_back(
        {LogIndex{index}, lost.contains(index) ? Bytes{} : to_bytes(record.view())});
  }
  return log;
}

namespace recovery_rules {

using Member = ScriptedMember;

inline bool abstains(Member& member) {
  member.lose_data();
  member.step(TimerFired{timer_election});
  return !member.sent<AskVote>() && !member.votes_for(Member::ballot(9, 1), {}) &&
         !member.accepts(Member::ballot(9, 1));
}

inline bool waits_for_all_members(Member& member) {
  member.lose_data(true);
  member.answer(2, {});
  if (member.votes_for(Member::ballot(8, 2), {})) return false;
  member.answer(1, {});
  return member.votes_for(Member::ballot(9, 2), {});
}

inline bool restores_promise(Member& member) {
  member.recover_from_both();
  return !member.accepts(Member::ballot(3, 1)) && member.accepts(Member::ballot(5, 1));
}

inline bool votes_by_floor(Member& member) {
  member.recover_from_both();
  member.step(TimerFired{timer_election});
  return !member.sent<AskVote>() &&
         !member.votes_for(Member::ballot(5, 2), {Member::ballot(3, 1), 4}) &&
         member.votes_for(Member::ballot(6, 1), {Member::ballot(3, 1), 5});
}

inline bool restored_promise_is_no_vote(Member& member) {
  member.recover_from_both();
  return !member.votes_for(Member::ballot(4, 2), {});
}

inline bool stops_at_quorum_loss(Member& member) {
  member.lose_data();
  for (std::uint64_t round = 1; round <= 3; ++round) {
    member.answer(1, {.round = round});
    member.answer(2, {.round = round, .lost_episode = 5, .abstains = true});
  }
  return !member.votes_for(Member::ballot(9, 1), {});
}

/// The answer of member 1 if it is intact and was the last to be elected.
inline RecoveryAnswer of_last_leader(std::uint64_t round) {
  return {.round = round, .promised = Member::ballot(3, 1), .last = {Member::ballot(3, 1), 1}};
}

inline bool asks_again_after_another_loss(Member& member) {
  member.lose_data(true);
  for (std::uint64_t round = 1; round <= 2; ++round) {
    member.answer(1, of_last_leader(round));
    member.answer(2, {.round = round, .lost_episode = 5, .abstains = true});
    if (member.votes_for(Member::ballot(8 + round, 1), of_last_leader(round).last) != (round == 2))
      return false;
  }
  return true;
}

/// One of the member and member 2 has lost its disk, and the other its last append. Member 1 is
/// intact, but has only followed member 2, or has run for leader since without being elected.
inline bool distrusts_torn_log_after_a_loss(Member& member) {
  const Position followed{Member::ballot(3, 2), 4};
  for (const bool is_torn : {true, false}) {
    for (const Ballot promised : {followed.time, Member::ballot(4, 1)}) {
      member.restart({});
      member.lose_data(is_torn);
      for (std::uint64_t round = 1; round <= 3; ++round) {
        member.answer(1, {.round = round, .promised = promised, .last = followed});
        member.answer(2, {.round = round, .lost_episode = is_torn ? 5U : 0U, .abstains = true});
      }
      if (member.votes_for(Member::ballot(9, 1), followed)) return false;
    }
  }
  return true;
}

/// Member 1 loses the only copy of the floor's entry before the member has fetched it, either with
/// its last append or with its disk.
inline bool votes_below_floor(Member& member, bool last_append_only) {
  member.lose_data(true);
  member.answer(1, {.promised = Member::ballot(3, 1), .last = {Member::ballot(3, 1), 5}});
  member.answer(2, {.promised = Member::ballot(3, 1), .last = {Member::ballot(3, 1), 4}});
  for (std::uint64_t round = 1; round <= 4; ++round) {
    member.answer(1,
                  {.round = round, .lost_episode = last_append_only ? 0U : 5U, .abstains = true});
    member.answer(2, {.round = round, .last = {Member::ballot(3, 1), 4}});
  }
  return !member.votes_for(Member::ballot(8, 2), {Member::ballot(3, 1), 3}) &&
         member.votes_for(Member::ballot(9, 2), {Member::ballot(3, 1), 4});
}

inline bool lowers_unreachable_floor(Member& member) {
  return votes_below_floor(member, true);
}

inline bool keeps_floor_at_quorum_loss(Member& member) {
  return !votes_below_floor(member, false);
}

inline bool leader_commits_without_it(Member& member) {
  const Ballot own = member.become_leader();
  const auto committed_since = [&] {
    member.receive(2, AskRecovery{.episode = 5});
    return member.sent<RecoveryAnswer>().value_or(RecoveryAnswer{}).committed_since;
  };
  if (committed_since() != Position{}) return false;
  member.receive(1, Accepted{own, 1, true, 2});
  return committed_since() == Position{own, 2};
}

inline bool keeps_entries_of_a_fork(Member& member) {
  const Ballot first = Member::ballot(1, 1);
  const Ballot second = Member::ballot(2, 2);
  if (!member.accepts(first, {{first}})) return false;
  member.step(Submit{RequestId{2}, port_suspect_fork, {}});
  return !member.accepts(second, {{second}});
}

inline bool catches_up_a_shortened_log(Member& member) {
  const Ballot own = member.become_leader();
  member.step(TimerFired{timer_heartbeat});
  member.receive(1, Accepted{own, 2, false, 0});
  const std::optional<AcceptEntries> again = member.sent<AcceptEntries>();
  return again && again->previous == 0 && again->entries.size() == 1;
}

/// Member 2 has lost its disk, and member 1 offers these uncommitted entries from index 1 on.
inline bool votes_after_repair(Member& member, const Recovered& damaged,
                               const std::vector<LogEntry>& offered) {
  member.restart(damaged);
  member.lose_data(true);
  const SharedBytes offer = written_before(encode_image({}, testing::Journal{}),
                                           [&](Writer& out) { write_entries(out, offered); });
  member.receive(1, RepairPart{.offer = 1, .last = true, .bytes = offer});
  for (std::uint64_t round = 1; round <= 3; ++round) {
    member.answer(1, of_last_leader(round));
    member.answer(2, {.round = round, .lost_episode = 5, .abstains = true});
  }
  return member.votes_for(Member::ballot(9, 1), {Member::ballot(8, 1), 1});
}

inline bool fills_gap_only_from_same_ballot(Member& member) {
  const Ballot own = Member::ballot(2, 2);
  const Recovered damaged = log_of({own, own}, 2, {1});
  return !votes_after_repair(member, damaged, {{Member::ballot(1, 1)}}) &&
         votes_after_repair(member, damaged, {{own}}) &&
         !member.votes_for(Member::ballot(10, 1), {own, 1});
}

inline bool distrusts_lost_end(Member& member) {
  const Ballot own = Member::ballot(2, 2);
  return !votes_after_repair(member, log_of({own, own}, 1, {2}), {{own}});
}

struct Rule {
  const char* name;
  bool (*holds)(Member&);
};

inline constexpr std::array all = {
    Rule{"recovery_abstains", abstains},
    Rule{"recovery_waits_for_all_members", waits_for_all_members},
    Rule{"recovery_restores_promise", restores_promise},
    Rule{"recovery_votes_by_floor", votes_by_floor},
    Rule{"recovery_promise_is_no_vote", restored_promise_is_no_vote},
    Rule{"recovery_stops_at_quorum_loss", stops_at_quorum_loss},
    Rule{"recovery_asks_again_after_another_loss", asks_again_after_another_loss},
    Rule{"recovery_distrusts_torn_log_after_a_loss", distrusts_torn_log_after_a_loss},
    Rule{"recovery_lowers_unreachable_floor", lowers_unreachable_floor},
    Rule{"recovery_keeps_floor_at_quorum_loss", keeps_floor_at_quorum_loss},
    Rule{"recovery_barrier_commits_without_it", leader_commits_without_it},
    Rule{"repair_compares_ballots", fills_gap_only_from_same_ballot},
    Rule{"repair_distrusts_lost_end", distrusts_lost_end},
    Rule{"fork_keeps_entries", keeps_entries_of_a_fork},
    Rule{"shortened_log_is_caught_up", catches_up_a_shortened_log},
};

}  // namespace recovery_rules
}  // namespace parley::multi_paxos
