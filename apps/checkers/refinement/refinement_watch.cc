// SPDX-License-Identifier: Apache-2.0
#include "apps/checkers/refinement/refinement_watch.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "core/api/refinement.h"

namespace parley {
namespace {

/// Without elections there is no tree.
bool tells_refinement(const Tables& tables, const ObjectEntry& object) {
  const Plugin* plugin = tables.plugins_of(object).find(PARLEY_KIND_BACKEND, object.backend.name);
  if (plugin == nullptr) return false;
  const auto* const notes = plugin->descriptor->notes;
  return std::any_of(notes, notes + plugin->descriptor->notes_count, [](const auto* note) {
    return std::string_view{note->name} == ado_notes::elected.name;
  });
}

}  // namespace

void RefinementWatch::add(const Tables& tables) {
  epochs_.add(mastered_instances(tables));
  for (const ObjectEntry& object : tables.deployment.objects) {
    if (!tells_refinement(tables, object)) continue;
    const InstanceId id = object.instance;
    const InstanceRoute* route = tables.instance(id);
    if (route == nullptr) continue;
    RefinementSetting setting{.members = route->membership->members,
                              .epoch = route->membership->epoch.value};
    if (auto rule = epochs_.rule_of(id)) setting.rule = std::move(rule);
    watched_.emplace(id, Refinement{std::move(setting)});
  }
}

void RefinementWatch::on_decides(const std::vector<NodeOutput::Decided>& decides) {
  for (const NodeOutput::Decided& decided : decides) {
    if (!epochs_.on_decide(decided)) continue;
    for (auto& [id, refinement] : watched_) {
      if (auto rule = epochs_.rule_of(id)) refinement.use(std::move(rule));
    }
  }
}

std::optional<Violation> RefinementWatch::on_notes(PrincipalId node,
                                                   const std::vector<NodeOutput::Noted>& notes) {
  if (idle()) return std::nullopt;
  for (const NodeOutput::Noted& noted : notes) {
    const auto watched = watched_.find(noted.instance);
    if (watched == watched_.end()) continue;
    if (auto violation = watched->second.on_note(node, noted.note)) {
      violation->message =
          "instance " + std::to_string(noted.instance.value) + ": " + std::move(violation->message);
      return violation;
    }
  }
  return std::nullopt;
}

void RefinementWatch::on_restart(PrincipalId node) {
  for (auto& [id, refinement] : watched_) refinement.on_restart(node);
}

void RefinementWatch::joins_late(InstanceId instance, const Membership& now) {
  const auto watched = watched_.find(instance);
  if (watched != watched_.end()) watched->second.begin_late(now);
}

const Refinement* RefinementWatch::of(InstanceId instance) const {
  const auto found = watched_.find(instance);
  return found == watched_.end() ? nullptr : &found->second;
}

}  // namespace parley
