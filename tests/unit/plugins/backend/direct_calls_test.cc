// SPDX-License-Identifier: Apache-2.0
//
// The direct path of the log backends, and the reads at followers that multi_paxos adds to it.
#include "tests/unit/plugins/backend/chain_cluster.h"
#include "tests/unit/plugins/backend/multi_paxos_reads.h"
#include "tests/unit/plugins/backend/vertical_paxos_cluster.h"

namespace parley::direct_calls_test {
namespace {

using testing::Cluster;
using testing::ClusterOptions;
using testing::seeds_count;
using testing::with_direct_calls;

TEST(DirectCallsTest, EveryLogBackendStaysLinearizableInStorms) {
  weather(with_direct_calls(chain::cluster_of(chain::Shape::Chain)), 3, {});
  weather(with_direct_calls(vertical_paxos::cluster_of({})), 3, {});
  for (const Duration lease : {Duration{0}, Duration{60ms}}) {
    multi_paxos::Options machine = multi_paxos::quick_options();
    machine.lease = lease;
    machine.lease_wait = lease == Duration{0} ? lease : multi_paxos::wait_for(lease, 0);
    machine.snapshot_after = 500;
    ClusterOptions options = with_direct_calls(multi_paxos::cluster_of(machine));
    options.hosts = 4;
    options.learners = {PrincipalId{3}};
    weather(options, 6, {"multi_paxos_follower_read", "multi_paxos_read_redirected"});
  }
}

TEST(FollowerReadsTest, AFollowerOfADeposedLeaderAnswersNoStaleRead) {
  for (std::uint64_t seed = 1; seed <= seeds_count(10); ++seed) {
    const auto cluster = multi_paxos::reads_at_a_follower(seed);
    EXPECT_EQ(cluster->fault(), "") << "seed " << seed;
    EXPECT_GT(cluster->notes("multi_paxos_follower_read"), 0U) << "seed " << seed;
  }
}

/// A leader and a learner whose messages the test carries by hand.
class ReadIndexTest : public ::testing::Test {
 protected:
  static constexpr PrincipalId leader_id{0};
  static constexpr PrincipalId learner_id{1};

  ReadIndexTest() {
    const auto members = std::make_shared<const Membership>(testing::membership_of(1, {0}, {1}));
    const Recovered nothing;
    Effects effects;
    learner_.step(Start{learner_id, members, nothing}, effects);
    leader_.step(Start{leader_id, members, nothing}, effects);
    leader_.step(TimerFired{multi_paxos::timer_election}, effects);
    deliver(deliver(deliver(effects, learner_), leader_), learner_);
  }

  /// Returns what the receiver does in answer to the Sends among the effects.
  Effects deliver(const Effects& effects, multi_paxos::MultiPaxos& to) {
    Effects answers;
    for (const Send& send : all<Send>(effects)) {
      to.step(Deliver{&to == &leader_ ? learner_id : leader_id, send.type, send.record}, answers);
    }
    return answers;
  }
  template <class Kind>
  static std::vector<Kind> all(const Effects& effects) {
    std::vector<Kind> found;
    for (const Effect& effect : effects) {
      if (const Kind* one = std::get_if<Kind>(&effect)) found.push_back(*one);
    }
    return found;
  }
  Effects fire(TimerId timer) {
    Effects effects;
    learner_.step(TimerFired{timer}, effects);
    return effects;
  }
  /// Returns the request for these reads.
  Effects read(std::uint64_t count) {
    Effects effects;
    for (std::uint64_t i = 0; i < count; ++i) {
      learner_.step_call({.request = RequestId{++requests_}, .only_reads = true, .life = 7},
                         effects);
    }
    EXPECT_TRUE(all<Reply>(effects).empty());
    return fire(multi_paxos::timer_ask_index);
  }
  /// Of the reads that are answered now, and in the steps that follow without delay.
  std::vector<OutcomeKind> outcomes(Effects effects) {
    std::vector<OutcomeKind> kinds;
    for (; !all<Reply>(effects).empty(); effects = fire(multi_paxos::timer_reads)) {
      EXPECT_TRUE(all<Persist>(effects).empty());
      for (const Reply& reply : all<Reply>(effects)) {
        kinds.push_back(decode_outcome(reply.value).value().kind);
      }
    }
    return kinds;
  }

  testing::Journal initial_;
  multi_paxos::MultiPaxos leader_{initial_, multi_paxos::quick_options()};
  multi_paxos::MultiPaxos learner_{initial_, multi_paxos::quick_options()};
  std::uint64_t requests_ = 0;
};

TEST_F(ReadIndexTest, ReadsThatArriveTogetherShareOneRequest) {
  ASSERT_TRUE(learner_.takes_follower_reads());
  const Effects request = read(10);
  EXPECT_EQ(all<Send>(request).size(), 1U);
  const Effects answer = deliver(request, leader_);
  read(1);
  EXPECT_EQ(outcomes(deliver(answer, learner_)), std::vector(10, OutcomeKind::Ok));
}

TEST_F(ReadIndexTest, ALostRequestIsRepeated) {
  read(1);
  const Effects answer = deliver(fire(multi_paxos::timer_repeat_index), leader_);
  EXPECT_EQ(outcomes(deliver(answer, learner_)), std::vector{OutcomeKind::Ok});
}

TEST_F(ReadIndexTest, AnAnswerToAnEarlierLifeIsIgnored) {
  read(1);
  const Effects earlier{multi_paxos::message_to(leader_id, multi_paxos::AskReadIndex{6, 1})};
  const Effects answer = deliver(earlier, leader_);
  ASSERT_EQ(all<Send>(answer).size(), 1U);
  EXPECT_TRUE(outcomes(deliver(answer, learner_)).empty());
}

TEST_F(ReadIndexTest, AReplicaThatLacksCommittedEntriesNamesTheLeader) {
  Effects lost;
  leader_.step_call({.request = RequestId{100}, .method = SharedBytes{view_of("m")}}, lost);
  leader_.step(TimerFired{multi_paxos::timer_pushes}, lost);
  const Effects answer = deliver(read(1), leader_);
  EXPECT_EQ(outcomes(deliver(answer, learner_)), std::vector{OutcomeKind::Preempted});
}

// Goal: the engine then forwards the read, as it does under a leader of an earlier release.
TEST_F(ReadIndexTest, AReadFailsIfTheLeaderNeverAnswers) {
  read(1);
  fire(multi_paxos::timer_calls);
  EXPECT_EQ(outcomes(fire(multi_paxos::timer_calls)), std::vector{OutcomeKind::Stale});
}

}  // namespace
}  // namespace parley::direct_calls_test
