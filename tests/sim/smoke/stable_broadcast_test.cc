// SPDX-License-Identifier: Apache-2.0
//
// A program whose pool is trimmed by another one: what all have is forgotten, and nothing that
// somebody may still need, whoever is down.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <vector>

#include "apps/lab/world/keys.h"
#include "apps/lab/world/upcalls.h"
#include "apps/lab/world/world.h"
#include "core/pool/role_machine.h"
#include "tests/fixtures/simulated_deployment.h"

namespace parley::stable_broadcast_test {
namespace {

constexpr Duration between_messages = 100ms;
constexpr Duration enough = 10s;  ///< For whoever comes back to be a full member.
constexpr PrincipalId sender{0};
constexpr PrincipalId last{3};

/// configs/stable_broadcast.toml in virtual time.
class Broadcast final : public WorldObserver {
 public:
  explicit Broadcast(const Tables& tables, bool feeds = true)
      : tables_(tables),
        program_(*tables.instance("broadcast")),
        keys_(tables),
        world_(
            {.nodes_count = static_cast<std::uint32_t>(tables.deployment.principals.size()),
             .seed = 1,
             .digest = false},
            [this](PrincipalId self, Chooser& chooser) {
              return std::make_unique<KernelNode>(tables_, self, keys_.of(self), chooser);
            },
            *this),
        outputs_(world_, tables),
        feeds_(feeds),
        delivered_(world_.nodes_count()) {
    for (std::uint32_t i = 0; i < world_.nodes_count(); ++i) world_.boot(PrincipalId{i});
    rest(enough);
  }

  void on_released(PrincipalId node, const NodeOutput& output) override {
    if (feeds_) outputs_.on_released(node, output.outputs);
    for (const NodeOutput::Told& told : output.outputs) {
      const bool is_message = told.instance == program_.id &&
                              told.port == port(program_.role_of(node)->outputs, "deliver");
      if (is_message) delivered_[node.value].insert(Reader{told.value}.varint());
    }
  }

  void rest(Duration time) { world_.run(world_.now() + time); }
  void tell(std::uint32_t messages) {
    for (; messages > 0; --messages) {
      submit(sender, "tell", written([](Writer& out) { out.bytes(view_of("a message")); }));
      rest(between_messages);
    }
  }
  void submit(PrincipalId node, std::string_view input, SharedBytes arguments = {}) {
    world_.submit(node, program_.id, RequestId{++requests_},
                  port(program_.role_of(node)->inputs, input), std::move(arguments));
  }
  void crash(PrincipalId node) { world_.crash(node, false); }
  void restart(PrincipalId node) { world_.restart(node); }

  std::size_t known(PrincipalId node) const {
    return dynamic_cast<const RoleMachine&>(*world_.machine(node, program_.id)).known_count();
  }
  std::size_t delivered(PrincipalId node) const { return delivered_[node.value].size(); }
  std::size_t most_known() const {
    std::size_t most = 0;
    for (std::uint32_t i = 0; i < world_.nodes_count(); ++i) {
      if (world_.alive(PrincipalId{i})) most = std::max(most, known(PrincipalId{i}));
    }
    return most;
  }

 private:
  static PortId port(const std::vector<const char*>& ports, std::string_view name) {
    const auto found = std::find(ports.begin(), ports.end(), name);
    EXPECT_NE(found, ports.end()) << name;
    return PortId{static_cast<std::uint16_t>(found - ports.begin())};
  }

  const Tables& tables_;
  const InstanceRoute& program_;
  SimulatedKeys keys_;
  World world_;
  Upcalls outputs_;
  bool feeds_;
  std::vector<std::set<std::uint64_t>> delivered_;  ///< Numbers, by node.
  std::uint64_t requests_ = 0;
};

class StableBroadcastTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(lab_.simulator, nullptr); }
  const Tables& tables() const { return lab_.simulator->tables(); }

 private:
  SimulatedDeployment lab_{"../../configs/stable_broadcast.toml"};
};

TEST_F(StableBroadcastTest, WhatAllHaveIsForgotten) {
  Broadcast world{tables()};
  world.tell(300);
  EXPECT_LT(world.most_known(), 20u);
  world.rest(enough);
  EXPECT_EQ(world.most_known(), 0u);
  EXPECT_EQ(world.delivered(last), 300u);
}

// Goal: it is the other program that keeps the pool small.
TEST_F(StableBroadcastTest, WithoutTheFeedEverythingStaysKnown) {
  Broadcast world{tables(), false};
  world.tell(300);
  world.rest(enough);
  EXPECT_EQ(world.known(last), 300u);
}

TEST_F(StableBroadcastTest, NothingIsForgottenThatANodeLacksWhichIsDown) {
  Broadcast world{tables()};
  world.tell(10);
  world.rest(enough);
  world.crash(last);
  world.tell(200);  // By now the others go on without it.
  EXPECT_EQ(world.known(sender), 200u);
  world.restart(last);
  world.rest(2 * enough);
  EXPECT_EQ(world.delivered(last), 210u);
  EXPECT_EQ(world.most_known(), 0u);
}

TEST_F(StableBroadcastTest, NodesThatComeAndGoLeaveNothingBehind) {
  constexpr std::uint32_t rounds = 12;
  Broadcast world{tables()};
  for (std::uint32_t round = 0; round < rounds; ++round) {
    const PrincipalId victim{round % (last.value + 1)};
    world.tell(50);
    world.crash(victim);
    if (victim == sender) world.rest(enough);
    if (victim != sender) world.tell(50);
    world.restart(victim);
    world.rest(2 * enough);
    EXPECT_EQ(world.most_known(), 0u) << "round " << round;
  }
  for (std::uint32_t node = 0; node <= last.value; ++node) {
    EXPECT_EQ(world.delivered(PrincipalId{node}), 50u * rounds + 50u * rounds * 3 / 4) << node;
  }
}

TEST_F(StableBroadcastTest, WhoWasDownGetsEverythingThoughTheSenderIsGone) {
  Broadcast world{tables()};
  world.crash(last);
  world.tell(200);
  world.crash(sender);
  for (std::uint32_t left = 1; left < last.value; ++left) world.submit(PrincipalId{left}, "gone");
  world.rest(enough);
  world.restart(last);
  world.rest(2 * enough);
  EXPECT_EQ(world.delivered(last), 200u);
}

}  // namespace
}  // namespace parley::stable_broadcast_test
