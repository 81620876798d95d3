// SPDX-License-Identifier: Apache-2.0
#include "oracle/hierarchy/map.h"

#include <gtest/gtest.h>

#include <set>

#include "core/base/prng.h"

namespace parley::oracle {
namespace {

constexpr HierarchyShape nine{.fanout = 3, .components = 9};

MapChange join(std::uint32_t component, std::uint64_t life = 1) {
  return {.kind = MapChangeKind::Join, .component = PrincipalId{component}, .life = life};
}

Map all_of(const HierarchyShape& shape) {
  Map map{shape};
  std::vector<MapChange> joins;
  for (std::uint32_t i = 0; i < shape.components; ++i) joins.push_back(join(i));
  map.apply(joins);
  return map;
}

std::vector<bool> full_members(const Entity& entity) {
  std::vector<bool> full;
  for (const EntityMember& member : entity.members) full.push_back(member.full);
  return full;
}

// Goal: a cold start has nobody to catch up with.
TEST(MapTest, OnlyACallerThatAsksForGrowthMayKnowOtherComponents) {
  Map map = all_of(nine);
  HierarchyShape larger{.fanout = 3, .components = 20};
  EXPECT_EQ(map.misfit(PrincipalId{19}, larger), Misfit::OtherSize) << "as in a log of 0.3.0";
  larger.capabilities = capability_grows;
  EXPECT_EQ(map.misfit(PrincipalId{19}, larger), Misfit::None);
  map.grow(20);
  map.apply(std::vector{join(19)});
  EXPECT_EQ(map.misfit(PrincipalId{0}, nine), Misfit::None);
  const SharedBytes stored = written([&](Writer& out) { map.write(out); });
  Reader in{stored};
  EXPECT_EQ(full_members(*Map::read(in).value().entity(entity_id(1, 0))),
            (std::vector{true, true, true, false}));
}

TEST(MapTest, EverybodyOfAColdStartIsFull) {
  const Map map = all_of(nine);
  ASSERT_EQ(map.levels(), 2u);
  const SharedEntity root = map.entity(entity_id(1, 0));
  ASSERT_NE(root, nullptr);
  EXPECT_TRUE(root->is_root());
  EXPECT_EQ(full_members(*root), (std::vector<bool>{true, true, true}));
  EXPECT_EQ(full_members(*map.entity(entity_id(0, 2))), (std::vector<bool>{true, true, true}));
}

TEST(MapTest, WhoComesLaterIsACandidate) {
  Map map{nine};
  map.apply(std::vector{join(0), join(1), join(3)});
  map.apply(std::vector{join(2), join(6)});
  EXPECT_EQ(full_members(*map.entity(entity_id(0, 0))), (std::vector<bool>{true, true, false}));
  // The first of an entity has nobody to catch up with there, but the entity has.
  EXPECT_EQ(full_members(*map.entity(entity_id(0, 2))), (std::vector<bool>{true}));
  EXPECT_EQ(full_members(*map.entity(entity_id(1, 0))), (std::vector<bool>{true, true, false}));
}

TEST(MapTest, ALeaderActsForItsEntityOneLevelUp) {
  Map map = all_of(nine);
  EXPECT_EQ(map.part_of(PrincipalId{0}).size(), 2u);
  EXPECT_EQ(map.part_of(PrincipalId{1}).size(), 1u);
  const Epoch before = map.entity(entity_id(1, 0))->epoch;
  const Epoch beside = map.entity(entity_id(0, 1))->epoch;
  map.apply(std::vector<MapChange>{{.kind = MapChangeKind::Leave, .component = PrincipalId{0}}});
  EXPECT_TRUE(map.part_of(PrincipalId{0}).empty());
  ASSERT_EQ(map.part_of(PrincipalId{1}).size(), 2u);
  const SharedEntity root = map.entity(entity_id(1, 0));
  EXPECT_EQ(root->members.front().host, PrincipalId{1});
  EXPECT_GT(root->epoch, before);
  EXPECT_EQ(map.entity(entity_id(0, 1))->epoch, beside);
}

// Goal: a suspicion that others have acted upon already does not exclude anybody else.
TEST(MapTest, ASuspicionHoldsForItsEpochOnly) {
  Map map = all_of(nine);
  const SharedEntity entity = map.entity(entity_id(0, 1));
  const MapChange suspicion{.kind = MapChangeKind::Suspect,
                            .component = PrincipalId{4},
                            .entity = entity->id,
                            .epoch = entity->epoch};
  map.apply(std::vector{suspicion});
  EXPECT_EQ(map.present(), 8u);
  map.apply(std::vector{join(4, 2)});
  map.apply(std::vector{suspicion});
  EXPECT_EQ(map.present(), 9u);
}

// Goal: the next leader goes on with what the domain is, whoever is heard first.
TEST(MapTest, ADomainIsNotGoneWithItsLeader) {
  const auto lead = [](std::uint32_t domain, std::uint64_t life, std::uint32_t host) {
    return MapChange{.kind = MapChangeKind::Lead,
                     .component = PrincipalId{domain},
                     .life = life,
                     .host = PrincipalId{host}};
  };
  for (const bool is_heard_first : {true, false}) {
    Map map{{.fanout = 3, .components = 3}};
    map.apply(std::vector{lead(0, 1, 0), lead(1, 1, 10), lead(2, 1, 20)});
    const SharedEntity root = map.entity(entity_id(0, 0));
    const MapChange suspicion{.kind = MapChangeKind::Suspect,
                              .component = PrincipalId{10},
                              .entity = root->id,
                              .epoch = root->epoch};
    const MapChange next = lead(1, 2, 11);
    map.apply(is_heard_first ? std::vector{next, suspicion} : std::vector{suspicion, next});
    EXPECT_EQ(map.present(), 3u);
    EXPECT_TRUE(map.is_full(PrincipalId{1}));
    EXPECT_FALSE(map.part_of(PrincipalId{1}).empty());
  }
}

// Goal: who leaves before anybody heard it come is no ghost afterwards.
TEST(MapTest, AJoinThatComesAfterItsLeaveHasNoEffect) {
  Map map = all_of(nine);
  map.apply(std::vector<MapChange>{
      {.kind = MapChangeKind::Leave, .component = PrincipalId{4}, .life = 2}});
  EXPECT_EQ(map.present(), 8u);
  map.apply(std::vector{join(4, 2)});
  EXPECT_EQ(map.present(), 8u);
  map.apply(std::vector{join(4, 3)});
  EXPECT_EQ(map.present(), 9u);
}

// Goal: rule J3. Candidates alone have nobody to tell them, so the entity starts anew, and is
// itself a candidate.
TEST(MapTest, AnEntityWithoutFullMembersStartsAnew) {
  Map map{nine};
  map.apply(std::vector{join(0), join(3)});
  map.apply(std::vector{join(4)});
  map.apply(std::vector<MapChange>{{.kind = MapChangeKind::Leave, .component = PrincipalId{3}}});
  const SharedEntity entity = map.entity(entity_id(0, 1));
  EXPECT_EQ(entity->renewed, entity->epoch);
  EXPECT_EQ(full_members(*entity), (std::vector<bool>{true}));
  EXPECT_EQ(full_members(*map.entity(entity_id(1, 0))), (std::vector<bool>{true, false}));
}

TEST(MapTest, APromotionIsRemembered) {
  Map map{nine};
  map.apply(std::vector{join(0)});
  map.apply(std::vector{join(1)});
  const SharedEntity entity = map.entity(entity_id(0, 0));
  const MapChange promotion{.kind = MapChangeKind::Promote,
                            .entity = entity->id,
                            .member = EntityId{1},
                            .epoch = entity->epoch};
  EXPECT_TRUE(map.apply(std::vector{promotion}).empty());  // Nobody has to be told.
  map.apply(std::vector{join(2)});
  EXPECT_EQ(full_members(*map.entity(entity_id(0, 0))), (std::vector<bool>{true, true, false}));
}

// Goal: who lost everything does not count as who it was.
TEST(MapTest, APromotionIsOfOneLife) {
  Map map = all_of(nine);
  map.apply(std::vector{join(2, 2)});
  const EntityId home = entity_id(0, 0);
  const MapChange promotion{.kind = MapChangeKind::Promote,
                            .entity = home,
                            .member = EntityId{2},
                            .epoch = map.entity(home)->epoch};
  map.apply(std::vector{join(2, 3), promotion});
  EXPECT_EQ(full_members(*map.entity(home)), (std::vector<bool>{true, true, false}));
}

// Goal: tokens of the old group are outdated in the new one.
TEST(MapTest, ANewShapeBeginsBehindAllEpochs) {
  Map map = all_of(nine);
  for (std::uint32_t i = 0; i < 9; ++i) {
    map.apply(std::vector<MapChange>{{.kind = MapChangeKind::Leave, .component = PrincipalId{i}}});
  }
  const std::uint64_t number = map.number();
  Map next = map.successor({.fanout = 3, .components = 5, .protocols = 1});
  EXPECT_EQ(next.number(), number);
  next.apply(std::vector{join(4), join(4, 2)});
  EXPECT_EQ(next.number(), number + 1);
  EXPECT_GT(next.entity(entity_id(1, 0))->epoch.value, number);
}

void expect_sound(const Map& map, const std::set<std::uint32_t>& present) {
  EXPECT_EQ(map.present(), present.size());
  for (std::uint32_t level = 0; level < map.levels(); ++level) {
    for (std::uint32_t position = 0; position < map.positions(level); ++position) {
      const SharedEntity entity = map.entity(entity_id(level, position));
      if (entity == nullptr) continue;
      EXPECT_TRUE(entity->members.front().full);
      for (const EntityMember& member : entity->members) {
        EXPECT_TRUE(present.contains(member.host.value));
        if (is_component(member.id)) continue;
        const SharedEntity below = map.entity(member.id);
        ASSERT_NE(below, nullptr);
        EXPECT_EQ(below->members.front().host, member.host);
      }
    }
  }
}

// Goal: what map.h says holds in every map, and equal changes make equal maps.
TEST(MapTest, EveryMapOfARandomHistoryIsSound) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    Prng random{seed};
    const HierarchyShape shape{.fanout = 2 + static_cast<std::uint32_t>(random.below(4)),
                               .components = 1 + static_cast<std::uint32_t>(random.below(40))};
    Map map{shape};
    std::set<std::uint32_t> present;
    std::map<EntityId, Entity> latest;
    std::uint64_t life = 0;
    for (int step = 0; step < 60; ++step) {
      std::vector<MapChange> changes;
      for (std::uint64_t i = random.below(4); i > 0; --i) {
        const auto component = static_cast<std::uint32_t>(random.below(shape.components));
        if (random.below(2) == 0) {
          changes.push_back(join(component, ++life));
          present.insert(component);
        } else {
          changes.push_back({.kind = MapChangeKind::Leave, .component = PrincipalId{component}});
          present.erase(component);
        }
      }
      for (const SharedEntity& entity : map.apply(changes)) {
        const auto before = latest.find(entity->id);
        if (before != latest.end()) {
          EXPECT_GT(entity->epoch, before->second.epoch);
        }
        latest[entity->id] = *entity;
      }
      expect_sound(map, present);
    }
    Bytes bytes;
    Writer out{bytes};
    map.write(out);
    Reader in{bytes};
    const std::optional<Map> copy = Map::read(in);
    ASSERT_TRUE(copy && in.finished());
    Bytes again;
    Writer repeated{again};
    copy->write(repeated);
    EXPECT_EQ(again, bytes);
  }
}

}  // namespace
}  // namespace parley::oracle
