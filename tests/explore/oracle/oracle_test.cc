// SPDX-License-Identifier: Apache-2.0
//
// Everything that three components can say to the Oracle, in every order, up to some length. Two
// of them are an entity, the third has one of its own.
#include "oracle/oracle.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

namespace parley::oracle {
namespace {

constexpr InstanceId program{7};
constexpr HierarchyShape shape{.fanout = 2, .components = 3};
/// As after an upgrade.
constexpr HierarchyShape other_shape{.fanout = 2, .components = 3, .protocols = 1};

class OracleExplorationTest : public ::testing::Test {
 protected:
  /// All that somebody could say now: also what is out of date.
  static std::vector<OracleCall> calls_in(const Oracle& oracle) {
    std::vector<MapChange> changes;
    for (std::uint32_t i = 0; i < shape.components; ++i) {
      for (const std::uint64_t life : {1u, 2u}) {
        changes.push_back({.kind = MapChangeKind::Join, .component = PrincipalId{i}, .life = life});
      }
      changes.push_back({.kind = MapChangeKind::Leave, .component = PrincipalId{i}, .life = 1});
    }
    const Map* map = oracle.map(program);
    for (const SharedEntity& entity : map == nullptr ? HierarchyPart{} : entities_of(*map)) {
      for (const EntityMember& member : entity->members) {
        changes.push_back({.kind = MapChangeKind::Suspect,
                           .component = member.host,
                           .entity = entity->id,
                           .epoch = entity->epoch});
        changes.push_back({.kind = MapChangeKind::Promote,
                           .entity = entity->id,
                           .member = member.id,
                           .epoch = entity->epoch});
      }
    }
    std::vector<OracleCall> calls;
    const std::uint64_t latest = map == nullptr ? 1 : map->number();
    for (const MapChange& change : changes) {
      for (const std::uint64_t closes : {std::uint64_t{0}, latest}) {
        calls.push_back({.instance = program,
                         .shape = shape,
                         .self = change.component,
                         .changes = {change},
                         .closes = closes});
      }
    }
    calls.push_back({.instance = program, .shape = shape, .closes = latest});
    for (const std::uint64_t closes : {std::uint64_t{0}, latest}) {
      calls.push_back(
          {.instance = program,
           .shape = other_shape,
           .self = PrincipalId{0},
           .changes = {{.kind = MapChangeKind::Join, .component = PrincipalId{0}, .life = 3}},
           .closes = closes});
    }
    return calls;
  }

  static HierarchyPart entities_of(const Map& map) {
    HierarchyPart all;
    for (std::uint32_t level = 0; level < map.levels(); ++level) {
      for (std::uint32_t position = 0; position < map.positions(level); ++position) {
        if (const SharedEntity entity = map.entity(entity_id(level, position))) {
          all.push_back(entity);
        }
      }
    }
    return all;
  }

  static bool is_equal(const HierarchyPart& one, const HierarchyPart& other) {
    return std::equal(one.begin(), one.end(), other.begin(), other.end(),
                      [](const SharedEntity& a, const SharedEntity& b) { return *a == *b; });
  }

  /// An entity is led by a full member, and hosted where its first member is.
  static void expect_sound(const Map& map) {
    for (const SharedEntity& entity : entities_of(map)) {
      EXPECT_TRUE(entity->members.front().full);
      for (const EntityMember& member : entity->members) {
        const SharedEntity below = map.entity(member.id);
        EXPECT_EQ(below == nullptr, is_component(member.id));
        if (below != nullptr) {
          EXPECT_EQ(member.host, below->members.front().host);
        }
      }
    }
  }

  /// Whoever lost everything is a candidate, unless nobody there has more.
  static void expect_candidates(const Map& before, const Map& after) {
    for (std::uint32_t i = 0; i < shape.components; ++i) {
      const PrincipalId component{i};
      const HierarchyPart part = after.part_of(component);
      if (part.empty() || after.life_of(component) == before.life_of(component)) continue;
      for (const EntityMember& member : part.front()->members) {
        if (member.host != component || !member.full) continue;
        EXPECT_EQ(part.front()->renewed, part.front()->epoch);
      }
    }
  }

  /// One number, one map; and who reads only epochs misses nothing.
  static void expect_grown(const Map& before, const Map& after) {
    const HierarchyPart old = entities_of(before);
    const HierarchyPart now = entities_of(after);
    EXPECT_LE(before.number(), after.number());
    EXPECT_LE(after.number(), before.number() + 1);
    EXPECT_TRUE(before.number() < after.number() || is_equal(old, now));
    for (const SharedEntity& entity : now) {
      const SharedEntity was = before.entity(entity->id);
      if (was == nullptr) continue;
      EXPECT_LE(was->epoch, entity->epoch);
      const bool same_members =
          std::equal(was->members.begin(), was->members.end(), entity->members.begin(),
                     entity->members.end(), [](const EntityMember& a, const EntityMember& b) {
                       return a.id == b.id && a.host == b.host;
                     });
      EXPECT_TRUE(same_members || was->epoch < entity->epoch);
    }
  }
};

TEST_F(OracleExplorationTest, EveryMapIsSoundAndHasANumberOfItsOwn) {
  constexpr int length = 4;
  std::vector<Oracle> latest(1);
  std::set<Bytes> seen;
  for (int i = 0; i < length; ++i) {
    std::vector<Oracle> next;
    for (const Oracle& from : latest) {
      for (const OracleCall& call : calls_in(from)) {
        Oracle to = from;
        to.apply(encode_oracle(call));
        Bytes state;
        to.snapshot(state);
        if (!seen.insert(state).second) continue;
        const Map* map = to.map(program);
        if (map == nullptr) continue;
        expect_sound(*map);
        if (const Map* before = from.map(program)) {
          expect_grown(*before, *map);
          expect_candidates(*before, *map);
        }
        if (HasFailure()) return;
        next.push_back(std::move(to));
      }
    }
    latest = std::move(next);
  }
  EXPECT_EQ(seen.size(), 70'683u);
}

}  // namespace
}  // namespace parley::oracle
