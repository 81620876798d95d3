// SPDX-License-Identifier: Apache-2.0
//
// What components and the membership Oracle say to each other. Asked like a configuration
// master: by Local effects on port_configuration whose value is a Call with an OracleCall as its
// method; the CallResult's value is an OracleAnswer. Every call may come any number of times.
//
// Changes wait until somebody closes the latest map; the next map then has all of them. Who
// joins waits a moment before it closes, so that a crowd makes one map; who suspects closes at
// once.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "core/api/configuration.h"
#include "core/api/hierarchy.h"
#include "core/base/limits.h"

namespace parley {

enum class MapChangeKind : std::uint8_t {
  Join = 0,     ///< `component` is here, in its life number `life`.
  Leave = 1,    ///< It goes, and says so itself, in its life number `life`; 0: whichever.
  Suspect = 2,  ///< It is below `entity`, and was silent in its configuration `epoch`.
  Promote = 3,  ///< `member` of `entity` has caught up; said by the leader of `epoch`.
  Lead = 4,     ///< `component` is a domain, and `host` acts for it in its epoch `life`.
};

struct MapChange {
  MapChangeKind kind = MapChangeKind::Join;
  PrincipalId component{};
  std::uint64_t life = 0;  ///< Join, Leave: grows with every start of the component. Lead
  EntityId entity{};       ///< Suspect, Promote
  EntityId member{};       ///< Promote
  /// Suspect, Promote: of the entity. Lead: in which the domain was renewed last.
  Epoch epoch{};
  PrincipalId host{};  ///< Lead
  friend bool operator==(const MapChange&, const MapChange&) = default;
};

/// It has an application that answers what protocols ask. Without one the answer is no, to all.
inline constexpr std::uint32_t capability_answers = 1;

/// Must be the same for all components of a hierarchy; the first to join says what it is.
struct HierarchyShape {
  std::uint32_t fanout = 8;        ///< 2 to fanout_max
  std::uint32_t components = 1;    ///< Their numbers are below.
  std::uint64_t protocols = 0;     ///< Fingerprint of what runs on it,
  std::uint64_t topology = 0;      ///< and of how its tokens travel.
  std::uint32_t levels = 1;        ///< At least: what leads a domain is on the last one.
  std::uint32_t capabilities = 0;  ///< What a component can do for its protocols, a bit each.
  friend bool operator==(const HierarchyShape&, const HierarchyShape&) = default;
};

/// What keeps a component out of a hierarchy.
enum class Misfit : std::uint8_t {
  None = 0,
  OtherProtocols = 1,
  OtherTopology = 2,
  OtherSize = 3,  ///< It knows another fanout, or other components.
  OtherCapabilities = 4,
};

constexpr Misfit misfit_of(const HierarchyShape& own, const HierarchyShape& wanted) {
  if (own.protocols != wanted.protocols) return Misfit::OtherProtocols;
  if (own.topology != wanted.topology) return Misfit::OtherTopology;
  if (own.capabilities != wanted.capabilities) return Misfit::OtherCapabilities;
  return own == wanted ? Misfit::None : Misfit::OtherSize;
}

/// For people.
constexpr std::string_view reason_of(Misfit misfit) {
  switch (misfit) {
    case Misfit::None:
      return "its configuration matches";
    case Misfit::OtherProtocols:
      return "it runs different protocols";
    case Misfit::OtherTopology:
      return "its [[topology]] settings differ";
    case Misfit::OtherSize:
      return "its fanout or its list of components differs";
    case Misfit::OtherCapabilities:
      return "its `component` plugin is missing, extra or has different capabilities";
  }
  return "";
}

/// Where the Oracle above the domains is asked, as port_configuration is for that of one's own.
inline constexpr PortId port_configuration_above{0xFFF3};

struct OracleCall {
  InstanceId instance{};  ///< Whose hierarchy.
  HierarchyShape shape{};
  PrincipalId self{};  ///< Whose part is answered.
  std::vector<MapChange> changes{};
  /// Number of the map that the caller wants a successor to. 0: it can wait.
  std::uint64_t closes = 0;
  friend bool operator==(const OracleCall&, const OracleCall&) = default;
};

struct OracleAnswer {
  std::uint64_t map = 1;         ///< Number of the latest one, from 1: that of nobody.
  Misfit misfit = Misfit::None;  ///< Otherwise `self` is not admitted.
  bool changes_wait = false;
  std::uint64_t life = 0;  ///< That `self` had when it joined last; the part is that life's.
  HierarchyPart part{};    ///< Empty: `self` is not in the map.
};

Bytes encode_oracle(const OracleCall& call);
Bytes encode_oracle(const OracleAnswer& answer);
/// Total.
std::optional<OracleCall> decode_oracle_call(ByteView bytes);
std::optional<OracleAnswer> decode_oracle_answer(ByteView bytes);

namespace detail {

/// The first byte tells an OracleCall from a ConfigurationCall.
inline constexpr std::uint8_t oracle_call_tag = 0x10;
inline constexpr std::size_t map_changes_max = 4'096;  ///< Of one call.

inline std::uint32_t read_u32(Reader& in) {
  const std::uint64_t value = in.varint();
  if (value > UINT32_MAX) in.fail();
  return static_cast<std::uint32_t>(value);
}

inline void write_shape(Writer& out, const HierarchyShape& shape) {
  out.varint(shape.fanout);
  out.varint(shape.components);
  out.u64(shape.protocols);
  out.u64(shape.topology);
  out.varint(std::uint64_t{shape.capabilities} << 32 | shape.levels);
}

inline HierarchyShape read_shape(Reader& in) {
  HierarchyShape shape;
  shape.fanout = read_u32(in);
  shape.components = read_u32(in);
  shape.protocols = in.u64();
  shape.topology = in.u64();
  const std::uint64_t both = in.varint();
  shape.levels = static_cast<std::uint32_t>(both);
  shape.capabilities = static_cast<std::uint32_t>(both >> 32);
  return shape;
}

inline void write_change(Writer& out, const MapChange& change) {
  out.u8(static_cast<std::uint8_t>(change.kind));
  out.varint(change.component.value);
  out.varint(change.life);
  out.varint(change.entity.value);
  out.varint(change.member.value);
  out.varint(change.epoch.value);
  out.varint(change.host.value);
}

inline MapChange read_change(Reader& in) {
  const std::uint8_t kind = in.u8();
  if (kind > static_cast<std::uint8_t>(MapChangeKind::Lead)) in.fail();
  MapChange change{.kind = static_cast<MapChangeKind>(kind)};
  change.component = PrincipalId{read_u32(in)};
  change.life = in.varint();
  change.entity = EntityId{read_u32(in)};
  change.member = EntityId{read_u32(in)};
  change.epoch = Epoch{in.varint()};
  change.host = PrincipalId{read_u32(in)};
  return change;
}

inline void write_entity(Writer& out, const Entity& entity) {
  out.varint(entity.id.value);
  out.varint(entity.parent.value);
  out.varint(entity.epoch.value);
  out.varint(entity.view);
  out.varint(entity.renewed.value);
  out.varint(entity.members.size());
  for (const EntityMember& member : entity.members) {
    out.varint(member.id.value);
    out.varint(member.host.value);
    out.flag(member.full);
  }
}

inline Entity read_entity(Reader& in) {
  Entity entity;
  entity.id = EntityId{read_u32(in)};
  entity.parent = EntityId{read_u32(in)};
  entity.epoch = Epoch{in.varint()};
  entity.view = in.varint();
  entity.renewed = Epoch{in.varint()};
  const std::uint64_t members = in.varint();
  if (members == 0 || members > fanout_max) in.fail();
  for (std::uint64_t i = 0; i < members && in.ok(); ++i) {
    EntityMember member;
    member.id = EntityId{read_u32(in)};
    member.host = PrincipalId{read_u32(in)};
    member.full = in.flag();
    entity.members.push_back(member);
  }
  return entity;
}

}  // namespace detail

inline Bytes encode_oracle(const OracleCall& call) {
  Bytes bytes;
  Writer out{bytes};
  out.u8(detail::oracle_call_tag);
  out.u16(call.instance.value);
  detail::write_shape(out, call.shape);
  out.varint(call.self.value);
  out.varint(call.closes);
  out.varint(call.changes.size());
  for (const MapChange& change : call.changes) detail::write_change(out, change);
  return bytes;
}

inline std::optional<OracleCall> decode_oracle_call(ByteView bytes) {
  Reader in{bytes};
  OracleCall call;
  if (in.u8() != detail::oracle_call_tag) in.fail();
  call.instance = InstanceId{in.u16()};
  call.shape = detail::read_shape(in);
  call.self = PrincipalId{detail::read_u32(in)};
  call.closes = in.varint();
  const std::uint64_t changes = in.varint();
  if (changes > detail::map_changes_max) in.fail();
  for (std::uint64_t i = 0; i < changes && in.ok(); ++i) {
    call.changes.push_back(detail::read_change(in));
  }
  return in.finished(std::move(call));
}

inline Bytes encode_oracle(const OracleAnswer& answer) {
  Bytes bytes;
  Writer out{bytes};
  out.varint(answer.map);
  out.u8(static_cast<std::uint8_t>(answer.misfit));
  out.flag(answer.changes_wait);
  out.varint(answer.life);
  out.varint(answer.part.size());
  for (const SharedEntity& entity : answer.part) detail::write_entity(out, *entity);
  return bytes;
}

inline std::optional<OracleAnswer> decode_oracle_answer(ByteView bytes) {
  Reader in{bytes};
  OracleAnswer answer;
  answer.map = in.varint();
  const std::uint8_t misfit = in.u8();
  if (misfit > static_cast<std::uint8_t>(Misfit::OtherCapabilities)) in.fail();
  answer.misfit = static_cast<Misfit>(misfit);
  answer.changes_wait = in.flag();
  answer.life = in.varint();
  const std::uint64_t entities = in.varint();
  if (entities > 32) in.fail();  // More levels than a hierarchy can have.
  for (std::uint64_t i = 0; i < entities && in.ok(); ++i) {
    answer.part.push_back(std::make_shared<const Entity>(detail::read_entity(in)));
  }
  return in.finished(std::move(answer));
}

}  // namespace parley
