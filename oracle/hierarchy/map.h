// SPDX-License-Identifier: Apache-2.0
//
// The hierarchy that the Oracle keeps: a pure function of the changes applied to it, in their
// order. A component's place never moves: entity k of the first level has the components from
// k * fanout on, and so on upwards. A map says who is there, who leads, and who is full.
//
// What holds in every map: an entity has members, else it is not there; its first member is
// full and leads; it is hosted where its first member is. An entity that has no full member
// left makes all its members full and is a candidate itself (Properties Framework, rule J3), at
// a cold start up to the root. Epochs grow with every change of members, hosts or order.
//
// A map that grows keeps its levels, because a new root would not have the state of the old one.
// The root takes up to fanout_max members instead.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "core/api/oracle.h"
#include "core/base/assert.h"
#include "oracle/hierarchy/shape_flags.h"

namespace parley::oracle {

class Map {
 public:
  /// Precondition: is_sound(shape).
  explicit Map(const HierarchyShape& shape);
  static bool is_sound(const HierarchyShape& shape);
  /// An empty map in another shape; numbers, epochs and lives go on. Precondition: as above.
  Map successor(const HierarchyShape& shape) const;
  /// Why a component with that shape cannot be in this map.
  Misfit misfit(PrincipalId component, HierarchyShape shape) const;
  /// Makes room for so many components, as far as the root can take them. No entity changes.
  void grow(std::uint32_t components);
  /// How many levels a new map of that shape has. Precondition: is_sound(shape).
  static std::uint32_t levels_for(const HierarchyShape& shape);
  /// How many components a map can grow to.
  static std::uint32_t capacity_of(std::size_t fanout, std::uint32_t levels);

  const HierarchyShape& shape() const { return shape_; }
  /// Grows with every map, from 1: that of nobody.
  std::uint64_t number() const { return number_; }

  /// Effect: the next map, with these changes in their order. What is out of date has no
  /// effect: a suspicion or promotion of an earlier epoch, a join of an earlier life. Returns
  /// the entities that have a new configuration, from the first level upwards.
  /// An operator may have `evicted` a component, which is then not retained.
  std::vector<SharedEntity> apply(std::span<const MapChange> changes,
                                  std::optional<PrincipalId> evicted = {});

  /// Whether it is the last full member of a hierarchy that stalls. It can then neither leave nor
  /// be excluded, and it can join again only with its store.
  bool retains(PrincipalId component) const { return retains(component, {}); }

  /// Null: nobody is in it.
  SharedEntity entity(EntityId id) const;
  HierarchyPart part_of(PrincipalId component) const;
  std::uint32_t levels() const { return static_cast<std::uint32_t>(levels_.size()); }
  /// Positions on a level. Level 0 is that of the entities whose members are components.
  std::uint32_t positions(std::uint32_t level) const {
    return static_cast<std::uint32_t>(levels_[level].size());
  }
  /// In which the component joined last; 0: never.
  std::uint64_t life_of(PrincipalId component) const {
    return component.value < lives_.size() ? lives_[component.value] : 0;
  }
  std::size_t present() const { return present_; }
  /// Whether it counts in all folds up to the root. Who became full a moment ago may not be known.
  bool is_full(PrincipalId component) const;

  /// Entities that have lost their last full member at some time, from the root down. One without
  /// members has not restarted yet; any other did so in its epoch `renewed`.
  std::vector<SharedEntity> lost_entities() const;

  /// Canonical.
  void write(Writer& out) const;
  static std::optional<Map> read(Reader& in);

 private:
  class Changing;
  Map(const HierarchyShape& shape, std::uint32_t levels);
  void make_room();
  std::uint32_t capacity() const { return capacity_of(shape_.fanout, levels()); }
  /// The position of the entity on `level` that the member at that position belongs to.
  std::uint32_t group_of(std::uint32_t level, std::uint32_t member) const {
    return level + 1 == levels() ? 0 : member / shape_.fanout;
  }
  bool retains(PrincipalId component, const PrincipalSet& removed) const;
  bool has_full_component(EntityId member, const PrincipalSet& except) const;
  std::optional<PrincipalId> hosted_by(PrincipalId host) const;
  const EntityMember* seat_of(PrincipalId component) const;
  void read_entity(Reader& in, std::uint32_t level, std::uint32_t position);

  HierarchyShape shape_;
  std::uint64_t number_ = 1;
  /// That of the last map in another shape: no epoch of that one was greater.
  std::uint64_t epochs_before_ = 0;
  std::size_t present_ = 0;
  /// Entities that were deserted are kept without members, for their epochs.
  std::vector<std::vector<SharedEntity>> levels_;
  std::vector<std::uint64_t> lives_;  ///< By component: that of its last join.
};

/// Of the entity number `position` of a level; components are not on one.
EntityId entity_id(std::uint32_t level, std::uint32_t position);
/// Precondition: it is no component.
std::uint32_t level_of(EntityId id);
std::uint32_t position_of(EntityId id);

}  // namespace parley::oracle
