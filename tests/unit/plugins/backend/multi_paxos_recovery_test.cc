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

TEST(MultiPaxosRecoveryTest, AnswersToAnotherEpisodeRestoreNothing) {
  ScriptedMember member{cluster_of()};
  member.lose_data();
  const Ballot leader = ScriptedMember::ballot(3, 1);
  member.receive(1, RecoveryAnswer{.episode = ScriptedMember::episode + 1,
                                   .promised = leader,
                                   .committed_since = {leader, 9}});
  EXPECT_FALSE(member.accepts(leader));
}

}  // namespace
}  // namespace parley::multi_paxos
