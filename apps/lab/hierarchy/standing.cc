// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/hierarchy/standing.h"

#include <algorithm>

#include "oracle/hierarchy/map.h"

namespace parley {
namespace {

/// A domain's components compute its parent from the fanout. They cannot know that the root has
/// grown beyond the fanout, in which case it is the parent of all domains.
EntityId parent_among(const std::map<EntityId, SharedEntity>& entities, const Entity& entity) {
  const auto first = entities.find(oracle::entity_id(oracle::level_of(entity.parent), 0));
  return first != entities.end() && first->second->is_root() ? first->first : entity.parent;
}

}  // namespace

const std::map<EntityId, SharedEntity>& HierarchyStanding::entities() const {
  if (!entities_.empty()) return entities_;
  for (std::uint32_t component = 0; component < components_; ++component) {
    const Stack* stack = stacks_(component);
    for (std::size_t level = 0; stack != nullptr && level < stack->levels(); ++level) {
      const SharedEntity& known = stack->entity(level);
      if (known == nullptr) continue;
      SharedEntity& latest = entities_[known->id];
      if (latest == nullptr || latest->epoch < known->epoch) latest = known;
    }
  }
  if (oracle_) {
    for (auto& [id, entity] : entities_) entity = oracle_(id);
    std::erase_if(entities_, [](const auto& entry) { return entry.second == nullptr; });
  }
  return entities_;
}

/// Whoever leads the entity says who is full; until somebody does, the Oracle.
bool HierarchyStanding::counts(const Entity& entity, std::size_t level, EntityId member,
                               bool for_leader) const {
  const auto found = std::find_if(entity.members.begin(), entity.members.end(),
                                  [&](const EntityMember& one) { return one.id == member; });
  if (found == entity.members.end()) return false;
  if (!for_leader) return found->full;
  const Stack* leader = stacks_(entity.members.front().host.value);
  const bool is_known =
      leader != nullptr && leader->levels() > level + 1 && leader->epoch(level) == entity.epoch;
  const auto seat = static_cast<std::size_t>(found - entity.members.begin());
  return is_known ? (leader->full_members(level + 1) >> seat & 1) != 0 : found->full;
}

/// Without an Oracle to ask, the entity above may be known only as it was before this one lost all
/// full members: until its new host sits there.
bool HierarchyStanding::is_known_above(const Entity& entity, std::size_t level) const {
  if (oracle_ || entity.renewed == Epoch{1}) return true;
  const Stack* host = stacks_(entity.members.front().host.value);
  return host != nullptr && host->levels() > level + 1 && host->epoch(level) >= entity.renewed &&
         host->entity(level + 1) != nullptr;
}

bool HierarchyStanding::is_there(std::uint32_t component) const {
  const Stack* own = stacks_(component);
  if (own == nullptr || own->entity(0) == nullptr) return false;
  const auto found = entities().find(own->entity(0)->id);
  return found != entities().end() &&
         std::any_of(found->second->members.begin(), found->second->members.end(),
                     [&](const EntityMember& one) { return one.id.value == component; });
}

bool HierarchyStanding::counts_to_root(std::uint32_t component, bool for_leaders) const {
  const Stack* own = stacks_(component);
  if (own == nullptr || own->entity(0) == nullptr) return false;
  EntityId member = component_entity(PrincipalId{component});
  EntityId above = own->entity(0)->id;
  for (std::size_t level = 0;; ++level) {
    const auto found = entities().find(above);
    if (found == entities().end() || !counts(*found->second, level, member, for_leaders))
      return false;
    if (found->second->is_root()) return true;
    if (!is_known_above(*found->second, level)) return false;
    member = found->second->id;
    above = parent_among(entities(), *found->second);
  }
}

std::uint64_t HierarchyStanding::renewals(std::uint32_t component) const {
  const Stack* own = stacks_(component);
  if (own == nullptr || own->entity(0) == nullptr) return 0;
  std::uint64_t sum = 0;
  EntityId above = own->entity(0)->id;
  for (auto found = entities().find(above); found != entities().end();
       found = entities().find(above)) {
    sum += found->second->renewed.value;
    if (found->second->is_root()) break;
    above = parent_among(entities(), *found->second);
  }
  return sum;
}

std::uint64_t HierarchyStanding::root_generation() const {
  for (const auto& [id, entity] : entities()) {
    if (entity->is_root()) return entity->renewed.value;
  }
  return 0;
}

}  // namespace parley
