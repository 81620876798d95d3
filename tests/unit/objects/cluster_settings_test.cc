// SPDX-License-Identifier: Apache-2.0
#include "core/objects/cluster_settings.h"

#include <gtest/gtest.h>

#include "apps/service/memory_shares.h"
#include "apps/service/quota_offers.h"
#include "core/objects/session_object.h"
#include "tests/fixtures/counter_object.h"

namespace parley::cluster_settings_test {
namespace {

constexpr PrincipalId a{0};
constexpr PrincipalId b{1};
constexpr PrincipalId c{2};

/// Answers with the version that it applies a method under.
class VersionEcho final : public testing::CounterObject {
 public:
  Bytes apply(ByteView method) override {
    CounterObject::apply(method);
    return to_bytes(std::to_string(version_));
  }
  std::unique_ptr<Object> clone() const override { return std::make_unique<VersionEcho>(*this); }
  void set_cluster_version(std::uint32_t version) override { version_ = version; }

 private:
  std::uint32_t version_ = 1;
};

struct Replica {
  explicit Replica(std::uint32_t supported = cluster_version_supported)
      : object{std::make_unique<VersionEcho>(), supported} {}

  std::string run(std::string_view method, std::uint32_t version = 0) {
    const Bytes plain = plain_method(view_of(method));
    return object.describe(
        object.apply(version == 0 ? plain : method_with_settings({version}, plain)));
  }
  std::uint32_t announce(PrincipalId node, std::uint32_t supported, std::uint64_t epoch = 1,
                         const PrincipalSet& members = {a, b, c}) {
    const Bytes result = object.apply(announce_method({node, supported, epoch, members}));
    return decode_announced_session(result).value().version;
  }
  Bytes snapshot() const {
    Bytes out;
    object.snapshot(out);
    return out;
  }

  SessionObject object;
};

TEST(ClusterVersionTest, EntriesOfVersion1GiveTheSnapshotOfThatVersion) {
  Replica replica;
  replica.object.apply(open_session_method());
  EXPECT_EQ(replica.run("add"), "1");
  Bytes expected{2, 0, 0, 0};
  expected.resize(expected.size() + 17);  // No upload.
  expected.push_back(1);
  EXPECT_EQ(replica.snapshot(), expected);
}

TEST(ClusterVersionTest, TheFirstNewWriteRaisesTheVersionAndASnapshotKeepsIt) {
  Replica replica;
  const Bytes old = replica.snapshot();
  EXPECT_EQ(replica.run("add", 2), "2");
  EXPECT_EQ(replica.run("add"), "2");
  Replica restored;
  ASSERT_TRUE(restored.object.restore(replica.snapshot()));
  EXPECT_EQ(restored.run("add"), "2");
  ASSERT_TRUE(restored.object.restore(old));
  EXPECT_EQ(restored.run("add"), "1");
}

TEST(ClusterVersionTest, AReadIsAnsweredUnderTheNewVersionAndChangesNothing) {
  Replica replica;
  const Bytes before = replica.snapshot();
  EXPECT_TRUE(replica.object.reads_only(method_with_settings({}, plain_method(view_of("get")))));
  EXPECT_EQ(replica.run("get", 2), "2");
  EXPECT_EQ(replica.snapshot(), before);
  EXPECT_EQ(replica.run("add"), "1");
}

TEST(ClusterVersionTest, ALaterVersionNeedsEveryMember) {
  Replica replica{4};
  EXPECT_EQ(replica.announce(a, 4), 2u);
  EXPECT_EQ(replica.announce(b, 3), 2u);
  EXPECT_EQ(replica.announce(PrincipalId{7}, 4), 2u) << "a node that is no member does not count";
  EXPECT_EQ(replica.announce(b, 2), 2u);
  EXPECT_EQ(replica.announce(c, 4), 2u) << "b was downgraded";
  ASSERT_TRUE(replica.object.restore(replica.snapshot()));
  EXPECT_EQ(replica.announce(b, 3), 3u);
  EXPECT_EQ(replica.run("add", 2), "3");
  EXPECT_EQ(replica.announce(b, 2), 3u) << "the version never goes down";
}

TEST(ClusterVersionTest, OnlyTheMembersOfTheLatestEpochCount) {
  Replica replica{3};
  EXPECT_EQ(replica.announce(a, 3, 5, {a, b, c}), 2u);
  EXPECT_EQ(replica.announce(b, 3, 4, {a, b}), 2u);
  EXPECT_EQ(replica.announce(b, 3, 6, {a, b}), 3u);
}

TEST(ClusterVersionDeathTest, ANodeStopsAtAVersionThatItDoesNotKnow) {
  const auto stops = ::testing::ExitedWithCode(78);
  const char* const message = "cluster version 4, and this release .* up to 3";
  Replica newer{4};
  newer.announce(a, 4, 1, {a});
  EXPECT_EXIT(Replica{3}.announce(a, 4, 1, {a}), stops, message);
  EXPECT_EXIT(Replica{3}.run("add", 4), stops, message);
  EXPECT_EXIT(Replica{3}.object.restore(newer.snapshot()), stops, message);
}

TEST(ClusterVersionTest, TruncatedSettingsAreRefused) {
  Replica replica{3};
  replica.announce(a, 3);
  const Bytes whole = replica.snapshot();
  for (std::size_t size = 0; size < whole.size(); ++size) {
    EXPECT_FALSE(replica.object.restore(ByteView{whole}.first(size))) << size;
  }
  const Bytes method = announce_method({b, 3, 1, {b}});
  for (std::size_t size = 0; size < method.size(); ++size) {
    replica.object.apply(ByteView{method}.first(size));
  }
  EXPECT_EQ(replica.snapshot(), whole);
}

TEST(QuotaOffersTest, TheSmallestReplicaDecidesAndAMissingOneBlocksARaise) {
  using Kind = QuotaProposal::Kind;
  const Membership membership{.members = {a, b, c}};
  QuotaOffers offers;
  offers.set(PrincipalId{7}, {1});
  EXPECT_EQ(offers.proposal(membership), QuotaProposal{}) << "a standby holds no data";
  offers.set(a, {500});
  offers.set(b, {400});
  EXPECT_EQ(offers.proposal(membership), (QuotaProposal{Kind::Lower, 400}));
  offers.set(c, {300});
  EXPECT_EQ(offers.proposal(membership), (QuotaProposal{Kind::Set, 300}));
  QuotaOffers configured;
  configured.set(a, {900, true});
  EXPECT_EQ(configured.proposal(membership), (QuotaProposal{Kind::Set, 900}));
}

TEST(QuotaOffersTest, AfterAReloadOnlyNewReportsHoldAConfiguredQuotaBack) {
  const PrincipalId self{0};
  const PrincipalId peer{1};
  const Membership both{.members = {self, peer}};
  QuotaOffers offers;
  offers.set_own(self, {10, true});
  offers.set(peer, {10, true, 1s});
  offers.set_own(self, {50, true});
  offers.set(peer, {10, true, 1s});
  EXPECT_EQ(offers.proposal(both).applied_to(10), 50U);
  offers.set(peer, {10, true, 2s});
  EXPECT_EQ(offers.proposal(both).applied_to(50), 10U);
}

TEST(QuotaOffersTest, OneByzantineReplicaCannotChooseTheQuota) {
  const PrincipalId client{4};
  const PrincipalSet members{PrincipalId{0}, PrincipalId{1}, PrincipalId{2}, PrincipalId{3}};
  for (const std::uint64_t forged : {std::uint64_t{0}, no_memory_quota}) {
    QuotaOffers offers;
    offers.set(client, {5, false});
    offers.set(PrincipalId{0}, {forged, true});
    offers.set(PrincipalId{1}, {100, false});
    EXPECT_EQ(offers.byzantine_proposal(client, members), QuotaProposal{});
    offers.set(PrincipalId{2}, {200, false});
    EXPECT_EQ(offers.byzantine_proposal(client, members).bytes, forged == 0 ? 100U : 200U);
    offers.set(client, {77, true});
    EXPECT_EQ(offers.byzantine_proposal(client, members).bytes, 77U);
  }
}

constexpr std::uint64_t mib = 1 << 20;

MemoryShares shares_of(const std::vector<std::pair<std::string, MemoryUse>>& objects) {
  MemoryShares shares;
  std::uint16_t id = 0;
  for (const auto& [name, use] : objects) {
    shares.set(
        name, InstanceId{id++},
        {use.capacity * mib, use.configured * mib, use.used * mib, use.capacity_for_two * mib});
  }
  return shares;
}

TEST(MemorySharesTest, EachObjectMayUseWhatTheOthersDoNotHold) {
  const struct {
    const char* what;
    std::vector<std::pair<std::string, MemoryUse>> objects;  ///< In MiB.
    std::vector<std::uint64_t> quotas;
    std::string warning{};
  } cases[] = {
      {"alone", {{"a", {800, 0, 500}}}, {800}},
      {"a new object", {{"a", {800, 0, 500}}, {"b", {800}}}, {800, 301}},
      {"it has grown", {{"a", {800, 0, 500}}, {"b", {800, 0, 301}}}, {500, 301}},
      {"beside a full one", {{"a", {800, 0, 850}}, {"b", {800, 0, 1}}}, {800, 1}},
      {"three", {{"a", {800, 0, 101}}, {"b", {800, 0, 201}}, {"c", {800}}}, {600, 700, 500}},
      {"copies count more", {{"a", {800, 0, 401}}, {"b", {200, 0, 51}}}, {600, 100}},
      {"a handover", {{"a", {800, 0, 501}}, {"a", {800, 0, 400}}, {"b", {800}}}, {800, 800, 300}},
      {"a reservation", {{"a", {800, 301}}, {"b", {800, 0, 500}}}, {301, 500}},
      {"an eighth stays", {{"a", {800, 800}}, {"b", {800}}}, {800, 101}},
      {"until it is used", {{"a", {800, 800, 800}}, {"b", {800}}}, {800, 1}},
      {"only what fits twice", {{"a", {800, 0, 201, 500}}, {"b", {800, 0, 0, 500}}}, {500, 300}},
      {"it fits only once",
       {{"a", {800, 800, 500, 500}}, {"b", {500}}},
       {800, 1},
       "memory_quota is 800 MiB, but r1 can safely hold only 500 MiB of a, and may run out of "
       "memory in a large command or transaction"},
      {"not even once",
       {{"a", {800, 801, 0, 500}}},
       {801},
       "memory_quota is 801 MiB, but r1 can safely hold only 500 MiB of a, and may run out of "
       "memory"},
      {"too large",
       {{"a", {800, 801}}},
       {801},
       "memory_quota is 801 MiB, but r1 can safely hold only 800 MiB of a, and may run out of "
       "memory"},
      {"too large now",
       {{"a", {800, 500}}, {"b", {800, 0, 401}}},
       {500, 301},
       "memory_quota is 500 MiB, but r1 can safely hold only 400 MiB of a beside its other "
       "objects, and may run out of memory"},
  };
  for (const auto& [what, objects, quotas, warning] : cases) {
    const MemoryShares shares = shares_of(objects);
    for (std::size_t id = 0; id < quotas.size(); ++id)
      EXPECT_EQ(shares.quota_of(InstanceId{static_cast<std::uint16_t>(id)}), quotas[id] * mib)
          << what << ' ' << id;
    EXPECT_EQ(shares.warning("r1"), warning) << what;
  }
}

TEST(MemorySharesTest, AnObjectThatFillsItsQuotaPushesNoOtherOverItsOwn) {
  const InstanceId first{0};
  const InstanceId second{1};
  for (const std::uint64_t capacity : {57 * mib, 20 * mib, 170 * mib}) {
    for (std::uint64_t used = 0; used <= 57 * mib; used += mib / 4) {
      MemoryShares shares;
      shares.set("a", first, {57 * mib, 0, used});
      shares.set("b", second, {capacity});
      ASSERT_EQ(shares.quota_of(first), 57 * mib);
      const std::uint64_t filled = shares.quota_of(second);
      shares.set("b", second, {capacity, 0, filled});
      ASSERT_GE(shares.quota_of(first), used);
      // Each may exceed its part of the memory by one MiB.
      ASSERT_LE((std::max(used, mib) - mib) * capacity + (filled - mib) * 57 * mib,
                57 * mib * capacity);
      shares.erase(second);
      ASSERT_EQ(shares.quota_of(first), 57 * mib);
    }
  }
}

}  // namespace
}  // namespace parley::cluster_settings_test
