// SPDX-License-Identifier: Apache-2.0
//
// Goal: apps/examples/reliable_groups serves many groups with tokens that do not grow with their
// number (Properties Framework §5.3).
#include <gtest/gtest.h>

#include "tests/fixtures/properties/interpreted.h"
#include "tests/fixtures/properties/shapes.h"
#include "tests/storms/hierarchy_world.h"

namespace parley::groups_test {
namespace {

constexpr std::uint32_t nodes = 64;
constexpr std::uint64_t batch = 50;  ///< Messages that are sent together.
constexpr std::uint64_t batches = 60;
constexpr std::uint64_t pause = 100;  ///< Milliseconds between two batches.

/// With one group everybody is in it, else in a tenth of them; message m is for group m % groups.
bool is_for(std::uint32_t node, std::uint64_t message, std::uint64_t groups) {
  return groups == 1 || (message % groups + node) % 10 == 0;
}

/// The protocol's checks, with the invariant that compares all components limited to every 37th
/// message. It would otherwise be evaluated for 12 million pairs in each run. The storms of
/// programs_test.cc evaluate it for every message.
checks::ProtocolChecks sampled_checks() {
  SourceText source = program_source("reliable_groups");
  source.text.insert(source.text.find("FORALL d IN Full"), "m MOD 37 != 0 OR ");
  return checks::of_protocols(interpret(source));
}

struct Traffic {
  std::uint64_t tokens = 0;
  std::uint64_t bytes = 0;
  std::uint64_t delivered = 0;
  bool is_settled = false;
};

class GroupsTest : public testing::Test {
 protected:
  /// `loses`: so much of a hundred does not come, neither the message nor that it is for others.
  Traffic run(std::uint64_t groups, std::uint64_t loses) const {
    HierarchyWorld world{
        protocols_, ring_, config_, {.nodes = nodes, .fanout = 8, .checks = checks_}};
    world.begin();
    world.run_until(5'000);
    for (std::uint64_t first = 1; first <= batch * batches; first += batch) {
      for (std::uint32_t node = 0; node < nodes; ++node) tell(world, node, first, groups, loses);
      world.run_until(world.now() + pause);
    }
    Traffic traffic{.tokens = world.tokens(), .bytes = world.token_bytes()};
    traffic.is_settled = world.settle(40'000);
    for (std::uint32_t node = 0; node < nodes; ++node) {
      traffic.delivered += world.calls().had(node, "Deliver").size();
    }
    EXPECT_FALSE(world.trial().violation()) << world.trial().violation()->message;
    return traffic;
  }

 private:
  void tell(HierarchyWorld& world, std::uint32_t node, std::uint64_t first, std::uint64_t groups,
            std::uint64_t loses) const {
    IntegerSet own;
    IntegerSet others;
    for (std::uint64_t message = first; message < first + batch; ++message) {
      const bool is_lost = (message * 31 + node * 17) % 100 < loses;
      if (!is_lost) (is_for(node, message, groups) ? own : others).insert(message);
    }
    give(world, node, "Receive_each", own);
    give(world, node, "Skip_each", others);
  }
  void give(HierarchyWorld& world, std::uint32_t node, std::string_view input,
            const IntegerSet& messages) const {
    const auto port = std::find_if(ports_.inputs.begin(), ports_.inputs.end(),
                                   [&](const MethodPort& one) { return one.name == input; });
    Bytes arguments;
    Writer out{arguments};
    messages.write(out);
    world.give(node, PortId{static_cast<std::uint16_t>(port - ports_.inputs.begin())}, arguments);
  }

  const Protocols protocols_ = interpret(program_source("reliable_groups"));
  const checks::ProtocolChecks checks_ = sampled_checks();
  const AgentPorts ports_{protocols_};
  const ShapeFactory ring_{shapes()[3]};
  const Config config_{};
};

TEST_F(GroupsTest, TokensAreAsLongForAThousandGroupsAsForOne) {
  const Traffic one = run(1, 0);
  EXPECT_TRUE(one.is_settled);
  for (const std::uint64_t groups : {10, 1'000}) {
    const Traffic many = run(groups, 0);
    EXPECT_TRUE(many.is_settled);
    EXPECT_LT(many.delivered, one.delivered / 9);
    EXPECT_EQ(many.tokens, one.tokens);
    EXPECT_EQ(many.bytes, one.bytes) << groups << " groups";
  }
}

// Who holds what somebody lacks is said by name, unless it is everybody; but no more of that for
// more groups.
TEST_F(GroupsTest, WhatIsLostIsRepairedAndCostsTheSameForMoreGroups) {
  const Traffic ten = run(10, 2);
  const Traffic many = run(1'000, 2);
  EXPECT_TRUE(ten.is_settled);
  EXPECT_TRUE(many.is_settled);
  EXPECT_EQ(many.tokens, ten.tokens);
  EXPECT_LT(many.bytes, ten.bytes + ten.bytes / 20);
}

}  // namespace
}  // namespace parley::groups_test
