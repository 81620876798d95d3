// SPDX-License-Identifier: Apache-2.0
//
// [quorum(majority)] over two levels: a quorum is most members of most groups, so that any two of
// them have a component in common. Four of nine can be one, and five need not be.
#include <gtest/gtest.h>

#include <bit>

#include "tests/fixtures/properties/interpreted.h"
#include "tests/fixtures/properties/shapes.h"
#include "tests/storms/hierarchy_world.h"

namespace parley::quorum_test {
namespace {

std::string to_text(const IntegerSet& numbers) {
  std::string text;
  for (const IntegerSet::Range& range : numbers.ranges()) {
    text += std::to_string(range.first) + ".." + std::to_string(range.last) + ' ';
  }
  return text;
}

constexpr std::uint32_t nine = 9;

constexpr const char* storing = R"(protocol Storing {
  interface { callback Store(int m); Safe(int m); }
  properties { intset Stored, Done; }
  bindings {
    on Store(m): Stored += m;
    on update Done(add A): foreach (m in A) Safe(m);
  }
  rules {
    Stored := [quorum(majority), strict] children(∩).Stored;
    global.Done ∪= Stored;
    Done ∪= parent.Done;
  }
})";

/// Components are bits.
bool is_quorum(std::uint32_t some) {
  const auto most_of = [&](std::uint32_t group) { return std::popcount(some & group) >= 2; };
  return most_of(0007) + most_of(0070) + most_of(0700) >= 2;
}

/// Each number is stored by the components that are its bits. What the first one is told is safe.
IntegerSet safe_on(const Shape& shape, std::uint32_t silent) {
  const ShapeFactory topology{shape};
  const Config config{};
  HierarchyWorld world{interpret({"storing.pf", storing}),
                       topology,
                       config,
                       {.nodes = nine, .fanout = 3, .loss_ppm = 20'000, .repeat_ppm = 20'000}};
  world.begin();
  world.run_until(3'000);
  for (std::uint32_t node = 0; node < nine; ++node) {
    for (std::uint32_t to = 0; to < nine && (silent >> node & 1) != 0; ++to)
      world.cut_link(node, to);
    for (std::uint32_t some = 1; some < 1U << nine; ++some) {
      if ((some >> node & 1) == 0) continue;
      world.give(node, PortId{0}, written([&](Writer& out) { out.varint(some); }));
    }
  }
  world.run_until(30'000);
  return world.calls().had(0, "Safe");
}

IntegerSet quorums_without(std::uint32_t silent) {
  IntegerSet all;
  for (std::uint32_t some = 1; some < 1U << nine; ++some) {
    if (is_quorum(some & ~silent)) all.insert(some);
  }
  return all;
}

TEST(QuorumTest, WhatMostOfMostGroupsHaveIsSafeAndNothingElse) {
  for (const Shape& shape : shapes()) {
    EXPECT_EQ(to_text(safe_on(shape, 0)), to_text(quorums_without(0))) << shape.name;
  }
}

// Goal: before anybody is excluded. A ring needs all its members.
TEST(QuorumTest, WhoIsSilentIsNeitherWaitedForNorCounted) {
  for (const Shape& shape : shapes()) {
    if (std::string_view{shape.name}.ends_with("ring")) continue;
    for (const std::uint32_t silent : {0004U, 0744U, 0760U}) {
      EXPECT_EQ(to_text(safe_on(shape, silent)), to_text(quorums_without(silent)))
          << shape.name << ' ' << silent;
    }
  }
}

}  // namespace
}  // namespace parley::quorum_test
