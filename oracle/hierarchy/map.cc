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

std::uint32_t Map::levels_for(const HierarchyShape& shape) {
  PARLEY_ASSERT(is_sound(shape));
  std::uint32_t levels = 1;
  for (std::uint64_t span = shape.fanout; span < shape.components; span *= shape.fanout) ++levels;
  return std::max(levels, shape.levels);
}

Map::Map(const HierarchyShape& shape) : Map(shape, levels_for(shape)) {}

Map::Map(const HierarchyShape& shape, std::uint32_t levels) : shape_(shape), levels_(levels) {
  make_room();
}

void Map::make_room() {
  if (grows(shape_)) shape_.levels = levels();  // They no longer follow from the size.
  lives_.resize(shape_.components);
  std::uint32_t last = shape_.components - 1;
  for (std::uint32_t level = 0; level < levels(); ++level) {
    last = group_of(level, last);
    levels_[level].resize(last + 1);
  }
}

std::uint32_t Map::capacity_of(std::size_t fanout, std::uint32_t levels) {
  std::uint64_t places = fanout_max;
  for (std::uint32_t level = 1; level < std::min(levels, levels_max); ++level)
    places = std::min<std::uint64_t>(places * fanout, position_mask);
  return static_cast<std::uint32_t>(places);
}

void Map::grow(std::uint32_t components) {
  shape_.capabilities |= capability_grows;
  shape_.components = std::clamp(components, shape_.components, capacity());
  make_room();
}

Misfit Map::misfit(PrincipalId component, HierarchyShape shape) const {
  if (!grows(shape) && !grows(shape_)) return misfit_of(shape, shape_);
  if (!is_sound(shape) || component.value >= capacity()) return Misfit::OtherSize;
  shape.components = shape_.components;
  shape.levels = shape_.levels;
  if (grows(shape) != grows(shape_)) shape.capabilities ^= capability_grows;
  return misfit_of(shape, shape_);
}

Map Map::successor(const HierarchyShape& shape) const {
  Map next{shape};
  next.epochs_before_ = number_;
  next.number_ = number_;
  std::copy_n(lives_.begin(), std::min(lives_.size(), next.lives_.size()), next.lives_.begin());
  return next;
}

/// The next map while it is made: copies of the entities that change, level by level.
class Map::Changing {
 public:
  Changing(Map& map, std::optional<PrincipalId> evicted)
      : map_(map), evicted_(evicted), drafts_(map.levels_.size()) {}

  void add(const MapChange& change) {
    const bool is_here = change.component.value < map_.shape_.components;
    // Of domains one suspects their hosts.
    if (!is_here && change.kind != MapChangeKind::Suspect) return;
    switch (change.kind) {
      case MapChangeKind::Join:
        return join(change.component, change.life, change.epoch == store_is_intact);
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
      entity.parent =
          is_root ? entity.id : entity_id(level + 1, map_.group_of(level + 1, position));
    }
    return found->second;
  }

  static auto find(Entity& entity, EntityId member) {
    return std::find_if(entity.members.begin(), entity.members.end(),
                        [&](const EntityMember& one) { return one.id == member; });
  }

  bool is_retained(PrincipalId component) const {
    return component != evicted_ && (component == resumed_ || map_.retains(component, removed_));
  }

  void join(PrincipalId component, std::uint64_t life, bool has_its_store) {
    if (life <= map_.lives_[component.value]) return;
    if (!has_its_store && is_retained(component)) return;
    map_.lives_[component.value] = life;
    begin_life(component, component);
  }

  /// Effect: that life is over, and all before. Its own join, if it comes late, is one of them.
  void leave(PrincipalId component, std::uint64_t life) {
    std::uint64_t& latest = map_.lives_[component.value];
    if ((life != 0 && life < latest) || is_retained(component)) return;
    latest = std::max(latest, life);
    remove(component);
  }

  void begin_life(PrincipalId component, PrincipalId host) {
    if (is_retained(component)) resumed_ = component;
    remove(component);  // Its life before is over, whether or not anybody noticed.
    joined_.insert(host);
    Draft& home = draft(0, map_.group_of(0, component.value));
    home.entity.members.push_back({component_entity(component), host, false});
    home.reconfigured = true;
    ++map_.present_;
  }

  /// Effect: the host acts for the domain. If that goes on as it was, it is as full as before.
  void lead(const MapChange& change) {
    Draft& home = draft(0, map_.group_of(0, change.component.value));
    const auto found = find(home.entity, component_entity(change.component));
    const bool is_there = found != home.entity.members.end();
    std::uint64_t& life = map_.lives_[change.component.value];
    if (change.life < life || (change.life == life && is_there)) return;
    const bool goes_on = is_there && change.epoch.value <= life;
    life = change.life;
    if (!goes_on) return begin_life(change.component, change.host);
    if (found->host == change.host) return;
    found->host = change.host;
    home.reconfigured = true;
    joined_.insert(change.host);
  }

  void remove(PrincipalId component) {
    Draft& home = draft(0, map_.group_of(0, component.value));
    const auto found = find(home.entity, component_entity(component));
    if (found == home.entity.members.end()) return;
    home.entity.members.erase(found);
    home.reconfigured = true;
    --map_.present_;
    if (stalls(map_.shape_)) removed_.insert(component);
  }

  bool is_below(PrincipalId component, EntityId entity) const {
    if (is_component(entity)) return entity == component_entity(component);
    std::uint32_t position = component.value;
    for (std::uint32_t level = 0; level <= level_of(entity); ++level)
      position = map_.group_of(level, position);
    return position == position_of(entity);
  }

  void suspect(const MapChange& change) {
    const SharedEntity where = map_.entity(change.entity);
    // Silence in an earlier configuration says nothing of this one.
    if (where == nullptr || where->epoch != change.epoch || joined_.contains(change.component)) {
      return;
    }
    const auto component = map_.hosted_by(change.component);
    if (!component || !is_below(*component, change.entity) || is_retained(*component)) return;
    Entity& home = draft(0, map_.group_of(0, component->value)).entity;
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
    // The next generation starts from the store of the last full member, and from no other.
    const bool resumes = resumed_ && is_below(*resumed_, entity.id);
    const bool renewed = resumes || (!members.empty() && std::ranges::none_of(members, is_full));
    if (renewed) {
      for (EntityMember& member : members) member.full = !resumes || is_below(*resumed_, member.id);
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
    Draft& above = draft(level + 1, map_.group_of(level + 1, position));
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
  std::optional<PrincipalId> evicted_;
  std::optional<PrincipalId> resumed_;  ///< The retained member, if it has joined again.
  PrincipalSet removed_;
  std::vector<std::map<std::uint32_t, Draft>> drafts_;
  std::set<PrincipalId> joined_;
};

std::vector<SharedEntity> Map::apply(std::span<const MapChange> changes,
                                     std::optional<PrincipalId> evicted) {
  ++number_;
  Changing next{*this, evicted};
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
  const SharedEntity home = entity(entity_id(0, group_of(0, component.value)));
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
    position = group_of(level, position);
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
    position = group_of(level, position);
    const SharedEntity above = entity(entity_id(level, position));
    if (above == nullptr) return false;
    const auto found = std::find_if(above->members.begin(), above->members.end(),
                                    [&](const EntityMember& one) { return one.id == member; });
    if (found == above->members.end() || !found->full) return false;
    member = above->id;
  }
  return true;
}

bool Map::retains(PrincipalId component, const PrincipalSet& removed) const {
  return stalls(shape_) && is_full(component) && !removed.contains(component) &&
         !has_full_component(entity_id(levels() - 1, 0), removed | PrincipalSet{component});
}

bool Map::has_full_component(EntityId member, const PrincipalSet& except) const {
  if (is_component(member)) return !except.contains(PrincipalId{member.value});
  const SharedEntity group = entity(member);
  return group != nullptr && std::ranges::any_of(group->members, [&](const EntityMember& one) {
           return one.full && has_full_component(one.id, except);
         });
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
  Map map{shape, grows(shape) ? shape.levels : levels_for(shape)};
  if (map.levels() == 0 || shape.components > map.capacity()) return std::nullopt;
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
  if (level + 1 < levels_.size())
    entity.parent = entity_id(level + 1, group_of(level + 1, position));
  entity.epoch = Epoch{in.varint()};
  if (entity.epoch.value == 0) return;
  entity.view = in.varint();
  entity.renewed = Epoch{in.varint()};
  const std::uint64_t members = in.varint();
  const std::size_t width = entity.is_root() && grows(shape_) ? fanout_max : shape_.fanout;
  if (members > width) in.fail();
  for (std::uint64_t i = 0; i < members && in.ok(); ++i) {
    EntityMember member;
    member.id = EntityId{detail::read_u32(in)};
    member.host = PrincipalId{detail::read_u32(in)};
    member.full = in.flag();
    const bool is_here = position_of(member.id) / width == position &&
                         is_component(member.id) == (level == 0) &&
                         (level == 0 || level_of(member.id) + 1 == level);
    if (!is_here || member.host.value >= limits::principals_count_max) in.fail();
    entity.members.push_back(member);
  }
  if (level == 0) present_ += entity.members.size();
  levels_[level][position] = std::make_shared<const Entity>(std::move(entity));
}

}  // namespace parley::oracle
