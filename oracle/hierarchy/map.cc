// SPDX-License-Identifier: Apache-2.0
#include "oracle/hierarchy/map.h"

#include <algorithm>
#include <map>
#include <set>

#include "core/base/limits.h"

namespace parley::oracle {
namespace {

constexpr std::uint32_t level_shift =
    26;  ///< Positions are below: a million components at fanout 2.
constexpr std::uint32_t position_mask = (std::uint32_t{1} << level_shift) - 1;
constexpr std::uint32_t levels_max = 31;

}  // namespace

std::uint32_t level_of(EntityId id) {
  return (id.value - entity_with_members_first) >> level_shift;
}

std::uint32_t position_of(EntityId id) {
  return is_component(id) ? id.value : id.value & position_mask;
}

EntityId entity_id(std::uint32_t level, std::uint32_t position) {
  return EntityId{entity_with_members_first | (level << level_shift) | position};
}

bool Map::is_sound(const HierarchyShape& shape) {
  return shape.fanout >= 2 && shape.fanout <= fanout_max && shape.components >= 1 &&
         shape.components <= position_mask && shape.levels <= levels_max;
}

Map::Map(const HierarchyShape& shape) : shape_(shape), lives_(shape.components) {
  PARLEY_ASSERT(is_sound(shape));
  std::uint32_t width = shape.components;
  do {
    width = (width + shape.fanout - 1) / shape.fanout;
    levels_.emplace_back(width);
  } while (width > 1 || levels_.size() < shape.levels);
}

Map Map::successor(const HierarchyShape& shape) const {
  PARLEY_ASSERT(present_ == 0);
  Map next{shape};
  next.epochs_before_ = number_;
  next.number_ = number_;
  std::copy_n(lives_.begin(), std::min(lives_.size(), next.lives_.size()), next.lives_.begin());
  return next;
}

/// The next map while it is made: copies of the entities that change, level by level.
class Map::Changing {
 public:
  explicit Changing(Map& map) : map_(map), drafts_(map.levels_.size()) {}

  void add(const MapChange& change) {
    const bool is_here = change.component.value < map_.shape_.components;
    // Of domains one suspects their hosts.
    if (!is_here && change.kind != MapChangeKind::Suspect) return;
    switch (change.kind) {
      case MapChangeKind::Join:
        return join(change.component, change.life);
      case MapChangeKind::Leave:
        return leave(change.component, change.life);
      case MapChangeKind::Suspect:
        return suspect(change);
      case MapChangeKind::Promote:
        return promote(change);
      case MapChangeKind::Lead:
        return lead(change);
    }
  }

  std::vector<SharedEntity> finish() {
    std::vector<SharedEntity> configured;
    for (std::uint32_t level = 0; level < drafts_.size(); ++level) {
      for (auto& [position, draft] : drafts_[level]) settle(level, position, draft, configured);
    }
    return configured;
  }

 private:
  struct Draft {
    Entity entity;
    bool reconfigured = false;  ///< Members, hosts or order are others.
  };

  Draft& draft(std::uint32_t level, std::uint32_t position) {
    const auto [found, is_new] = drafts_[level].try_emplace(position);
    if (is_new) {
      const SharedEntity& now = map_.levels_[level][position];
      Entity& entity = found->second.entity;
      if (now != nullptr) entity = *now;
      entity.id = entity_id(level, position);
      const bool is_root = level + 1 == drafts_.size();
      entity.parent = is_root ? entity.id : entity_id(level + 1, position / map_.shape_.fanout);
    }
    return found->second;
  }

  static auto find(Entity& entity, EntityId member) {
    return std::find_if(entity.members.begin(), entity.members.end(),
                        [&](const EntityMember& one) { return one.id == member; });
  }

  void join(PrincipalId component, std::uint64_t life) {
    if (life <= map_.lives_[component.value]) return;
    remove(component);  // Its life before is over, whether or not anybody noticed.
    map_.lives_[component.value] = life;
    add_candidate(component, component);
  }

  /// Effect: that life is over, and all before. Its own join, if it comes late, is one of them.
  void leave(PrincipalId component, std::uint64_t life) {
    std::uint64_t& latest = map_.lives_[component.value];
    if (life != 0 && life < latest) return;
    latest = std::max(latest, life);
    remove(component);
  }

  void add_candidate(PrincipalId component, PrincipalId host) {
    joined_.insert(host);
    Draft& home = draft(0, component.value / map_.shape_.fanout);
    home.entity.members.push_back({component_entity(component), host, false});
    home.reconfigured = true;
    ++map_.present_;
  }

  /// Effect: the host acts for the domain. If that goes on as it was, it is as full as before.
  void lead(const MapChange& change) {
    Draft& home = draft(0, change.component.value / map_.shape_.fanout);
    const auto found = find(home.entity, component_entity(change.component));
    const bool is_there = found != home.entity.members.end();
    std::uint64_t& life = map_.lives_[change.component.value];
    if (change.life < life || (change.life == life && is_there)) return;
    const bool goes_on = is_there && change.epoch.value <= life;
    life = change.life;
    if (!goes_on) {
      remove(change.component);
      return add_candidate(change.component, change.host);
    }
    if (found->host == change.host) return;
    found->host = change.host;
    home.reconfigured = true;
    joined_.insert(change.host);
  }

  void remove(PrincipalId component) {
    Draft& home = draft(0, component.value / map_.shape_.fanout);
    const auto found = find(home.entity, component_entity(component));
    if (found == home.entity.members.end()) return;
    home.entity.members.erase(found);
    home.reconfigured = true;
    --map_.present_;
  }

  bool is_below(PrincipalId component, EntityId entity) const {
    std::uint32_t position = component.value;
    for (std::uint32_t level = 0; level <= level_of(entity); ++level)
      position /= map_.shape_.fanout;
    return position == position_of(entity);
  }

  void suspect(const MapChange& change) {
    const SharedEntity where = map_.entity(change.entity);
    // Silence in an earlier configuration says nothing of this one.
    if (where == nullptr || where->epoch != change.epoch || joined_.contains(change.component)) {
      return;
    }
    const auto component = map_.hosted_by(change.component);
    if (!component || !is_below(*component, change.entity)) return;
    Entity& home = draft(0, component->value / map_.shape_.fanout).entity;
    const auto found = find(home, component_entity(*component));
    // Somebody else may act for the domain by now.
    if (found != home.members.end() && found->host == change.component) remove(*component);
  }

  void promote(const MapChange& change) {
    const SharedEntity where = map_.entity(change.entity);
    if (where == nullptr || where->epoch != change.epoch) return;
    Draft& at = draft(level_of(change.entity), position_of(change.entity));
    const auto found = find(at.entity, change.member);
    if (found == at.entity.members.end()) return;
    // Who joins with the same map was another one when it caught up.
    const bool is_new = is_component(change.member) && joined_.contains(found->host);
    if (!is_new) found->full = true;
  }

  void settle(std::uint32_t level, std::uint32_t position, Draft& draft,
              std::vector<SharedEntity>& configured) {
    Entity& entity = draft.entity;
    auto& members = entity.members;
    if (entity.epoch.value == 0 && !draft.reconfigured) return;  // Still nobody was ever here.
    const auto is_full = [](const EntityMember& member) { return member.full; };
    const bool renewed = !members.empty() && std::none_of(members.begin(), members.end(), is_full);
    if (renewed) {
      for (EntityMember& member : members) member.full = true;
    }
    if (!members.empty() && !members.front().full) {
      const auto leader = std::find_if(members.begin(), members.end(), is_full);
      std::rotate(members.begin(), leader, leader + 1);
    }
    if (draft.reconfigured) {
      entity.epoch.value = std::max(entity.epoch.value, map_.epochs_before_) + 1;
      entity.view = map_.number_;
      if (renewed) entity.renewed = entity.epoch;
    }
    if (!entity.is_root()) tell_parent(level, position, entity, draft.reconfigured && renewed);
    SharedEntity& now = map_.levels_[level][position];
    now = std::make_shared<const Entity>(std::move(entity));
    if (draft.reconfigured && !now->members.empty()) configured.push_back(now);
  }

  void tell_parent(std::uint32_t level, std::uint32_t position, const Entity& entity,
                   bool renewed) {
    Draft& above = draft(level + 1, position / map_.shape_.fanout);
    const auto found = find(above.entity, entity.id);
    const bool was_there = found != above.entity.members.end();
    if (entity.members.empty()) {
      if (!was_there) return;
      above.entity.members.erase(found);
      above.reconfigured = true;
      return;
    }
    const PrincipalId host = entity.members.front().host;
    if (!was_there) {
      above.entity.members.push_back({entity.id, host, false});
      above.reconfigured = true;
    } else if (renewed || found->host != host) {
      found->host = host;
      if (renewed) found->full = false;  // J3: what it stood for is gone.
      above.reconfigured = true;
    }
  }

  Map& map_;
  std::vector<std::map<std::uint32_t, Draft>> drafts_;
  std::set<PrincipalId> joined_;
};

std::vector<SharedEntity> Map::apply(std::span<const MapChange> changes) {
  ++number_;
  Changing next{*this};
  // Who speaks for itself is believed more than who did not hear it.
  for (const bool suspicions : {false, true}) {
    for (const MapChange& change : changes) {
      if ((change.kind == MapChangeKind::Suspect) == suspicions) next.add(change);
    }
  }
  return next.finish();
}

SharedEntity Map::entity(EntityId id) const {
  if (is_component(id) || level_of(id) >= levels_.size()) return nullptr;
  const auto& level = levels_[level_of(id)];
  if (position_of(id) >= level.size()) return nullptr;
  const SharedEntity& found = level[position_of(id)];
  return found == nullptr || found->members.empty() ? nullptr : found;
}

/// The component that the host acts for: itself, or the domain that it leads.
std::optional<PrincipalId> Map::hosted_by(PrincipalId host) const {
  const EntityMember* own = seat_of(host);
  if (own != nullptr && own->host == host) return host;
  for (const SharedEntity& home : levels_.front()) {
    if (home == nullptr) continue;
    for (const EntityMember& member : home->members) {
      if (member.host == host) return PrincipalId{position_of(member.id)};
    }
  }
  return std::nullopt;
}

/// Null: it is not there.
const EntityMember* Map::seat_of(PrincipalId component) const {
  const SharedEntity home = entity(entity_id(0, component.value / shape_.fanout));
  if (home == nullptr) return nullptr;
  const auto found =
      std::find_if(home->members.begin(), home->members.end(),
                   [&](const EntityMember& one) { return one.id == component_entity(component); });
  return found == home->members.end() ? nullptr : &*found;
}

HierarchyPart Map::part_of(PrincipalId component) const {
  HierarchyPart part;
  const EntityMember* const seat = seat_of(component);
  if (seat == nullptr) return part;
  EntityId member = seat->id;
  const PrincipalId host = seat->host;
  std::uint32_t position = component.value;
  for (std::uint32_t level = 0; level < levels_.size(); ++level) {
    position /= shape_.fanout;
    const SharedEntity above = entity(entity_id(level, position));
    if (above == nullptr) break;
    const bool hosts =
        std::any_of(above->members.begin(), above->members.end(),
                    [&](const EntityMember& one) { return one.id == member && one.host == host; });
    if (!hosts) break;
    part.push_back(above);
    // Who leads an entity acts for it one level up.
    if (above->members.front().host != host) break;
    member = above->id;
  }
  return part;
}

bool Map::is_full(PrincipalId component) const {
  EntityId member = component_entity(component);
  std::uint32_t position = component.value;
  for (std::uint32_t level = 0; level < levels_.size(); ++level) {
    position /= shape_.fanout;
    const SharedEntity above = entity(entity_id(level, position));
    if (above == nullptr) return false;
    const auto found = std::find_if(above->members.begin(), above->members.end(),
                                    [&](const EntityMember& one) { return one.id == member; });
    if (found == above->members.end() || !found->full) return false;
    member = above->id;
  }
  return true;
}

std::vector<SharedEntity> Map::lost_entities() const {
  std::vector<SharedEntity> lost;
  for (auto level = levels_.rbegin(); level != levels_.rend(); ++level) {
    for (const SharedEntity& entity : *level) {
      if (entity == nullptr) continue;
      // Every entity is renewed once, in epoch 1, by the first components that join it.
      const Epoch harmless{entity->members.empty() ? 0u : 1u};
      if (entity->renewed > harmless) lost.push_back(entity);
    }
  }
  return lost;
}

void Map::write(Writer& out) const {
  detail::write_shape(out, shape_);
  out.varint(number_);
  out.varint(epochs_before_);
  for (const std::uint64_t life : lives_) out.varint(life);
  for (const auto& level : levels_) {
    for (const SharedEntity& entity : level) {
      // Ids and parents follow from the place.
      out.varint(entity == nullptr ? 0 : entity->epoch.value);
      if (entity == nullptr) continue;
      out.varint(entity->view);
      out.varint(entity->renewed.value);
      out.varint(entity->members.size());
      for (const EntityMember& member : entity->members) {
        out.varint(member.id.value);
        out.varint(member.host.value);
        out.flag(member.full);
      }
    }
  }
}

std::optional<Map> Map::read(Reader& in) {
  const HierarchyShape shape = detail::read_shape(in);
  // Everybody has at least one byte below, so that a short snapshot makes no large map.
  if (!in.ok() || !is_sound(shape) || shape.components > in.remaining()) return std::nullopt;
  Map map{shape};
  map.number_ = in.varint();
  map.epochs_before_ = in.varint();
  for (std::uint64_t& life : map.lives_) life = in.varint();
  for (std::uint32_t level = 0; level < map.levels_.size(); ++level) {
    for (std::uint32_t position = 0; position < map.positions(level) && in.ok(); ++position) {
      map.read_entity(in, level, position);
    }
  }
  if (!in.ok()) return std::nullopt;
  return map;
}

void Map::read_entity(Reader& in, std::uint32_t level, std::uint32_t position) {
  Entity entity{.id = entity_id(level, position), .parent = entity_id(level, position)};
  if (level + 1 < levels_.size()) entity.parent = entity_id(level + 1, position / shape_.fanout);
  entity.epoch = Epoch{in.varint()};
  if (entity.epoch.value == 0) return;
  entity.view = in.varint();
  entity.renewed = Epoch{in.varint()};
  const std::uint64_t members = in.varint();
  if (members > shape_.fanout) in.fail();
  for (std::uint64_t i = 0; i < members && in.ok(); ++i) {
    EntityMember member;
    member.id = EntityId{detail::read_u32(in)};
    member.host = PrincipalId{detail::read_u32(in)};
    member.full = in.flag();
    const bool is_here = position_of(member.id) / shape_.fanout == position &&
                         is_component(member.id) == (level == 0) &&
                         (level == 0 || level_of(member.id) + 1 == level);
    if (!is_here || member.host.value >= limits::principals_count_max) in.fail();
    entity.members.push_back(member);
  }
  if (level == 0) present_ += entity.members.size();
  levels_[level][position] = std::make_shared<const Entity>(std::move(entity));
}

}  // namespace parley::oracle
