// SPDX-License-Identifier: Apache-2.0
//
// `parley objects members` in the simulator. It sends one change at a time to the production
// MemberChanger of a node, and repeats it until it is done. It also checks that no removal is
// submitted while the remaining members lack a quorum.
#pragma once

#include "apps/lab/run/run_context.h"
#include "apps/service/member_changer.h"

namespace parley::operations {

class MemberCommands {
 public:
  /// `run` outlives it.
  explicit MemberCommands(RunContext& run);

  /// Makes an attempt unless one is in flight. Returns true once the change has been made.
  bool pursue(const InstanceRoute& object, const MemberChange& change, Prng& prng);
  void on_step(PrincipalId node, const NodeInput& input);
  void on_crashed(PrincipalId node);

  /// Whether a majority is left without these nodes, before and after the change in progress.
  Redundancy without(const PrincipalSet& lost) const;
  std::uint64_t removals_checked() const { return removals_checked_; }

 private:
  struct Command {
    const InstanceRoute* object;
    MemberChange change;
    std::optional<PrincipalId> asked{};
    std::optional<PrincipalId> leader{};
    PrincipalSet voters{};  ///< They could vote at some time during this attempt.
    bool is_done = false;
  };

  /// An object under a master.
  struct Mastered {
    Membership now;  ///< After the last command.
    PrincipalSet before;
  };

  bool has_reached_floor(InstanceId object, const Membership& now) const;
  bool stays_above_floors(const PrincipalSet& lost) const;
  MemberChanger& changer_of(PrincipalId node);
  void on_answer(const MembersAnswer& answer);
  std::optional<PrincipalSet> proposed_members(const Request& request) const;

  RunContext& run_;
  std::map<InstanceId, Mastered> mastered_;
  std::map<PrincipalId, std::unique_ptr<MemberChanger>> changers_;
  /// Of the objects whose members only the operator changes.
  std::map<InstanceId, PrincipalSet> members_;
  std::map<InstanceId, PrincipalSet> previous_members_;
  std::optional<Command> command_;
  /// Whenever the changer asked during this attempt. It does not ask about a former member.
  std::optional<bool> leaver_was_ready_;
  std::uint64_t removals_checked_ = 0;
};

}  // namespace parley::operations
