// SPDX-License-Identifier: Apache-2.0
//
// Raft, on the interface for replicated logs. Section numbers refer to D. Ongaro, "Consensus:
// Bridging Theory and Practice", Stanford University, 2014.
#pragma once

#include <map>

#include "core/api/log_backend.h"
#include "plugins/backend/raft/messages.h"

namespace parley::raft {

namespace notes {
inline constexpr NoteDeclaration election{
    "raft_election", "This member won a pre-vote, and began an election.", "term"};
inline constexpr NoteDeclaration elected{"raft_elected", "This member won an election.", "term"};
inline constexpr NoteDeclaration truncated{
    "raft_truncated", "This node removed entries that contradict the leader's.", "after"};
inline constexpr NoteDeclaration malformed{"raft_malformed", "A malformed message was dropped.",
                                           "from"};
inline constexpr const NoteDeclaration* all[] = {&election, &elected, &truncated, &malformed};
}  // namespace notes

class Raft final : public LogProtocol {
 public:
  void start(LogHost& log) override;
  void campaign(LogHost& log) override;
  void propose(LogHost& log) override;
  void receive(LogHost& log, PrincipalId from, ByteView message) override;
  void tick(LogHost& log) override;
  void encode(StateWriter& out) const override;
  std::unique_ptr<LogProtocol> clone() const override { return std::make_unique<Raft>(*this); }

 private:
  enum class Role : std::uint8_t { Follower, PreCandidate, Candidate, Leader };

  /// What a leader knows about one follower.
  struct Progress {
    std::uint64_t sent = 0;                ///< The last entry that is on its way.
    std::uint64_t matched = 0;             ///< The follower has the leader's log up to here.
    std::uint64_t attempt = 0;             ///< Counts how often `sent` went back,
    std::uint64_t restarted = UINT64_MAX;  ///< and this is where it went last.
  };

  // Elections.
  void save(LogHost& log) const;
  void observe_term(LogHost& log, std::uint64_t term);
  void ask_for_votes(LogHost& log, Role role);
  void on(LogHost& log, PrincipalId from, const RequestVote& request);
  void on(LogHost& log, PrincipalId from, const Vote& vote);
  void count_votes(LogHost& log);

  // Replication.
  Progress& progress_of(const LogHost& log, PrincipalId follower);
  bool send_entries(LogHost& log, PrincipalId to);
  void send_append(LogHost& log, PrincipalId to, bool with_entry);
  void contact(LogHost& log, PrincipalId follower);
  void on(LogHost& log, PrincipalId from, const AppendEntry& append, ByteView entry);
  void on(LogHost& log, PrincipalId from, const Appended& reply);
  void advance_commit(LogHost& log);

  // These two survive a crash.
  std::uint64_t term_ = 0;
  PrincipalSet voted_for_{};  ///< At most one.

  Role role_ = Role::Follower;
  PrincipalSet votes_{};
  std::map<PrincipalId, Progress> progress_{};
};

}  // namespace parley::raft
