// SPDX-License-Identifier: Apache-2.0
//
// The decisions about disk space: when a snapshot is due, what a node offers, and what is admitted.
#include <gtest/gtest.h>

#include "apps/service/disk/snapshot_pace.h"
#include "apps/service/disk/snapshot_schedule.h"
#include "apps/service/disk/space_gate.h"

namespace parley::disk_space_test {

constexpr std::uint64_t mib = std::uint64_t{1} << 20;

TEST(SnapshotScheduleTest, WorkMakesASnapshotDueInProportionToTheData) {
  for (const auto& [size, work, is_due] : {std::tuple{mib, 200ms, false},
                                           {mib, 400ms, true},
                                           {100 * mib, 4'000ms, false},
                                           {100 * mib, 5'000ms, true}}) {
    SnapshotSchedule schedule;
    schedule.observe({.stored = {size}, .work = work});
    EXPECT_EQ(schedule.is_due(), is_due) << size << " " << work.count();
    schedule.observe({.stored = {size}, .snapshots = 1, .work = work});
    EXPECT_FALSE(schedule.is_due());
  }
}

TEST(SnapshotScheduleTest, DeletesDuringASnapshotMakeAnotherOneDue) {
  SnapshotSchedule schedule;
  schedule.observe({.stored = {.log = 20 * mib}, .state = 20 * mib});
  schedule.observe({.stored = {.written = 5 * mib}, .state = 0});
  EXPECT_EQ(schedule.remaining_bytes(), 15 * mib);
  schedule.observe({.stored = {20 * mib}, .state = 0, .snapshots = 1});
  EXPECT_TRUE(schedule.is_due());
  schedule.observe({.state = 0, .snapshots = 2});
  EXPECT_FALSE(schedule.is_due());
}

TEST(SpacePolicyTest, ANodeCompactsThenRefusesAndThenResumes) {
  SpacePolicy policy;
  const auto plan = [&](Duration now, std::uint64_t room, std::uint64_t garbage) {
    return policy.update(now, {64 * mib, room * mib, 20 * mib, garbage * mib});
  };
  EXPECT_EQ(plan(1s, 43, 0).offer.growth, 7 * mib);
  EXPECT_FALSE(plan(2s, 40, 3).compacts);
  EXPECT_TRUE(plan(3s, 33, 10).compacts);
  EXPECT_EQ(plan(4s, 29, 14).offer, (SpaceOffer{0, 4 * mib, true}));
  EXPECT_EQ(plan(5s, 29, 0).offer, (SpaceOffer{0, 4 * mib, false}));
  EXPECT_GT(plan(6s, 2, 0).offer.cleanup, 0U);
  EXPECT_EQ(plan(7s, 1, 0).offer.cleanup, 0U);
  EXPECT_TRUE(plan(8s, 31, 0).offer.is_full());
  EXPECT_EQ(plan(9s, 33, 0).offer.growth, 2 * mib);
}

class SpaceGateTest : public ::testing::Test {
 protected:
  void hear(std::uint32_t from, const SpaceOffer& offer, std::uint64_t position = 0) {
    round_.now += 10ms;
    SpaceGate peer{PrincipalId{from}};
    peer.update({round_.now, offer, position});
    last_report_ = peer.report();
    gate_.update(round_);
    gate_.receive(PrincipalId{from}, last_report_, round_.now);
  }
  std::string verdict(std::uint64_t bytes, WriteKind kind = WriteKind::Growth) const {
    const auto objection = gate_.objection(kind, bytes);
    constexpr std::array words{"pause", "wait", "refuse"};
    return objection ? words.at(static_cast<std::size_t>(objection->delay)) : "admit";
  }

  SpaceGate gate_{PrincipalId{0}};
  SpaceGate::Round round_{.replicas = PrincipalSet{PrincipalId{1}} | PrincipalSet{PrincipalId{2}},
                          .writers = 2,
                          .needs = {{PrincipalSet{PrincipalId{1}} | PrincipalSet{PrincipalId{2}}}}};
  SharedBytes last_report_;
};

TEST_F(SpaceGateTest, AFullReplicaThatIsNeededStopsGrowthWhileItReports) {
  hear(3, {0, 0});
  EXPECT_EQ(verdict(1), "admit");
  hear(1, {0, 100, true});
  EXPECT_EQ(verdict(1), "wait");
  hear(1, {0, 100});
  EXPECT_EQ(verdict(1), "refuse");
  EXPECT_EQ(verdict(100, WriteKind::Cleanup), "admit");
  EXPECT_EQ(verdict(1'000, WriteKind::Read), "admit");
  round_.now += SpaceGate::report_lifetime;
  gate_.update(round_);
  gate_.receive(PrincipalId{1}, last_report_, round_.now);
  EXPECT_EQ(verdict(1), "admit");
  for (std::size_t size = 0; size < last_report_.size(); ++size) {
    gate_.receive(PrincipalId{2}, last_report_.view().first(size), round_.now);
    EXPECT_FALSE(gate_.is_limited());
  }
}

TEST_F(SpaceGateTest, AWriteCountsUntilTheReplicaHasAppliedIt) {
  hear(1, {1'000});
  EXPECT_EQ(verdict(1'000), "admit");
  std::shared_ptr<void> claim = gate_.claim(400);
  EXPECT_EQ(verdict(100), "admit");
  for (int i = 0; i < 3; ++i) hear(1, {1'000});
  EXPECT_EQ(verdict(101), "wait");
  claim.reset();
  round_.position = 1;
  for (int i = 0; i < 3; ++i) hear(1, {1'000});
  EXPECT_EQ(verdict(101), "wait");
  hear(1, {600}, 1);
  EXPECT_EQ(verdict(600), "admit");
  EXPECT_EQ(verdict(601), "refuse");
}

TEST_F(SpaceGateTest, AReplicaWithoutRoomCountsAsFailed) {
  const PrincipalId r0{0};
  const PrincipalId r1{1};
  const PrincipalId r2{2};
  const SpareMembers all{{r0, r1, r2}, 1};
  constexpr SpaceOffer ample{};
  constexpr SpaceOffer full{0, 100};
  constexpr SpaceOffer freeing{0, 100, true};
  const struct {
    const char* name;
    std::array<SpaceOffer, 3> offers;
    std::vector<SpareMembers> needs;
    const char* expected;
    bool may_lie = false;
  } rows[] = {
      {"a full peer", {ample, full, ample}, {all}, "admit"},
      {"this node is full", {full, ample, ample}, {all}, "admit"},
      {"too little room for this write", {ample, SpaceOffer{5}, ample}, {all}, "admit"},
      {"a peer compacts", {ample, freeing, ample}, {all}, "pause"},
      {"a Byzantine peer claims to compact", {ample, freeing, ample}, {all}, "admit", true},
      {"one is full and one compacts", {ample, full, freeing}, {all}, "wait"},
      {"two are full", {full, ample, full}, {all}, "refuse"},
      {"one is full and one is down", {ample, full, ample}, {{{r0, r1}}}, "refuse"},
      {"the full one is down or a learner", {ample, full, ample}, {{{r0, r2}}}, "admit"},
      {"the master needs the full one", {ample, full, ample}, {all, {{r1}}}, "refuse"},
      {"the master does not need it", {ample, full, ample}, {all, {{r2}}}, "admit"},
  };
  round_.replicas = all.working;
  for (const auto& row : rows) {
    round_.offer = row.offers[0];
    round_.needs = row.needs;
    round_.may_lie = row.may_lie;
    hear(1, row.offers[1]);
    hear(2, row.offers[2]);
    EXPECT_EQ(verdict(10), row.expected) << row.name;
    EXPECT_EQ(gate_.refuses_growth(), verdict(10) == "refuse") << row.name;
    EXPECT_EQ(verdict(10, WriteKind::Cleanup), "admit") << row.name;
  }
}

}  // namespace parley::disk_space_test
