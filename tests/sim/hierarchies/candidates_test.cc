// SPDX-License-Identifier: Apache-2.0
//
// What candidates may bring in, and what they have to know: schedules too rare for any storm.
#include <gtest/gtest.h>

#include "tests/fixtures/properties/interpreted.h"
#include "tests/fixtures/properties/replicas.h"
#include "tests/fixtures/properties/shapes.h"
#include "tests/storms/hierarchy_world.h"

namespace parley::candidates_test {
namespace {

/// Components 0 and 1 are full members of the root; 2 has crashed.
struct Three {
  Three(const SourceText& source, const Shape& shape, HierarchyOptions options)
      : topology{shape}, world{interpret(source), topology, config, options} {
    world.begin();
    wait();
    world.crash(2);
    wait();
  }
  void wait() { world.run_until(world.now() + 5'000); }
  /// The first callback, at both full members.
  void give(std::uint8_t number) {
    for (const std::uint32_t node : {0u, 1u}) world.give(node, PortId{0}, Bytes{number});
    wait();
  }
  const IntegerSet& had(std::uint32_t node, std::string_view upcall) const {
    return world.calls().had(node, upcall);
  }

  const Config config{};
  const ShapeFactory topology;
  HierarchyWorld world;
};

// Goal: one leader may not hear a candidate, and decide otherwise; the next one must not go back.
TEST(CandidateTest, ANewLeaderDoesNotGoOnFromWhatOnlyACandidateRemembers) {
  const SourceText source{"told.pf", R"(
    protocol Gossip {
      interface { callback Publish(int m); Heard(int m); }
      properties { intset Said, Told; }
      bindings {
        on Publish(m): Said += m;
        on update Told(add A): foreach (m in A) Heard(m);
      }
      rules {
        Said := [strict] children(∪).Said;
        global.Told ∪= Said;
        Told ∪= parent.Told;
      }
      conditions { 9 ∈ Said; }
    })"};
  Three three{source, shapes()[0], {.nodes = 3}};
  three.world.join(2);
  three.wait();
  three.world.cut_link(0, 1);
  three.world.give(0, PortId{0}, Bytes{1});
  three.wait();
  ASSERT_EQ(three.had(2, "Heard"), IntegerSet::of(1, 1));
  three.world.crash(0);
  three.give(2);
  EXPECT_EQ(three.had(1, "Heard"), IntegerSet::of(2, 2));
}

TEST(CandidateTest, NobodyIsAdmittedWhileOutcomesDoNotFitIntoAToken) {
  const OneSaysNo application{PrincipalId{0}};
  Three three{program_source("three_phase_commit"),
              shapes()[3],
              {.nodes = 3, .token_bytes_max = 3, .application = &application}};
  three.give(5);
  three.give(3);
  three.world.join(2);
  three.wait();
  ASSERT_TRUE(three.had(1, "Abort").contains(5));
  ASSERT_FALSE(three.had(2, "Abort").contains(5));
  EXPECT_FALSE(three.world.is_full(2));
  for (const std::uint8_t number : Bytes{1, 2, 4}) three.give(number);
  EXPECT_TRUE(three.world.is_full(2));
}

TEST(CandidateTest, OnlyAStallKeepsALatecomerFromAbortingWhatTheLostMembersCommitted) {
  const OneSaysNo application{PrincipalId{2}};
  for (const char* example : {"two_phase_commit_tokens", "three_phase_commit"}) {
    for (const bool stalls : {true, false}) {
      SourceText source = program_source(example);
      constexpr std::string_view stall = "(stall)";
      if (!stalls) source.text.erase(source.text.find(stall), stall.size());
      Three three{source, shapes()[3], {.nodes = 3, .application = &application}};
      three.give(2);
      ASSERT_TRUE(three.had(1, "Commit").contains(2));
      for (const std::uint32_t node : {0u, 1u}) three.world.crash(node);
      for (const std::uint32_t node : {2u, 1u, 0u}) {
        three.world.join(node);
        three.world.give(node, PortId{0}, Bytes{2});
        three.wait();
      }
      EXPECT_EQ(three.world.calls().ever("Abort").empty(), stalls) << example;
      EXPECT_TRUE(three.world.is_full(2)) << example;
    }
  }
}

struct Vote final : Application {
  bool says_yes = true;
  void call(std::uint16_t /*method*/, ByteView /*arguments*/) override {}
  void call_each(std::uint16_t /*method*/, const IntegerSet& /*set*/) override {}
  bool ask(std::uint16_t /*method*/, ByteView /*arguments*/) override { return says_yes; }
};

/// Effect: the candidate learns what a new root intends whose only member voted so.
void hear_of_vote(const Protocol& protocol, Epoch epoch, bool yes, Agent& candidate) {
  Vote voter;
  voter.says_yes = yes;
  const auto member = protocol.create(EntityKind::Component);
  const auto root = protocol.create(EntityKind::Root);
  member->input(0, Bytes{1}, voter);
  Bytes record;
  Writer out{record};
  member->contribute(true, out);
  Reader said{record};
  root->take({.version = {epoch, 1}, .members = 1, .contributors = 1}, said, voter);
  record.clear();
  root->announce(out);
  Reader announced{record};
  candidate.learn({epoch, 2}, announced, voter);
}

TEST(CandidateTest, WhoHoldsTheAbortOfALostLeaderAgainstACommitHasNotCaughtUp) {
  const auto protocol = interpret(program_source("three_phase_commit")).at(0);
  for (const bool before : {false, true}) {
    for (const bool now : {false, true}) {
      const auto candidate = protocol->create(EntityKind::Component);
      hear_of_vote(*protocol, Epoch{1}, before, *candidate);
      hear_of_vote(*protocol, Epoch{2}, now, *candidate);
      EXPECT_EQ(candidate->caught_up(), before || !now) << before << now;
    }
  }
}

}  // namespace
}  // namespace parley::candidates_test
