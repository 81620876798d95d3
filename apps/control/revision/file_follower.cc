// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/file_follower.h"

#include <algorithm>

namespace parley::revision {
namespace {

/// Longer than a survey that waits for a silent node, so that rival proposals are rare.
constexpr Duration follower_turn = 5s;
constexpr Duration follower_refusal_pause_max = 30s;
/// Kubernetes takes up to 90 s to deliver the file that removes the terminating nodes.
constexpr Duration spare_nodes_leave_after = 120s;

PrincipalSet nodes_reporting(const Survey& survey, std::uint64_t digest) {
  PrincipalSet nodes;
  for (const auto& [node, facts] : survey.local) {
    if (facts.followed_file == digest) nodes.insert(node);
  }
  return nodes;
}

}  // namespace

const char* follow_state_name(FollowState state) {
  constexpr const char* names[] = {"waiting", "applying", "applied",   "awaiting_restart",
                                   "held",    "refused",  "overridden"};
  return names[static_cast<std::size_t>(state)];
}

FollowState FileFollower::state() const {
  return state_ == FollowState::Applied && awaits_restart_ ? FollowState::AwaitingRestart : state_;
}

/// The voters with this node's file, or none if they are too few.
PrincipalSet FileFollower::agreeing_majority(const Survey& survey) const {
  // During an upgrade, a node of release 0.3.0 would ignore the revision's settings.
  for (const PrincipalId node : survey.live.members()) {
    if (!survey.local.contains(node)) return {};
  }
  const PrincipalSet agreeing = nodes_reporting(survey, digest_) & survey.voters;
  const PrincipalSet terminating = nodes_reporting(survey, terminating_mark) & survey.voters;
  const PrincipalSet staying = (survey.voters & survey.live) - terminating;
  const bool suffices = (agreeing | terminating).size() >= majority(survey.voters.size()) &&
                        agreeing.size() >= majority(staying.size());
  return suffices ? agreeing : PrincipalSet{};
}

bool FileFollower::has_turn(Duration now, const PrincipalSet& agreeing) const {
  const std::vector<PrincipalId> order = agreeing.members();
  const auto place = std::ranges::find(order, self_);
  return place != order.end() && now >= *agreed_since_ + (place - order.begin()) * follower_turn;
}

FileFollower::Action FileFollower::decide(Duration now, const Facts& facts) {
  if (attempt_ && attempt_->revision != facts.revision) {
    state_ = FollowState::Waiting;
    attempt_.reset();
  }
  if (facts.is_changing && facts.is_from_file) {
    state_ = FollowState::Applying;
    attempt_.reset();
    return Action::Wait;
  }
  if (state_ == FollowState::Applying) state_ = FollowState::Waiting;
  if (const auto own = facts.survey.local.find(self_); own != facts.survey.local.end())
    awaits_restart_ = !own->second.awaiting_restart.empty();
  const PrincipalSet agreeing = agreeing_majority(facts.survey);
  if (agreeing.empty()) {
    agreed_since_.reset();
    return Action::Wait;
  }
  if (!agreed_since_) agreed_since_ = now;
  const Attempt next{facts.revision, facts.is_changing, !has_run_ && has_turn(now, agreeing)};
  if (next == attempt_ && now < retry_at_) return Action::Wait;
  attempt_ = next;
  return next.proposes ? Action::Propose : Action::Plan;
}

void FileFollower::on_planned(Duration now, const Result<ChangePlan>& plan, bool holds) {
  PARLEY_ASSERT(attempt_.has_value());
  retry_at_ = Duration::max();
  if (!plan && plan.error().code == ErrorCode::Unavailable) {
    // There is no quorum, or the change of an earlier file cannot be superseded yet.
    retry_at_ = now + 1s;
  } else if (!plan) {
    // The reason may pass, as when the keys for a new node arrive after the file.
    state_ = FollowState::Refused;
    retry_at_ = now + refusal_pause_;
    refusal_pause_ = std::min(2 * refusal_pause_, follower_refusal_pause_max);
  } else if (!plan->is_new) {
    state_ = holds ? FollowState::Held : FollowState::Applied;
    has_run_ = true;
    attempt_->proposes = false;
  } else if (attempt_->proposes) {
    state_ = FollowState::Applying;
    has_run_ = true;
  } else {
    state_ = has_run_ ? FollowState::Overridden : FollowState::Waiting;
  }
}

bool is_needed_for_quorum(PrincipalId self, const VotingGroup& group, const Survey& survey,
                          Duration waited) {
  const PrincipalSet voting = group.members & group.available & survey.live;
  const PrincipalSet terminating = nodes_reporting(survey, terminating_mark) | PrincipalSet{self};
  const PrincipalSet staying = voting - terminating;
  const std::size_t quorum = majority(group.members.size());
  if (!voting.contains(self) || staying.empty() || staying.size() >= quorum) return false;
  if (waited < spare_nodes_leave_after) return true;
  // The change is not coming. Nodes that can be spared leave, so that they can be started again.
  const std::vector<PrincipalId> order = (voting & terminating).members();
  const auto before = static_cast<std::size_t>(std::ranges::find(order, self) - order.begin());
  return voting.size() >= quorum && staying.size() + before < quorum;
}

}  // namespace parley::revision
