// SPDX-License-Identifier: Apache-2.0
//
// Goal: under apps/examples/rate_control all together send what the slowest takes, whoever is
// there.
#include <gtest/gtest.h>

#include "tests/fixtures/properties/interpreted.h"
#include "tests/fixtures/properties/shapes.h"
#include "tests/storms/hierarchy_world.h"

namespace parley::rate_control_test {
namespace {

class RateControlTest : public testing::Test {
 protected:
  static constexpr PortId takes{0};
  static constexpr PortId wants{1};
  using Rates = std::vector<std::uint64_t>;

  void say(std::uint32_t node, PortId port, std::uint64_t rate) {
    world_.give(node, port, written([&](Writer& out) { out.varint(rate); }));
  }
  /// What the two senders were told last.
  Rates settled_rates() {
    world_.run_until(world_.now() + 10'000);
    return {senders_.told[5], senders_.told[39]};
  }

  struct Sender final : Component {
    explicit Sender(std::uint64_t& told) : rate(told) {}
    Bytes call(std::string_view /*function*/, ByteView /*arguments*/) override { return {}; }
    void upcall(std::string_view /*name*/, ByteView value, ProgramInputs& /*inputs*/) override {
      rate = Reader{value}.varint();
    }
    std::uint64_t& rate;
  };
  struct Senders final : ComponentFactory {
    std::unique_ptr<Component> create(PrincipalId self, const Config& /*config*/) const override {
      return std::make_unique<Sender>(told[self.value]);
    }
    mutable std::map<std::uint32_t, std::uint64_t> told;
  };

  const Senders senders_{};
  const ShapeFactory ring_{shapes()[0]};
  const Config config_{};
  HierarchyWorld world_{interpret(program_source("rate_control")),
                        ring_,
                        config_,
                        {.nodes = 40, .fanout = 4, .application = &senders_}};
};

TEST_F(RateControlTest, SendersShareWhatTheSlowestTakes) {
  world_.begin();
  say(5, wants, 200);
  say(39, wants, 600);
  EXPECT_EQ(settled_rates(), (Rates{200, 600}));
  say(0, takes, 400);  // The root's host.
  say(17, takes, 600);
  EXPECT_EQ(settled_rates(), (Rates{100, 300}));
  world_.crash(0);
  EXPECT_EQ(settled_rates(), (Rates{150, 450}));
  world_.join(0);
  say(0, wants, 400);
  EXPECT_EQ(settled_rates(), (Rates{100, 300}));
}

TEST_F(RateControlTest, WhoWantsAllThatThereIsHasItsShare) {
  world_.begin();
  say(0, takes, 400);
  say(5, wants, UINT64_MAX);
  say(39, wants, UINT64_MAX);
  EXPECT_EQ(settled_rates(), (Rates{200, 200}));
}

}  // namespace
}  // namespace parley::rate_control_test
