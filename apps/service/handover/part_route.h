// SPDX-License-Identifier: Apache-2.0
//
// Tells a DApp which instance serves one of its parts. It is an input of the DApp's machine, so a
// trace records it.
#pragma once

#include "core/api/object.h"
#include "core/base/limits.h"

namespace parley {

/// Takes an encoded PartRoute, and is answered with no value.
inline constexpr PortId port_part_route{0xFE43};

struct PartRoute {
  InstanceId object{};  ///< ObjectEntry::object_id.
  InstanceId serving{};
  PrincipalSet hosts{};

  SharedBytes encode() const {
    return written([this](Writer& out) {
      out.u16(object.value);
      out.u16(serving.value);
      out.principals(hosts);
    });
  }
  static std::optional<PartRoute> decode(ByteView bytes) {
    Reader in{bytes};
    return in.finished(PartRoute{InstanceId{in.u16()}, InstanceId{in.u16()},
                                 in.principals(limits::principals_count_max)});
  }
};

namespace dapp {

/// The port of the DApp that is wired to `port` of the object.
constexpr PortId wired_port(InstanceId object, PortId port) {
  static_assert(port_abandon.value < 8 && limits::instances_count_max * 8 < 0xF000);
  return PortId{static_cast<std::uint16_t>(object.value * 8 + port.value)};
}

/// The number by which the DApp's code knows the object. The wire may lead to a successor.
constexpr InstanceId wired_object(PortId port) {
  return InstanceId{static_cast<std::uint16_t>(port.value / 8)};
}

}  // namespace dapp
}  // namespace parley
