// SPDX-License-Identifier: Apache-2.0
//
// Decides when a node of `parley run --follow` proposes its deployment file. The nodes report a
// digest of their files to each other. When a majority of the voters has the same one, they take
// turns until one has proposed it. A node that has seen the cluster run its file does not propose
// it again, so a file that is merely late cannot undo a change.
#pragma once

#include "apps/control/revision/planner.h"

namespace parley::revision {

/// What a node reports in place of a digest once it was told to stop. It has no opinion on the
/// file, because Kubernetes does not update the files of a terminating pod.
inline constexpr std::uint64_t terminating_mark = 1;

enum class FollowState : std::uint8_t {
  Waiting,  ///< For a majority with the same file, for this node's turn, or for a quorum.
  Applying,
  Applied,
  AwaitingRestart,  ///< It is applied, and some settings take effect at the node's next start.
  Held,             ///< It is applied, except for deletions that it does not permit.
  Refused,
  Overridden,  ///< Another file was applied after it.
};

/// It appears in metrics.
const char* follow_state_name(FollowState state);

class FileFollower {
 public:
  enum class Action : std::uint8_t {
    Wait,
    Plan,     ///< Find out what the cluster makes of the file, and change nothing.
    Propose,  ///< Plan, and submit a new revision.
  };

  struct Facts {
    const Survey& survey;
    std::uint64_t revision = 0;
    bool is_changing = false;   ///< The revision has steps left.
    bool is_from_file = false;  ///< It was made of this node's file.
  };

  /// It follows one content, for which `digest` stands.
  FileFollower(PrincipalId self, std::uint64_t digest) : self_(self), digest_(digest) {}

  /// Plan and Propose must be answered with `on_planned` before the next call.
  Action decide(Duration now, const Facts& facts);
  /// `holds`: the plan leaves out deletions that the file asks for.
  void on_planned(Duration now, const Result<ChangePlan>& plan, bool holds);
  FollowState state() const;

 private:
  struct Attempt {
    std::uint64_t revision = 0;
    bool is_changing = false;
    bool proposes = false;
    friend bool operator==(const Attempt&, const Attempt&) = default;
  };

  PrincipalSet agreeing_majority(const Survey& survey) const;
  bool has_turn(Duration now, const PrincipalSet& agreeing) const;

  PrincipalId self_;
  std::uint64_t digest_;
  FollowState state_ = FollowState::Waiting;
  bool has_run_ = false;  ///< The cluster has run the file.
  bool awaits_restart_ = false;
  std::optional<Duration> agreed_since_;
  std::optional<Attempt> attempt_;  ///< The latest.
  Duration retry_at_{};
  Duration refusal_pause_ = 2s;
};

/// The nodes that decide something by majority: the voters, or the members of an object.
struct VotingGroup {
  PrincipalSet members;
  PrincipalSet available;
};

/// Whether the terminating node `self` must keep running for the nodes that stay. The survey must
/// have begun after `self` reported its mark, so that of two nodes that stop together at least one
/// knows of the other.
bool is_needed_for_quorum(PrincipalId self, const VotingGroup& group, const Survey& survey,
                          Duration waited);

}  // namespace parley::revision
