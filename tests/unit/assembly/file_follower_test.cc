// SPDX-License-Identifier: Apache-2.0
#include "apps/control/revision/file_follower.h"

#include <gtest/gtest.h>

namespace parley::revision::file_follower_test {

using Action = FileFollower::Action;

constexpr std::uint64_t own_file = 'a';

/// One letter for each voter: its file, 't' if it terminates, '-' if it is down, and 'o' if it runs
/// release 0.3.0.
Survey survey_of(std::string_view nodes) {
  Survey survey;
  for (PrincipalId node{0}; node.value < nodes.size(); ++node.value) {
    const std::uint64_t letter = static_cast<unsigned char>(nodes[node.value]);
    survey.voters.insert(node);
    if (letter == '-') continue;
    survey.live.insert(node);
    if (letter != 'o') survey.local[node].followed_file = letter == 't' ? terminating_mark : letter;
  }
  return survey;
}

const ChangePlan new_plan{};
const ChangePlan same_plan{.is_new = false};

TEST(FileFollowerTest, ProposesOnlyWhatAMajorityOfTheVotersSees) {
  const std::pair<const char*, Action> cases[] = {
      {"aaa", Action::Propose},     {"aab", Action::Propose},  {"a-a", Action::Propose},
      {"abb", Action::Wait},        {"ab-", Action::Wait},     {"a--", Action::Wait},
      {"aao", Action::Wait},        {"abt", Action::Wait},     {"aabtttt", Action::Propose},
      {"aaat---", Action::Propose}, {"abbtttt", Action::Wait}, {"aaa----", Action::Wait},
      {"aabt---", Action::Wait},    {"aaa--", Action::Propose}};
  for (const auto& [nodes, expected] : cases) {
    FileFollower follower{PrincipalId{0}, own_file};
    EXPECT_EQ(follower.decide(0s, {survey_of(nodes), 1}), expected) << nodes;
  }
}

TEST(FileFollowerTest, TheNextVoterProposesOnlyIfTheFirstHasNot) {
  const Survey survey = survey_of("baa");
  FileFollower follower{PrincipalId{2}, own_file};
  ASSERT_EQ(follower.decide(0s, {survey, 1}), Action::Plan);
  follower.on_planned(0s, new_plan, false);
  EXPECT_EQ(follower.decide(4s, {survey, 1}), Action::Wait);
  EXPECT_EQ(FileFollower{follower}.decide(5s, {survey, 1}), Action::Propose);

  EXPECT_EQ(follower.decide(5s, {survey, 2, true, true}), Action::Wait);
  EXPECT_EQ(follower.state(), FollowState::Applying);
  ASSERT_NE(follower.decide(6s, {survey, 2, false, true}), Action::Wait);
  follower.on_planned(6s, same_plan, false);
  EXPECT_EQ(follower.state(), FollowState::Applied);
  EXPECT_EQ(follower.decide(3600s, {survey, 2, false, true}), Action::Wait);
}

// Goal: after the voters have shrunk, a majority may still have the previous file.
TEST(FileFollowerTest, AFileThatHasRunIsNotProposedAgain) {
  FileFollower follower{PrincipalId{0}, own_file};
  ASSERT_EQ(follower.decide(0s, {survey_of("aaaaa"), 1}), Action::Propose);
  follower.on_planned(0s, same_plan, false);
  EXPECT_EQ(follower.decide(1s, {survey_of("aabbb"), 2}), Action::Wait);
  EXPECT_EQ(follower.state(), FollowState::Waiting);
  ASSERT_EQ(follower.decide(2s, {survey_of("aab"), 2}), Action::Plan);
  follower.on_planned(2s, new_plan, false);
  EXPECT_EQ(follower.state(), FollowState::Overridden);
  EXPECT_EQ(follower.decide(3600s, {survey_of("aab"), 2}), Action::Wait);
}

TEST(FileFollowerTest, ARefusalStaysVisibleWhileItIsRetriedLessAndLessOften) {
  const Survey survey = survey_of("aaa");
  FileFollower follower{PrincipalId{0}, own_file};
  std::vector<Duration> attempts;
  for (Duration now{}; now < 100s; now += 1s) {
    if (follower.decide(now, {survey, 1}) != Action::Propose) continue;
    attempts.push_back(now);
    const ErrorCode code = now == 2s ? ErrorCode::Unavailable : ErrorCode::Configuration;
    follower.on_planned(now, Error{code, "no"}, false);
    EXPECT_EQ(follower.state(), FollowState::Refused);
  }
  EXPECT_EQ(attempts, (std::vector<Duration>{0s, 2s, 3s, 7s, 15s, 31s, 61s, 91s}));
}

TEST(FileFollowerTest, WhatIsNotInEffectIsNotCalledApplied) {
  Survey survey = survey_of("aaa");
  for (const bool holds : {true, false}) {
    FileFollower follower{PrincipalId{0}, own_file};
    survey.local[PrincipalId{0}].awaiting_restart = {"check.programs"};
    ASSERT_EQ(follower.decide(0s, {survey, 1}), Action::Propose);
    follower.on_planned(0s, same_plan, holds);
    EXPECT_EQ(follower.state(), holds ? FollowState::Held : FollowState::AwaitingRestart);
  }
}

TEST(FileFollowerTest, ATerminatingNodeStaysWhileTheOthersNeedIt) {
  struct Case {
    const char* nodes;
    Duration waited;
    const char* needed;
  };
  const Case cases[] = {{"aat", 0s, ""},         {"a-t", 0s, "2"},        {"a-t", 3600s, "2"},
                        {"aaatt", 0s, ""},       {"aa-tt", 0s, "34"},     {"aa-tt", 3600s, "3"},
                        {"aaatttt", 0s, "3456"}, {"aaatttt", 3600s, "3"}, {"ttt", 0s, ""},
                        {"a---t", 3600s, ""}};
  for (const Case& each : cases) {
    const Survey survey = survey_of(each.nodes);
    std::string needed;
    for (const auto& [node, facts] : survey.local) {
      if (facts.followed_file == terminating_mark &&
          is_needed_for_quorum(node, {survey.voters, survey.live}, survey, each.waited))
        needed += std::to_string(node.value);
    }
    EXPECT_EQ(needed, each.needed) << each.nodes;
  }
}

TEST(FileFollowerTest, AMemberThatCannotVoteDoesNotReplaceATerminatingOne) {
  const Survey survey = survey_of("aat");
  const PrincipalSet available{PrincipalId{0}, PrincipalId{2}};
  EXPECT_TRUE(is_needed_for_quorum(PrincipalId{2}, {survey.voters, available}, survey, 0s));
}

}  // namespace parley::revision::file_follower_test
