// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/world/member_changes.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "core/api/reconfigure.h"
#include "core/api/refinement.h"
#include "core/base/limits.h"

namespace parley {
namespace {

constexpr std::uint64_t asks_per_earlier_base = 4;
constexpr std::uint64_t asks_per_rash_change = 6;
constexpr std::uint64_t asks_per_second_change = 4;
/// Answered to nobody: no caller has this number.
constexpr RequestId nobody{UINT32_MAX};

/// How a backend tells new members, which only one that changes its own does.
const NoteDeclaration* note_of_change(const Tables& tables, const ObjectEntry& object) {
  const Plugin* plugin = tables.plugins_of(object).find(PARLEY_KIND_BACKEND, object.backend.name);
  if (plugin == nullptr) return nullptr;
  const auto* const first = plugin->descriptor->notes;
  const auto* const last = first + plugin->descriptor->notes_count;
  const auto* const found = std::find_if(first, last, [](const NoteDeclaration* note) {
    const std::string_view name = note->name;
    return name == ado_notes::reconfigure.name || name == ado_notes::era.name;
  });
  return found == last ? nullptr : *found;
}

}  // namespace

MemberChanges::MemberChanges(World& world, const Tables& tables) : world_(world) {
  for (const ObjectEntry& object : tables.deployment.objects) {
    const NoteDeclaration* tells = note_of_change(tables, object);
    if (tells == nullptr) continue;
    objects_.push_back({object.instance, tells, object.hosts(), object.membership.members,
                        object.membership.members, object.membership.epoch});
  }
}

bool MemberChanges::possible(const Tables& tables) {
  const auto& objects = tables.deployment.objects;
  return std::any_of(objects.begin(), objects.end(), [&](const ObjectEntry& object) {
    return note_of_change(tables, object) != nullptr;
  });
}

void MemberChanges::on_notes(const std::vector<NodeOutput::Noted>& notes) {
  for (const NodeOutput::Noted& noted : notes) {
    for (Changing& object : objects_) {
      if (noted.note.declaration != object.tells || noted.instance != object.instance) continue;
      const Epoch epoch{noted.note.values[2]};
      if (epoch <= object.epoch) continue;
      Reader reader{noted.note.detail};
      object.before =
          std::exchange(object.members, reader.principals(limits::principals_count_max));
      object.epoch = epoch;
    }
  }
}

void MemberChanges::ask(Prng& prng) {
  if (objects_.empty()) return;
  Changing next = objects_[prng.below(objects_.size())];
  if (prng.below(asks_per_earlier_base) == 0) next.members = next.before;
  submit(next, prng);
  if (prng.below(asks_per_second_change) == 0) submit(next, prng);
}

/// Effect: `next` has the members asked for, for one more change right after it.
void MemberChanges::submit(Changing& next, Prng& prng) {
  const std::vector<PrincipalId> hosts = next.hosts.members();
  const int changes = prng.below(asks_per_rash_change) == 0 ? 2 : 1;
  for (int i = 0; i < changes; ++i) {
    const PrincipalId other = hosts[prng.below(hosts.size())];
    if (!next.members.contains(other)) {
      next.members.insert(other);
    } else if (next.members.size() > 1) {
      next.members.erase(other);
    }
  }
  ++next.epoch.value;
  const Membership membership{.epoch = next.epoch,
                              .members = next.members,
                              .learners = next.hosts - next.members,
                              .order = next.members.members()};
  const SharedBytes asked{encode_reconfiguration(membership)};
  next.hosts.for_each([&](PrincipalId node) {
    if (world_.alive(node)) {
      world_.submit(node, next.instance, nobody, port_reconfigure, asked);
    }
  });
}

}  // namespace parley
