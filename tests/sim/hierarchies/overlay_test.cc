// SPDX-License-Identifier: Apache-2.0
//
// Goal: apps/examples/overlay has one way from each component to every other one, whoever is there.
#include <gtest/gtest.h>

#include <deque>
#include <map>

#include "tests/fixtures/properties/interpreted.h"
#include "tests/fixtures/properties/shapes.h"
#include "tests/storms/hierarchy_world.h"

namespace parley::overlay_test {
namespace {

using Neighbours = std::map<std::uint32_t, IntegerSet>;  ///< As sets of addresses.

class LinkedComponent final : public Component {
 public:
  explicit LinkedComponent(IntegerSet& neighbours) : neighbours_(neighbours) {}
  Bytes call(std::string_view /*function*/, ByteView /*arguments*/) override { return {}; }
  void upcall(std::string_view /*name*/, ByteView value, ProgramInputs& /*inputs*/) override {
    Reader in{value};
    neighbours_ = IntegerSet::read(in);
  }

 private:
  IntegerSet& neighbours_;
};

class LinkedComponents final : public ComponentFactory {
 public:
  explicit LinkedComponents(Neighbours& neighbours) : neighbours_(neighbours) {}
  std::unique_ptr<Component> create(PrincipalId self, const Config& /*config*/) const override {
    return std::make_unique<LinkedComponent>(neighbours_[self.value] = {});
  }

 private:
  Neighbours& neighbours_;
};

class OverlayTest : public testing::Test {
 protected:
  static constexpr std::uint32_t nodes = 40;

  /// Whoever hears of a message passes it on to all neighbours but the one that it came from.
  void expect_one_way_to_everybody() {
    ASSERT_TRUE(world_.settle(30'000)) << world_.trial().unsettled();
    world_.run_until(world_.now() + 5'000);
    std::map<std::uint32_t, int> heard{{first_up(), 1}};
    std::deque<std::pair<std::uint32_t, std::uint32_t>> passed{{first_up(), first_up()}};
    for (std::uint32_t i = 0; i < nodes * nodes && !passed.empty(); ++i, passed.pop_front()) {
      const auto [at, from] = passed.front();
      for (std::uint32_t to = 0; to < nodes; ++to) {
        if (to == from || !neighbours_[at].contains(number_of(EntityId{to}))) continue;
        ++heard[to];
        passed.emplace_back(to, at);
      }
    }
    for (std::uint32_t node = 0; node < nodes; ++node) {
      EXPECT_EQ(heard[node], world_.is_up(node) ? 1 : 0) << node;
    }
  }
  std::uint32_t first_up() const {
    std::uint32_t node = 0;
    while (!world_.is_up(node)) ++node;
    return node;
  }

  Neighbours neighbours_{};
  const LinkedComponents application_{neighbours_};
  const ShapeFactory ring_{shapes()[3]};
  const Config config_{};
  HierarchyWorld world_{interpret(program_source("overlay")),
                        ring_,
                        config_,
                        {.nodes = nodes, .fanout = 4, .application = &application_}};
};

TEST_F(OverlayTest, AMessageComesToEverybodyOnce) {
  world_.begin();
  expect_one_way_to_everybody();
  const std::uint32_t gone[] = {0, 5, 16, 17, 18, 19};  // The root's host, and a group altogether.
  for (const std::uint32_t node : gone) world_.crash(node);
  expect_one_way_to_everybody();
  for (const std::uint32_t node : gone) world_.join(node);
  expect_one_way_to_everybody();
}

}  // namespace
}  // namespace parley::overlay_test
