// SPDX-License-Identifier: Apache-2.0
#include "oracle/hierarchy/state_loss.h"

#include <algorithm>

#include "oracle/hierarchy/map.h"
#include "oracle/hierarchy/notes.h"

namespace parley {
namespace {

void report_lost_group(EntityId group, Effects& effects) {
  effects.push_back(Note{&properties_notes::group_lost, {group.value}});
  effects.push_back(Output{port_group_lost, written([&](Writer& out) {
                             out.varint(oracle::level_of(group));
                             out.varint(oracle::position_of(group));
                           })});
}

/// A group whose members are all gone has no component left to report it, so its parent does.
void report_deserted_groups(const Entity& before, const Entity& now, Effects& effects) {
  for (const EntityMember& member : before.members) {
    if (is_component(member.id) || !member.full) continue;
    if (std::ranges::find(now.members, member.id, &EntityMember::id) != now.members.end()) continue;
    report_lost_group(member.id, effects);
  }
}

}  // namespace

std::string describe_group(std::uint64_t level, std::uint64_t position) {
  return "group " + std::to_string(position + 1) + " of level " + std::to_string(level + 1);
}

std::string describe_loss(PortId port, ByteView value) {
  Reader in{value};
  const std::uint64_t first = in.varint();
  if (port == port_state_lost) return "generation " + std::to_string(first);
  return describe_group(first, in.varint());
}

void StateLossWatch::configure(const HierarchyPart& before, const HierarchyPart& part,
                               PrincipalId self, Effects& effects) {
  // A component that is full from the moment it joins was not promoted: no full member was left.
  bool joined_as_full = before.empty();
  for (std::size_t level = 0; level < part.size(); ++level) {
    const Entity& entity = *part[level];
    const auto own = std::ranges::find(entity.members, self, &EntityMember::host);
    joined_as_full = joined_as_full && own != entity.members.end() && own->full;
    const auto [known, is_new] = renewed_.try_emplace(entity.id, entity.renewed);
    const bool is_witness =
        is_new ? joined_as_full || entity.renewed == entity.epoch : known->second != entity.renewed;
    known->second = entity.renewed;
    if (is_witness && entity.renewed > Epoch{1}) {
      entity.is_root() ? note_root(entity.renewed.value, effects)
                       : report_lost_group(entity.id, effects);
    }
    if (level < before.size() && own == entity.members.begin()) {
      report_deserted_groups(*before[level], entity, effects);
    }
  }
}

void StateLossWatch::on_generation(std::uint64_t generation, bool followed_another,
                                   Effects& effects) {
  if (followed_another) note_root(generation, effects);
  effects.push_back(Output{port_state_lost, written([&](Writer& out) { out.varint(generation); })});
}

void StateLossWatch::note_root(std::uint64_t generation, Effects& effects) {
  if (generation <= noted_generation_) return;
  noted_generation_ = generation;
  effects.push_back(Note{&properties_notes::state_lost, {generation}});
}

void StateLossWatch::encode(StateWriter& out) const {
  out.varint(noted_generation_);
  out.varint(renewed_.size());
  for (const auto& [entity, epoch] : renewed_) {
    out.varint(entity.value);
    out.varint(epoch.value);
  }
}

}  // namespace parley
