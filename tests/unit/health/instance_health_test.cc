// SPDX-License-Identifier: Apache-2.0
#include "apps/control/health/instance_health.h"

#include <gtest/gtest.h>

namespace parley::instance_health_test {
namespace {

constexpr PrincipalId r1{0};
constexpr PrincipalId r2{1};
constexpr PrincipalId r3{2};
constexpr PrincipalId standby{3};
constexpr InstanceId object{1};

InstanceHealth::Time at(Duration since_start) {
  return InstanceHealth::Time{100s + since_start};
}

InstanceHealth::View view(std::optional<ReplicaStatus> replica) {
  return {.available = true,
          .membership = std::make_shared<const Membership>(Membership{.members = {r1, r2, r3}}),
          .replica = std::move(replica)};
}

InstanceHealth::View leading(std::uint64_t round, std::uint64_t confirmed, std::uint64_t committed,
                             std::uint64_t last, Duration heartbeat = 50ms) {
  return view(ReplicaStatus{.leads = true,
                            .term = 1,
                            .committed = committed,
                            .last = last,
                            .heartbeat = heartbeat,
                            .round = round,
                            .round_confirmed = confirmed});
}

InstanceHealth::View following(std::optional<PrincipalId> leader, std::uint64_t committed = 0,
                               Duration heartbeat = 50ms) {
  return view(ReplicaStatus{.follows = leader, .committed = committed, .heartbeat = heartbeat});
}

InstanceReport of_leader(Duration quorum_age, std::uint64_t committed = 0, std::uint64_t term = 1) {
  return {.instance = object,
          .available = true,
          .leads = true,
          .term = term,
          .committed = committed,
          .quorum_age = quorum_age,
          .members = {r1, r2, r3}};
}

void reply(InstanceHealth& health, Duration when, PrincipalId peer, InstanceReport report) {
  health.on_report(at(when), peer, at(when), std::move(report));
}

TEST(InstanceHealthTest, ALeaderNeedsARoundThatBeganLater) {
  InstanceHealth health{object, r1};
  health.observe(at(0s), leading(5, 4, 1, 1));
  health.observe(at(100ms), leading(6, 5, 1, 1));
  EXPECT_FALSE(health.verdict(at(100ms)).has_quorum);
  health.observe(at(200ms), leading(7, 6, 1, 1));
  EXPECT_TRUE(health.verdict(at(200ms)).is_leader);
  EXPECT_TRUE(health.verdict(at(2499ms)).has_quorum);
  EXPECT_FALSE(health.verdict(at(2500ms)).has_quorum);
  EXPECT_FALSE(health.verdict(at(2500ms)).is_leader);
}

TEST(InstanceHealthTest, TheLeaderComparesPositionsOfTheSameMoment) {
  using Lags = std::map<PrincipalId, std::uint64_t>;
  InstanceHealth health{object, r1};
  health.observe(at(0s), leading(1, 0, 100, 100));
  reply(health, 0s, r2, {.instance = object, .available = true, .committed = 84});
  reply(health, 0s, standby, {.instance = object, .available = true});
  EXPECT_EQ(health.verdict(at(0s)).follower_lag, Lags{});  // It has no quorum yet.

  health.observe(at(200ms), leading(3, 2, 3000, 3000));
  EXPECT_EQ(health.verdict(at(200ms)).follower_lag, (Lags{{r2, 16}}));

  // r2 stops answering, and r3 reports a position that the leader has not applied yet.
  health.observe(at(2s), leading(4, 3, 4000, 4000));
  health.observe(at(3s), leading(6, 5, 5000, 5000));
  reply(health, 3s, r3, {.instance = object, .available = true, .committed = 5001});
  EXPECT_EQ(health.verdict(at(3s)).follower_lag, (Lags{{r2, 4916}, {r3, 0}}));
}

TEST(InstanceHealthTest, ARecoveringPeerIsToldApartFromAnUnreachableOne) {
  const HealthMessage sent{.is_reply = true, .reports = {{.instance = object, .recovering = true}}};
  Bytes frame = to_bytes(encode_heartbeat(sent).body.view());
  frame.push_back(0);  // The links append the length of the evidence, which is empty.
  InstanceHealth health{object, r1};
  health.observe(at(0s), following(std::nullopt));
  reply(health, 0s, r2, decode_heartbeat(frame, 3).value().reports.at(0));
  EXPECT_EQ(health.verdict(at(1s)).available, PrincipalSet{r1});
  EXPECT_EQ(health.verdict(at(1s)).recovering, PrincipalSet{r2});
  EXPECT_TRUE(health.verdict(at(3s)).recovering.empty());
}

TEST(InstanceHealthTest, HeartbeatsDoNotCountWhileWritesAreStuck) {
  InstanceHealth health{object, r1};
  for (std::uint32_t i = 1; i <= 10; ++i) health.observe(at(i * 100ms), leading(i, i, 1, 2));
  EXPECT_FALSE(health.verdict(at(1s)).has_quorum);
  health.observe(at(1100ms), leading(11, 11, 2, 2));
  EXPECT_TRUE(health.verdict(at(1100ms)).has_quorum);
}

TEST(InstanceHealthTest, ALongHeartbeatIntervalWidensTheWindow) {
  InstanceHealth health{object, r1};
  health.observe(at(0s), leading(1, 1, 1, 1, 5s));
  health.observe(at(5s), leading(2, 2, 1, 1, 5s));
  EXPECT_TRUE(health.verdict(at(14s)).has_quorum);
  EXPECT_FALSE(health.verdict(at(15s)).has_quorum);
}

TEST(InstanceHealthTest, AFollowerHasAQuorumOnlyAsLongAsItsLeader) {
  InstanceHealth health{object, r2};
  health.observe(at(0s), following(r1));
  reply(health, 0s, r3, {.instance = object, .available = true});
  EXPECT_FALSE(health.verdict(at(0s)).has_quorum) << "a majority without a leader";
  reply(health, 0s, r1, of_leader(0s));
  EXPECT_TRUE(health.verdict(at(0s)).has_quorum);
  reply(health, 3s, r1, of_leader(3s));
  EXPECT_FALSE(health.verdict(at(3s)).has_quorum);
  EXPECT_FALSE(health.verdict(at(3s)).leader);
}

TEST(InstanceHealthTest, ADelayedReplyProvesNothing) {
  InstanceHealth health{object, r2};
  health.observe(at(0s), following(r1));
  health.on_report(at(3s), r1, at(0s), of_leader(0s));
  health.on_report(at(3s), r1, at(4s), of_leader(0s));
  EXPECT_FALSE(health.verdict(at(3s)).has_quorum);
}

TEST(InstanceHealthTest, OnlyAMemberMustFollowTheLeader) {
  for (const PrincipalId self : {r2, standby}) {
    InstanceHealth health{object, self};
    health.observe(at(0s), following(std::nullopt));
    reply(health, 0s, r1, of_leader(0s, 900));
    EXPECT_EQ(health.verdict(at(0s)).has_quorum, self == standby);
    EXPECT_FALSE(health.verdict(at(0s)).far_behind);
  }
}

TEST(InstanceHealthTest, ADeposedLeaderDoesNotReplaceItsSuccessor) {
  InstanceHealth health{object, standby};
  health.observe(at(0s), following(std::nullopt));
  reply(health, 0s, r2, of_leader(0s, 0, 2));
  reply(health, 100ms, r1, of_leader(1s, 0, 1));
  ASSERT_TRUE(health.verdict(at(100ms)).leader);
  EXPECT_EQ(health.verdict(at(100ms)).leader->node, r2);
}

TEST(InstanceHealthTest, AFollowerIsFarBehindUntilItCatchesUpAndWhenItStalls) {
  InstanceHealth health{object, r2};
  health.observe(at(0s), following(r1, 10));
  reply(health, 0s, r1, of_leader(0s, 5000));
  EXPECT_TRUE(health.verdict(at(0s)).far_behind);
  EXPECT_EQ(health.verdict(at(0s)).lag, 4990u);
  // It stays one second behind a busy leader.
  for (std::uint32_t second = 1; second <= 5; ++second) {
    health.observe(at(second * 1s), following(r1, std::uint64_t{second} * 5000));
    reply(health, second * 1s, r1, of_leader(0s, std::uint64_t{second + 1} * 5000));
    EXPECT_FALSE(health.verdict(at(second * 1s)).far_behind) << second;
  }
  health.observe(at(7s), following(r1, 29'999));
  reply(health, 7s, r1, of_leader(0s, 30'000));
  EXPECT_TRUE(health.verdict(at(7s)).far_behind);
  EXPECT_EQ(health.verdict(at(7s)).lag, 1u);
}

TEST(InstanceHealthTest, WithoutALeaderAMajorityMustBeAvailable) {
  InstanceHealth health{object, r1};
  health.observe(at(0s), view(std::nullopt));
  reply(health, 0s, r2, {.instance = object, .available = false});
  reply(health, 0s, standby, {.instance = object, .available = true});
  EXPECT_FALSE(health.verdict(at(0s)).has_quorum);
  reply(health, 0s, r3, {.instance = object, .available = true});
  EXPECT_TRUE(health.verdict(at(2s)).has_quorum);
  EXPECT_EQ(health.verdict(at(2s)).available, (PrincipalSet{r1, r3}));
  EXPECT_FALSE(health.verdict(at(2500ms)).has_quorum);
}

TEST(InstanceHealthTest, ALeaderOnDemandIsNeededOnceItIsFollowed) {
  InstanceHealth health{object, r2};
  health.observe(at(0s), following(std::nullopt, 0, 0s));
  reply(health, 0s, r3, {.instance = object, .available = true});
  EXPECT_TRUE(health.verdict(at(0s)).has_quorum);
  health.observe(at(100ms), following(r1, 0, 0s));
  reply(health, 100ms, r1, of_leader(0s, 1));
  EXPECT_TRUE(health.verdict(at(100ms)).has_quorum);
  EXPECT_FALSE(health.verdict(at(100ms)).far_behind);
  reply(health, 3s, r3, {.instance = object, .available = true});
  EXPECT_FALSE(health.verdict(at(3s)).has_quorum);
}

TEST(HeartbeatTest, OnlyTheWholeMessageDecodes) {
  const HealthMessage message{
      .to = r3, .stamp = 77, .is_reply = true, .reports = {of_leader(12ms, 5, 9), {}}};
  Bytes bytes;
  append_frame(bytes, encode_heartbeat(message));
  ASSERT_TRUE(is_heartbeat(bytes));
  EXPECT_EQ(decode_heartbeat(bytes, 3), message);
  EXPECT_FALSE(decode_heartbeat(bytes, 2)) << "it names a principal that does not exist";
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(decode_heartbeat(ByteView{bytes}.first(size), 3)) << size;
  }
  bytes.push_back(0);
  EXPECT_FALSE(decode_heartbeat(bytes, 3));
}

InstanceHealth::View byzantine(const ReplicaStatus& status) {
  const Membership four{.members = {r1, r2, r3, PrincipalId{3}}};
  return {.available = true,
          .membership = std::make_shared<const Membership>(four),
          .replica = status,
          .is_byzantine = true};
}

TEST(InstanceHealthTest, AByzantineClientIsReadyOnlyWhileItsCallsReturn) {
  InstanceHealth health{object, PrincipalId{4}};
  health.observe(at(0s), byzantine({.follows = r1, .round = 7, .round_confirmed = 6}));
  for (const PrincipalId peer : {r1, r2, r3}) reply(health, 10ms, peer, of_leader(0s, 0, 99));
  health.observe(at(100ms), byzantine({.follows = r1, .round = 8, .round_confirmed = 7}));
  EXPECT_FALSE(health.verdict(at(100ms)).has_quorum);
  EXPECT_FALSE(health.verdict(at(100ms)).leader);
  health.observe(at(200ms), byzantine({.follows = r1, .round = 8, .round_confirmed = 8}));
  reply(health, 210ms, r3, of_leader(0s, 0, 99));
  EXPECT_TRUE(health.verdict(at(210ms)).has_quorum);
  EXPECT_EQ(health.verdict(at(210ms)).leader.value().node, r1);
  EXPECT_FALSE(health.verdict(at(2500ms)).has_quorum);
}

TEST(InstanceHealthTest, AByzantineReplicaIsFarBehindOnlyOnTheWordOfTwoPeers) {
  for (const std::uint64_t second_claim : {0U, 1'000'000U}) {
    InstanceHealth health{object, r2};
    for (std::uint64_t i = 1; i <= 40; ++i) {
      const Duration now = 100ms * i;
      reply(health, now, r1, of_leader(0s, 1'000'000));
      reply(health, now, r3, of_leader(0s, second_claim));
      health.observe(at(now),
                     byzantine({.follows = r1, .committed = i, .round = i, .round_confirmed = i}));
    }
    EXPECT_TRUE(health.verdict(at(4s)).has_quorum);
    EXPECT_EQ(health.verdict(at(4s)).far_behind, second_claim > 0);
  }
}

}  // namespace
}  // namespace parley::instance_health_test
