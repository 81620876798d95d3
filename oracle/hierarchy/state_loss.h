// SPDX-License-Identifier: Apache-2.0
//
// Reports that an entity lost its last full member. If that entity is the root, the hierarchy
// restarts from what its candidates know, and earlier decisions may be repeated or reversed. Its
// generation is the root's epoch at that moment; the first generation is 1.
//
// Notes are for the operator. Outputs on the ports of core/kernel/loss_ports.h are for the
// application: the host shows them as events and passes them to the component plugin as upcalls.
#pragma once

#include <map>
#include <string>

#include "core/api/effects.h"
#include "core/api/hierarchy.h"
#include "core/api/state_writer.h"
#include "core/kernel/loss_ports.h"

namespace parley {

/// Such as "group 2 of level 1". Both arguments count from 0.
std::string describe_group(std::uint64_t level, std::uint64_t position);
/// An output on one of the loss ports as text, such as "generation 7".
std::string describe_loss(PortId port, ByteView value);

class StateLossWatch {
 public:
  /// Call before the stack gets the new part.
  void configure(const HierarchyPart& before, const HierarchyPart& part, PrincipalId self,
                 Effects& effects);
  /// The component is about to learn from a later root than the first. `followed_another` is false
  /// if it started after the loss: then only its application, which may be older, is notified.
  void on_generation(std::uint64_t generation, bool followed_another, Effects& effects);
  void encode(StateWriter& out) const;

 private:
  void note_root(std::uint64_t generation, Effects& effects);

  std::map<EntityId, Epoch> renewed_{};  ///< Of every entity that the component has been in.
  std::uint64_t noted_generation_ = 1;
};

}  // namespace parley
