// SPDX-License-Identifier: Apache-2.0
//
// Instances that start and stop while three nodes run, under their recovery guards.
#include <gtest/gtest.h>

#include <array>
#include <deque>
#include <set>

#include "apps/assembly/make_tables.h"
#include "apps/assembly/reload_rules.h"
#include "apps/checkers/trace/settings.h"
#include "core/base/prng.h"
#include "tests/fixtures/fake_deployment.h"

namespace parley::instances_test {
namespace {

constexpr InstanceId first{1};
constexpr InstanceId added{7};

class DurableStoreFactory final : public testing::FakeStoreFactory {
 public:
  bool durable() const override { return true; }
};

class NodeInstancesTest : public ::testing::Test, private Chooser {
 protected:
  struct Host {
    std::shared_ptr<const Tables> tables;
    std::optional<Node> node;
    std::map<InstanceId, Recovered> disk;
    std::set<TimerKey> timers;
  };

  NodeInstancesTest() {
    store_.kind = PARLEY_KIND_STORE;
    store_.name = "durable";
    fake_.catalogue.add({&store_, std::make_shared<DurableStoreFactory>()});
    deployment_.objects.front().store.name = "durable";
    for (std::uint32_t i = 0; i < 3; ++i) boot(i);
    settle();
  }

  std::shared_ptr<const Tables> tables() const {
    return make_tables(deployment_, fake_.catalogue, nullptr).value();
  }
  void add_object() {
    deployment_.objects.push_back(deployment_.objects.front());
    deployment_.objects.back().name = "added";
    deployment_.objects.back().instance = added;
  }
  void boot(std::uint32_t i) {
    Host& host = hosts_[i];
    host.node.reset();
    host.timers.clear();
    host.tables = tables();
    host.node.emplace(*host.tables, PrincipalId{i}, fake_.keys, static_cast<Chooser&>(*this));
    step(i, Boot{.recovered = host.disk, .loss = DataLoss::None, .founding = Founding::ByMajority});
  }
  void adopt(std::uint32_t i) {
    const std::shared_ptr<const Tables> next = tables();
    EXPECT_TRUE(check_adoption(node(i).tables(), *next, PrincipalId{i}));
    step(i, Reload{encode_settings(next->deployment), next, std::make_shared<testing::NoKeys>()});
    settle();
  }
  /// Logs are never trimmed here, so snapshots are not needed.
  void step(std::uint32_t i, const NodeInput& input) {
    Host& host = hosts_[i];
    NodeOutput out;
    node(i).step(input, out);
    for (const StoreChange& change : out.persists) {
      auto& records = host.disk[change.instance].records;
      if (const auto* append = std::get_if<Append>(&change.persist.change))
        records.push_back({LogIndex{records.size() + 1}, to_bytes(append->record.view())});
    }
    for (const NodeOutput::TimerChange& timer : out.timers) {
      host.timers.erase(timer.key);
      if (timer.set) host.timers.insert(timer.key);
    }
    for (const NodeOutput::Outgoing& sent : out.sends) network_.emplace_back(PrincipalId{i}, sent);
  }
  void deliver() {
    for (; !network_.empty(); network_.pop_front()) {
      const auto& [from, sent] = network_.front();
      Bytes bytes;
      append_frame(bytes, sent.frame);
      if (hosts_[sent.to.value].node)
        step(sent.to.value, Arrived{from, decode_frame(bytes, 3).value()});
    }
  }
  void settle() {
    for (std::uint32_t turn = 0; turn < 30; ++turn) {
      deliver();
      Host& host = hosts_[turn % 3];
      for (const TimerKey& key : std::exchange(host.timers, {})) {
        if (host.node) step(turn % 3, NodeTimerFired{key});
      }
    }
    deliver();
  }
  Node& node(std::uint32_t i) { return hosts_[i].node.value(); }
  bool votes(std::uint32_t i, InstanceId object) {
    return node(i).machine(object) != nullptr && node(i).suspension(object) == nullptr &&
           node(i).participation(object) == Participation::Voting;
  }

  parley_plugin store_{};
  testing::FakeDeployment fake_{[] { return testing::Script{}; }};
  Deployment deployment_ = fake_.deployment;
  std::array<Host, 3> hosts_;

 private:
  std::uint64_t choose(InstanceId /*instance*/, std::uint64_t bound) override {
    return prng_.below(bound);
  }

  Prng prng_{1};
  std::deque<std::pair<PrincipalId, NodeOutput::Outgoing>> network_;
};

TEST_F(NodeInstancesTest, ANewObjectVotesOnceAMajorityHasStartedIt) {
  add_object();
  adopt(2);
  EXPECT_FALSE(votes(2, added));
  EXPECT_TRUE(votes(2, first));
  adopt(1);
  EXPECT_TRUE(votes(1, added) && votes(2, added));
  boot(0);
  settle();
  EXPECT_TRUE(votes(0, added) && votes(0, first));
}

TEST_F(NodeInstancesTest, AStoppedObjectIgnoresLateInputsAndIsNoLossOfData) {
  add_object();
  for (std::uint32_t i = 0; i < 3; ++i) adopt(i);
  deployment_.objects.erase(deployment_.objects.begin());
  deployment_.deleted = {first};
  EXPECT_FALSE(check_reload(node(0).tables(), *tables(), PrincipalId{0}));
  adopt(0);
  adopt(0);
  NodeOutput out;
  node(0).step(NodeTimerFired{{first, TimerKey::Owner::Machine, 1}}, out);
  EXPECT_TRUE(out.empty());
  EXPECT_FALSE(votes(0, first));
  hosts_[0].disk.erase(first);
  boot(0);
  settle();
  EXPECT_TRUE(votes(0, added));
}

TEST_F(NodeInstancesTest, ALossSuspendsTheOldObjectForGoodAndAdmitsANewOne) {
  hosts_[2].disk.clear();
  boot(2);
  settle();
  EXPECT_EQ(node(2).participation(first), Participation::Refused);
  deployment_.isolates_loss = true;
  add_object();
  adopt(0);
  adopt(1);
  for (int start = 0; start < 2; ++start) {
    boot(2);
    settle();
    EXPECT_NE(node(2).suspension(first), nullptr);
    EXPECT_TRUE(votes(2, added));
  }
}

// Goal: only r1 knows that r3 has voted, so r2 alone must not let it vote again.
TEST_F(NodeInstancesTest, AfterALossEveryMemberMustConfirmThatAnObjectIsNewToTheNode) {
  deployment_.isolates_loss = true;
  add_object();
  adopt(0);
  adopt(1);
  hosts_[1].node.reset();
  adopt(2);
  ASSERT_TRUE(votes(2, added));
  hosts_[0].node.reset();
  hosts_[2].disk.clear();
  boot(1);
  boot(2);
  settle();
  EXPECT_FALSE(votes(2, added));
  boot(0);
  settle();
  EXPECT_NE(node(2).suspension(added), nullptr);
}

}  // namespace
}  // namespace parley::instances_test
