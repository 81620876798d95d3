// SPDX-License-Identifier: Apache-2.0
//
// Tells a component two things that it cannot see from its own entities alone: whether every entity
// above it is a full member, and whether rounds have stalled anywhere in the hierarchy. Neighbours
// exchange this in the reports of their probes (detours.h). A stall is reported up to the root and
// down from there, one level per heartbeat. It serves health checks only; no protocol reads it.
//
//   report = epoch:varint flags:u8      the epoch is that of the entity which both are in
#pragma once

#include "oracle/hierarchy/detours.h"
#include "oracle/hierarchy/neighbours.h"
#include "oracle/hierarchy/stack.h"

namespace parley {

class ProgressWatch {
 public:
  ProgressWatch(PrincipalId self, Duration period, Duration heartbeat);

  void configure(const HierarchyPart& part);
  /// Call after each tick of the stack.
  void tick(const Stack& stack);
  /// Call after each heartbeat of the other two.
  void beat(const Neighbours& neighbours, const Detours& detours);

  /// Empty if the component is in no entity with this peer.
  Bytes report_for(PrincipalId peer) const;
  void on_report(PrincipalId from, ByteView report);

  /// Whether the Oracle's map has the component's member on each level from `level` up to the root
  /// as full. A promotion that only the leader knows of is lost if the leader stops.
  bool counts_from(std::size_t level) const;
  bool is_stalled() const { return is_stalled_here() || stalled_above_; }
  void encode(StateWriter& out) const;

 private:
  bool leads(const Entity& entity) const { return entity.members.front().host == self_; }
  bool is_stalled_here() const;
  /// The level of the entity that has a member hosted by `peer`; the number of levels if none has.
  std::size_t level_with(PrincipalId peer) const;

  PrincipalId self_;
  std::uint32_t stall_periods_;
  std::uint32_t stall_beats_;
  HierarchyPart part_{};
  /// For each entity that it leads: periods since a round had all full members, over all epochs.
  std::vector<std::uint32_t> waited_{};
  bool has_silent_neighbour_ = false;
  PrincipalSet stalled_below_{};  ///< Members that reported a stall.
  bool stalled_above_ = false;
  bool counts_above_ = false;
};

}  // namespace parley
