// SPDX-License-Identifier: Apache-2.0
#include "oracle/oracle.h"

#include <algorithm>
#include <charconv>

#include "core/base/limits.h"

namespace parley::oracle {
namespace {

/// Of an operator's call, which is for a hierarchy of any shape and makes a map at once.
constexpr HierarchyShape any_shape{.components = 0};

std::string words_of(const Entity& entity) {
  std::string text = "entity " + std::to_string(entity.id.value) + " epoch " +
                     std::to_string(entity.epoch.value) + " of";
  for (const EntityMember& member : entity.members) {
    text += ' ' + std::to_string(member.id.value) + '@' + std::to_string(member.host.value);
    if (!member.full) text += '?';
  }
  return text;
}

std::string words_of(const OracleAnswer& answer) {
  std::string text = "map " + std::to_string(answer.map);
  if (answer.misfit != Misfit::None) {
    return text + "; not admitted: " + std::string{reason_of(answer.misfit)};
  }
  if (answer.changes_wait) text += ", changes wait";
  for (const SharedEntity& entity : answer.part) text += "; " + words_of(*entity);
  return text;
}

/// Whether the component, or domain, is there in a life before this one.
bool outlives(const MapChange& change, const Map& map) {
  const bool begins = change.kind == MapChangeKind::Join || change.kind == MapChangeKind::Lead;
  return begins && change.life > map.life_of(change.component) &&
         !map.part_of(change.component).empty();
}

/// Whether the retained member starts the next generation with this call. If its protocols no
/// longer stall, it does not need its store.
bool resumes(const OracleCall& call, const Map& map) {
  return std::ranges::any_of(call.changes, [&](const MapChange& change) {
    if (!outlives(change, map) || !map.retains(change.component)) return false;
    if (change.kind == MapChangeKind::Lead)
      return change.epoch.value > map.life_of(change.component);
    return change.epoch == store_is_intact || !stalls(call.shape);
  });
}

/// The next word as a number.
bool take_number(std::string_view& words, std::uint32_t& number) {
  const char* const end = words.data() + words.size();
  const auto [stop, error] = std::from_chars(words.data(), end, number);
  if (error != std::errc{} || (stop != end && *stop != ' ')) return false;
  words.remove_prefix(static_cast<std::size_t>(stop - words.data()) + (stop == end ? 0 : 1));
  return true;
}

}  // namespace

Bytes Oracle::apply(ByteView method) {
  if (const auto presence = decode_presence_call(method)) return encode_presence(answer(*presence));
  const std::optional<OracleCall> call = decode_oracle_call(method);
  if (!call) return configurations_.apply(method);
  change(*call);
  return encode_oracle(answer(*call));
}

void Oracle::change(const OracleCall& call) {
  if (call.changes.empty() && call.closes == 0) return;
  Hierarchy* const hierarchy = opened(call);
  if (hierarchy == nullptr) return;
  const bool is_operator = call.shape == any_shape;
  const Map& map = hierarchy->map;
  const bool fits = is_operator || map.misfit(call.self, call.shape) == Misfit::None;
  // Only between two generations can a map take other protocols or more levels.
  if (Map::is_sound(call.shape) && (!fits || Map::levels_for(call.shape) > map.levels())) {
    if (resumes(call, map)) {
      *hierarchy = {map.successor(call.shape)};
      hierarchy->map.apply(call.changes);  // At once, so that no other component becomes full.
      return;
    }
    if (fits && hierarchy->is_deserted()) *hierarchy = {map.successor(call.shape)};
  }
  if (fits && (grows(call.shape) || grows(map.shape()))) hierarchy->map.grow(call.shape.components);
  fits ? hierarchy->take(call) : hierarchy->refuse(call);
  // Whoever closes an older map has what it wanted: the changes are in a later one.
  if ((is_operator || call.closes == hierarchy->map.number()) && !hierarchy->waiting.empty()) {
    hierarchy->map.apply(hierarchy->waiting, is_operator ? std::optional{call.self} : std::nullopt);
    hierarchy->waiting.clear();
  }
  // What its members had in common goes with the last of them.
  if (fits || !hierarchy->is_deserted() || !Map::is_sound(call.shape)) return;
  *hierarchy = {hierarchy->map.successor(call.shape)};
  hierarchy->take(call);
}

/// The hierarchy that the call is about, shared with no clone; null: there is none.
Oracle::Hierarchy* Oracle::opened(const OracleCall& call) {
  const auto found = hierarchies_.find(call.instance);
  if (found == hierarchies_.end()) {
    const bool has_room = hierarchies_.size() < limits::instances_count_max;
    if (call.changes.empty() || !Map::is_sound(call.shape) || !has_room) return nullptr;
    auto made = std::make_shared<Hierarchy>(Hierarchy{Map{call.shape}});
    return hierarchies_.emplace(call.instance, std::move(made)).first->second.get();
  }
  std::shared_ptr<Hierarchy>& hierarchy = found->second;
  if (hierarchy.use_count() > 1) hierarchy = std::make_shared<Hierarchy>(*hierarchy);
  return hierarchy.get();
}

void Oracle::Hierarchy::take(const OracleCall& call) {
  strangers.erase(call.self);
  const std::size_t room = waiting_max - waiting.size();
  const auto end =
      call.changes.begin() + static_cast<std::ptrdiff_t>(std::min(room, call.changes.size()));
  waiting.insert(waiting.end(), call.changes.begin(), end);
}

/// Effect: it is known who does not fit. Its life before, which did, is over.
void Oracle::Hierarchy::refuse(const OracleCall& call) {
  if (strangers.size() < strangers_max) strangers.insert_or_assign(call.self, call.shape);
  for (const MapChange& change : call.changes) {
    if (change.kind == MapChangeKind::Leave) strangers.erase(change.component);
    if (!outlives(change, map) || waiting.size() == waiting_max) continue;
    waiting.push_back({.kind = MapChangeKind::Leave,
                       .component = change.component,
                       .life = map.life_of(change.component)});
  }
}

OracleAnswer Oracle::answer(const OracleCall& call) const {
  const auto found = hierarchies_.find(call.instance);
  if (found == hierarchies_.end()) {
    return {.misfit = Map::is_sound(call.shape) ? Misfit::None : Misfit::OtherSize};
  }
  const Hierarchy& hierarchy = *found->second;
  const Misfit misfit = hierarchy.map.misfit(call.self, call.shape);
  if (misfit != Misfit::None && call.shape != any_shape) {
    return {.map = hierarchy.map.number(),
            .misfit = misfit,
            .changes_wait = !hierarchy.waiting.empty(),
            .life = hierarchy.map.life_of(call.self)};
  }
  return {.map = hierarchy.map.number(),
          .changes_wait = !hierarchy.waiting.empty(),
          .life = hierarchy.map.life_of(call.self),
          .part = hierarchy.map.part_of(call.self)};
}

PresenceAnswer Oracle::answer(const PresenceCall& call) const {
  PresenceAnswer answer;
  const auto found = hierarchies_.find(call.instance);
  if (found == hierarchies_.end()) return answer;
  const Hierarchy& hierarchy = *found->second;
  call.hosts.for_each([&](PrincipalId host) {
    if (!hierarchy.map.part_of(host).empty()) {
      answer.there.insert(host);
    } else if (hierarchy.map.life_of(host) > 0 && !hierarchy.strangers.contains(host)) {
      answer.gone.insert(host);
    }
  });
  return answer;
}

std::optional<Bytes> Oracle::adapted_to(ByteView method, std::uint32_t version) const {
  constexpr std::uint32_t version_with_stalls = 6;
  std::optional<OracleCall> call = decode_oracle_call(method);
  if (version >= version_with_stalls || !call || !stalls(call->shape)) return std::nullopt;
  call->changes.clear();
  call->closes = 0;
  return encode_oracle(*call);
}

bool Oracle::reads_only(ByteView method) const {
  if (decode_presence_call(method)) return true;
  const std::optional<OracleCall> call = decode_oracle_call(method);
  return call ? call->changes.empty() && call->closes == 0 : configurations_.reads_only(method);
}

std::optional<Bytes> Oracle::partition(ByteView method) const {
  const auto presence = decode_presence_call(method);
  const auto call = decode_oracle_call(method);
  if (!presence && !call) return configurations_.partition(method);
  Bytes name;
  Writer{name}.u16((presence ? presence->instance : call->instance).value);
  return name;
}

void Oracle::snapshot(Bytes& out) const {
  Writer writer{out};
  Bytes configurations;
  configurations_.snapshot(configurations);
  writer.bytes(configurations);
  writer.varint(hierarchies_.size());
  for (const auto& [instance, hierarchy] : hierarchies_) {
    writer.u16(instance.value);
    hierarchy->write(writer);
  }
}

void Oracle::Hierarchy::write(Writer& out) const {
  map.write(out);
  out.varint(waiting.size());
  for (const MapChange& change : waiting) detail::write_change(out, change);
  out.varint(strangers.size());
  for (const auto& [component, shape] : strangers) {
    out.varint(component.value);
    detail::write_shape(out, shape);
  }
}

/// Null: nothing that can have come about.
std::shared_ptr<Oracle::Hierarchy> Oracle::Hierarchy::read(Reader& in) {
  std::optional<Map> map = Map::read(in);
  if (!map) return nullptr;
  auto hierarchy = std::make_shared<Hierarchy>(Hierarchy{*std::move(map)});
  const std::uint64_t changes = in.varint();
  if (changes > waiting_max) in.fail();
  for (std::uint64_t i = 0; i < changes && in.ok(); ++i) {
    hierarchy->waiting.push_back(detail::read_change(in));
  }
  const std::uint64_t refused = in.varint();
  if (refused > strangers_max) in.fail();
  for (std::uint64_t i = 0; i < refused && in.ok(); ++i) {
    const PrincipalId component{detail::read_u32(in)};
    const bool in_order =
        hierarchy->strangers.empty() || hierarchy->strangers.rbegin()->first < component;
    if (!in_order) in.fail();
    hierarchy->strangers.emplace(component, detail::read_shape(in));
  }
  return in.ok() ? hierarchy : nullptr;
}

bool Oracle::restore(ByteView snapshot) {
  Reader in{snapshot};
  Oracle restored;
  if (!restored.configurations_.restore(in.bytes())) return false;
  const std::uint64_t count = in.varint();
  if (count > limits::instances_count_max) return false;
  for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
    const InstanceId instance{in.u16()};
    const bool in_order =
        restored.hierarchies_.empty() || restored.hierarchies_.rbegin()->first < instance;
    std::shared_ptr<Hierarchy> hierarchy = Hierarchy::read(in);
    if (hierarchy == nullptr || !in_order) return false;
    restored.hierarchies_.emplace(instance, std::move(hierarchy));
  }
  if (!in.finished()) return false;
  *this = std::move(restored);
  return true;
}

std::optional<Bytes> Oracle::parse_method(std::string_view words) const {
  const std::string_view verb = words.substr(0, words.find(' '));
  if (verb != "part" && verb != "join" && verb != "leave") {
    return configurations_.parse_method(words);
  }
  words.remove_prefix(std::min(verb.size() + 1, words.size()));
  std::uint32_t instance = 0;
  std::uint32_t component = 0;
  if (!take_number(words, instance) || instance > UINT16_MAX) return std::nullopt;
  if (!take_number(words, component) || !words.empty()) return std::nullopt;
  OracleCall call{.instance = InstanceId{static_cast<std::uint16_t>(instance)},
                  .shape = {.fanout = 8, .components = 64},
                  .self = PrincipalId{component}};
  if (verb == "join") {
    const Map* now = map(call.instance);
    call.closes = now == nullptr ? 1 : now->number();
    call.changes.push_back({.kind = MapChangeKind::Join, .component = call.self, .life = 1});
  } else if (verb == "leave") {
    call.shape = any_shape;
    call.changes.push_back({.kind = MapChangeKind::Leave, .component = call.self});
  }
  return encode_oracle(call);
}

std::string Oracle::describe(ByteView result) const {
  if (const auto answer = decode_oracle_answer(result)) return words_of(*answer);
  return Oracle{}.restore(result) ? describe_snapshot(result) : configurations_.describe(result);
}

std::string Oracle::describe_snapshot(ByteView snapshot) const {
  Oracle state;
  if (!state.restore(snapshot)) return "(not understood)";
  Bytes configurations;
  state.configurations_.snapshot(configurations);
  std::string text = configurations_.describe_snapshot(configurations);
  for (const auto& [instance, hierarchy] : state.hierarchies_) {
    const Map& map = hierarchy->map;
    text += "\nhierarchy " + std::to_string(instance.value) + ": map " +
            std::to_string(map.number()) + " of " + std::to_string(map.present()) + " components";
  }
  return text;
}

const Map* Oracle::map(InstanceId instance) const {
  const auto found = hierarchies_.find(instance);
  return found == hierarchies_.end() ? nullptr : &found->second->map;
}

std::vector<InstanceId> Oracle::hierarchies() const {
  std::vector<InstanceId> all;
  for (const auto& [instance, hierarchy] : hierarchies_) all.push_back(instance);
  return all;
}

}  // namespace parley::oracle
