// SPDX-License-Identifier: Apache-2.0
#include "apps/lab/world/hierarchy_watch.h"

#include <algorithm>

#include "core/api/configuration.h"
#include "core/objects/session_object.h"
#include "oracle/hierarchy/notes.h"

namespace parley {
namespace {

constexpr std::uint64_t rounds_wanted = 10;

/// A component that slept for longer than its lease may begin a round before it knows.
constexpr Duration waking_max = 500ms;

/// What the Oracle answers to the component, without any effect.
std::optional<OracleAnswer> answer_of(const Object& oracle, OracleCall question, PrincipalId self) {
  question.self = self;
  question.changes.clear();
  question.closes = 0;
  return decode_oracle_answer(oracle.clone()->apply(plain_method(encode_oracle(question))));
}

bool is_same(const HierarchyPart& one, const HierarchyPart& other) {
  return std::equal(one.begin(), one.end(), other.begin(), other.end(),
                    [](const SharedEntity& a, const SharedEntity& b) { return *a == *b; });
}

bool is_full(const HierarchyPart& part) {
  return !part.empty() && std::all_of(part.begin(), part.end(), [](const SharedEntity& entity) {
    return std::all_of(entity->members.begin(), entity->members.end(),
                       [](const EntityMember& member) { return member.full; });
  });
}

}  // namespace

HierarchyWatch::HierarchyWatch(const Tables& tables) {
  for (const InstanceRoute& route : tables.instances) {
    if (tables.deployment.object(route.id) != nullptr) continue;
    for (const Wire& wire : route.wires) {
      if (wire.from != port_configuration) continue;
      oracles_.try_emplace(wire.to, *tables.initial_state(wire.to));
      Hierarchy& hierarchy = hierarchies_[{wire.to, route.id}];
      hierarchy.program = &route;
      hierarchy.is_domain = route.wires.size() > 1;
      const PrincipalSet& hosts = tables.instance(wire.to)->hosts;
      const Config& config = tables.deployment.object(wire.to)->object.config;
      if (hierarchy.is_domain) {
        const auto domain = static_cast<std::uint32_t>(config.integer("domain"));
        hierarchy.first = hosts.members().front().value / domain * domain;
      }
      hierarchy.lease = config.duration("lease");
      (route.hosts & hosts).for_each([&](PrincipalId node) { hierarchy.components[node]; });
    }
  }
}

std::optional<Violation> HierarchyWatch::on_durable(PrincipalId node, const NodeOutput& output,
                                                    Duration now) {
  if (hierarchies_.empty()) return std::nullopt;
  std::optional<Violation> violation;
  for (const NodeOutput::Decided& decided : output.decides) {
    if (!violation) violation = on_decide(decided, now);
  }
  for (const auto& [instance, note] : output.notes) {
    if (violation || note.declaration != &properties_notes::configured) continue;
    if (const Hierarchy* found = find(instance, node)) violation = check_part(*found, node, note);
  }
  return violation;
}

std::optional<Violation> HierarchyWatch::on_decide(const NodeOutput::Decided& decided,
                                                   Duration now) {
  const auto found = oracles_.find(decided.instance);
  if (found == oracles_.end()) return std::nullopt;
  std::optional<Violation> violation;
  found->second.on_decide(decided, [&](ByteView method) {
    // A plain method is one byte and what the caller said.
    const auto call = decode_oracle_call(method.empty() ? method : method.subspan(1));
    if (!call || violation) return;
    const auto hierarchy = hierarchies_.find({decided.instance, call->instance});
    if (hierarchy == hierarchies_.end()) return;
    violation = learn(hierarchy->second, *call, found->second.state(), now);
  });
  return violation;
}

std::optional<Violation> HierarchyWatch::learn(Hierarchy& hierarchy, const OracleCall& call,
                                               const Object& oracle, Duration now) {
  const auto latest = answer_of(oracle, call, call.self);
  if (!latest || latest->map == hierarchy.map || latest->misfit != Misfit::None) {
    return std::nullopt;
  }
  if (hierarchy.map != 0 && latest->map != hierarchy.map + 1) {
    return Violation{"map_number", hierarchy.program->name + ": expected map " +
                                       std::to_string(hierarchy.map + 1) + ", found map " +
                                       std::to_string(latest->map)};
  }
  hierarchy.map = latest->map;
  hierarchy.rounds = 0;
  for (auto& [node, component] : hierarchy.components) {
    const auto answer = answer_of(oracle, call, PrincipalId{node.value - hierarchy.first});
    if (!answer || is_same(answer->part, component.history.back().part)) continue;
    component.history.push_back({hierarchy.map, now, answer->part});
  }
  return std::nullopt;
}

HierarchyWatch::Hierarchy* HierarchyWatch::find(InstanceId program, PrincipalId node) {
  for (auto& [place, hierarchy] : hierarchies_) {
    if (place.second == program && hierarchy.components.contains(node)) return &hierarchy;
  }
  return nullptr;
}

std::optional<Violation> HierarchyWatch::on_notes(PrincipalId node,
                                                  const std::vector<NodeOutput::Noted>& notes,
                                                  Duration now) {
  if (hierarchies_.empty()) return std::nullopt;
  for (const auto& [instance, note] : notes) {
    const bool is_round = note.declaration == &properties_notes::round;
    if (!is_round && note.declaration != &properties_notes::configured) continue;
    Hierarchy* const hierarchy = find(instance, node);
    if (hierarchy == nullptr) continue;
    Component& component = hierarchy->components.at(node);
    if (!is_round) {
      component.map = note.values[0];
      component.outdated.reset();
      continue;
    }
    ++hierarchy->rounds;
    if (auto violation = check_round(*hierarchy, node, component, now)) return violation;
  }
  return std::nullopt;
}

/// Whether the component stands where the map puts it.
std::optional<Violation> HierarchyWatch::check_part(const Hierarchy& hierarchy, PrincipalId node,
                                                    const Note& note) {
  const std::uint64_t map = note.values[0];
  const std::uint64_t entities = note.values[1];
  const std::uint64_t epoch = note.values[2];
  const std::vector<Standing>& history = hierarchy.components.at(node).history;
  const auto standing = std::find_if(history.rbegin(), history.rend(),
                                     [&](const Standing& one) { return one.map <= map; });
  const HierarchyPart& part = standing->part;
  const std::uint64_t smallest = part.empty() ? 0 : part.front()->epoch.value;
  // Who leads a domain is in entities above it.
  const bool has_them = hierarchy.is_domain ? part.size() <= entities : part.size() == entities;
  if (map <= hierarchy.map && has_them && smallest == epoch) return std::nullopt;
  return Violation{"map_content", hierarchy.program->name + ": node " + std::to_string(node.value) +
                                      " is a member of " + std::to_string(entities) +
                                      " entities from epoch " + std::to_string(epoch) +
                                      " according to map " + std::to_string(map) +
                                      ", but that map puts it in " + std::to_string(part.size()) +
                                      " from epoch " + std::to_string(smallest) + " onwards"};
}

/// Whether its map is not too old for what it does.
std::optional<Violation> HierarchyWatch::check_round(const Hierarchy& hierarchy, PrincipalId node,
                                                     Component& one, Duration now) {
  const auto newer = std::find_if(one.history.begin(), one.history.end(),
                                  [&](const Standing& standing) { return standing.map > one.map; });
  // Its clock may be slow.
  const Duration lease = hierarchy.lease * 3 / 2;
  if (newer == one.history.end() || now <= newer->since + lease) return std::nullopt;
  if (!one.outdated) one.outdated = now;
  if (now <= *one.outdated + waking_max) return std::nullopt;
  return Violation{"map_outdated",
                   hierarchy.program->name + ": node " + std::to_string(node.value) +
                       " ends a round using map " + std::to_string(one.map) + ", although map " +
                       std::to_string(newer->map) + " has existed for longer than a lease"};
}

void HierarchyWatch::on_restart(PrincipalId node, std::optional<InstanceId> only) {
  for (auto& [program, hierarchy] : hierarchies_) {
    const auto found = hierarchy.components.find(node);
    if (found == hierarchy.components.end() || only.value_or(program.second) != program.second)
      continue;
    found->second.map = 0;
    found->second.outdated.reset();
  }
}

std::string HierarchyWatch::unfinished(const Tables& current) const {
  std::string text;
  for (const auto& [program, hierarchy] : hierarchies_) {
    if (current.instance(program.first) == nullptr) continue;  // The domain is not open.
    const PrincipalSet& listed = current.instance(program.second)->hosts;
    // Only a domain's own components report to its Oracle. Without any, its map stays as it is.
    const auto is_in_domain = [&components = hierarchy.components](PrincipalId node) {
      return components.contains(node);
    };
    if (hierarchy.is_domain && std::ranges::none_of(listed.members(), is_in_domain)) continue;
    for (const auto& [node, component] : hierarchy.components) {
      const HierarchyPart& part = component.history.back().part;
      const bool is_listed = listed.contains(node);
      if (is_listed ? is_full(part) : part.empty()) continue;
      text += (text.empty() ? "" : ", ") + hierarchy.program->name + " of node " +
              std::to_string(node.value) +
              (part.empty() ? " (absent)"
               : !is_listed ? " (removed, but in the map)"
                            : " (not all are full members)");
    }
    if (text.empty() && hierarchy.rounds < rounds_wanted) {
      text = "rounds of " + hierarchy.program->name;
    }
  }
  return text;
}

}  // namespace parley
