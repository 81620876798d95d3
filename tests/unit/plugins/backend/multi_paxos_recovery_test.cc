// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/plugins/backend/multi_paxos_recovery.h"

#include <gtest/gtest.h>

namespace parley::multi_paxos {
namespace {

TEST(MultiPaxosRecoveryTest, EveryRuleHolds) {
  for (const recovery_rules::Rule& rule : recovery_rules::all) {
    ScriptedMember member{cluster_of()};
    EXPECT_TRUE(rule.holds(member)) << rule.name;
  }
}

TEST(MultiPaxosRecoveryTest, ALeaderThatHasCommittedSinceRestoresAMemberAlone) {
  ScriptedMember member{cluster_of()};
  member.lose_data();
  const Ballot leader = ScriptedMember::ballot(3, 1);
  member.answer(1, {.promised = leader, .last = {leader, 9}});
  EXPECT_FALSE(member.accepts(leader));
  member.answer(1, {.promised = leader, .last = {leader, 9}, .committed_since = {leader, 9}});
  EXPECT_TRUE(member.accepts(leader));
}

TEST(MultiPaxosRecoveryTest, AnEmptiedMemberThatWasAddedLaterIsNotRecoveredBeforeItHasTheLog) {
  ScriptedMember member{cluster_of()};
  const Ballot ballot = ScriptedMember::ballot(3, 1);
  member.restart({}, testing::membership_of(1, {1}));
  member.lose_data();
  member.answer(1, {.promised = ballot, .last = {ballot, 5}, .committed_since = {ballot, 5}});
  EXPECT_FALSE(member.has_replied());
  // After a restart, the node repeats its request and the answers are gone.
  member.step(
      Submit{RequestId{2}, port_recovery, encode(RecoveryRequest{ScriptedMember::episode, false})});
  EXPECT_FALSE(member.has_replied());
}

TEST(MultiPaxosRecoveryTest, OnlyATornAppendIsDismissedWhileAMemberIsDown) {
  const Ballot own = ScriptedMember::ballot(2, 2);
  const struct {
    const char* loss;
    bool last_append_only;
    std::set<Index> gaps;
    bool votes;
  } cases[] = {{"a torn append", true, {}, true},
               {"a larger loss", false, {}, false},
               {"a gap", true, {1}, false},
               {"an uncertain end", true, {2}, false}};
  for (const auto& each : cases) {
    SCOPED_TRACE(each.loss);
    ScriptedMember member{cluster_of()};
    member.restart(log_of({own, own}, 2, each.gaps));
    member.lose_data(each.last_append_only);
    member.answer(2, {.promised = own, .last = {own, 2}});
    EXPECT_FALSE(member.votes_for(ScriptedMember::ballot(7, 2), {own, 2}));
    member.step(Submit{RequestId{2}, port_dismiss_torn_append, {}});
    EXPECT_EQ(member.has_replied(), each.votes);
    EXPECT_FALSE(member.votes_for(ScriptedMember::ballot(8, 2), {own, 1}));
    EXPECT_EQ(member.votes_for(ScriptedMember::ballot(9, 2), {own, 2}), each.votes);
  }
}

TEST(MultiPaxosRecoveryTest, AnswersToAnotherEpisodeRestoreNothing) {
  ScriptedMember member{cluster_of()};
  member.lose_data();
  const Ballot leader = ScriptedMember::ballot(3, 1);
  member.receive(1, RecoveryAnswer{.episode = ScriptedMember::episode + 1,
                                   .promised = leader,
                                   .committed_since = {leader, 9}});
  EXPECT_FALSE(member.accepts(leader));
}

// Goal: no third copy is needed, whichever two different records are lost.
TEST(DamagedLogTest, OfTwoLogsWithDifferentGapsOneBecomesWhole) {
  const testing::Journal initial;
  const auto members = std::make_shared<const Membership>(testing::membership_of(1, {0, 1, 2}));
  const std::vector<Ballot> entries(7, ScriptedMember::ballot(1, 1));
  const auto content = [](const DamagedLog& log) {
    LogReplica replica = log.prefix();
    Effects unused;
    replica.commit_to(replica.log().last(), unused, [](Index, const Bytes&) {});
    return encode_image(replica.place(), replica.state());
  };
  for (const Index lag : {1U, 3U}) {
    const DamagedLog intact{initial, log_of(entries, lag), members};
    for (Index later = 2; later <= entries.size(); ++later) {
      for (Index earlier = 1; earlier < later; ++earlier) {
        SCOPED_TRACE(std::to_string(earlier) + " and " + std::to_string(later));
        DamagedLog first{initial, log_of(entries, lag, {earlier}), members};
        const DamagedLog second{initial, log_of(entries, lag, {later}), members};
        ASSERT_FALSE(first.is_whole() || second.is_whole());
        EXPECT_TRUE(DamagedLog::make_offer(first.prefix(), second.runs()).empty());
        const SharedBytes offer = DamagedLog::make_offer(second.prefix(), first.runs());
        EXPECT_FALSE(first.take_offer(offer.view().first(3)));
        ASSERT_TRUE(first.take_offer(offer) && first.is_whole());
        EXPECT_EQ(content(first), content(intact));
      }
    }
  }
}

}  // namespace
}  // namespace parley::multi_paxos
