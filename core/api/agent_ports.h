// SPDX-License-Identifier: Apache-2.0
//
// The methods of an agent machine's protocols as ports: callbacks are inputs, upcalls outputs,
// each in the order of the protocols. One that takes a single int has a second port behind all
// others, NAME_each, whose value is an encoded IntegerSet: the method with each of its numbers.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/agent.h"
#include "core/base/assert.h"

namespace parley {

// What components say to each other. Where no Oracle admits them, tokens say what their sender is.
//   token = level:u8 [digest of the HierarchyShape:u32] bytes:rest
//   greeting = level:u8 epoch:varint
inline constexpr StatementType type_token{1};
inline constexpr StatementType type_greeting{2};  ///< "I am here, and this is how I know us."

/// The component goes for good: a Submit without a value, answered once the others know.
inline constexpr PortId port_leave{0xFFF2};

struct MethodPort {
  std::size_t protocol = 0;
  std::uint16_t method = 0;
  bool each = false;
  std::string name{};                        ///< With several protocols PROTOCOL.METHOD.
  const ProtocolMethod* declared = nullptr;  ///< By the protocol, which outlives this.
};
using MethodPorts = std::vector<MethodPort>;  ///< By PortId.

struct AgentPorts {
  MethodPorts inputs{};
  MethodPorts outputs{};

  explicit AgentPorts(const Protocols& protocols);
  static PortId port_of(const MethodPorts& ports, std::size_t protocol, std::uint16_t method,
                        bool each);
};

namespace detail {

template <class Methods>
MethodPorts method_ports(const Protocols& protocols, Methods&& methods) {
  MethodPorts ports;
  for (const bool each : {false, true}) {
    for (std::size_t protocol = 0; protocol < protocols.size(); ++protocol) {
      const std::string prefix =
          protocols.size() > 1 ? std::string{protocols[protocol]->name()} + '.' : std::string{};
      std::uint16_t number = 0;
      for (const ProtocolMethod& method : methods(*protocols[protocol])) {
        const bool takes_int =
            method.parameters.size() == 1 && method.parameters[0] == std::string_view{"int"};
        if (!each || takes_int) {
          ports.push_back(
              {protocol, number, each, prefix + method.name + (each ? "_each" : ""), &method});
        }
        ++number;
      }
    }
  }
  return ports;
}

}  // namespace detail

inline AgentPorts::AgentPorts(const Protocols& protocols)
    : inputs(detail::method_ports(protocols,
                                  [](const Protocol& protocol) { return protocol.callbacks(); })),
      outputs(detail::method_ports(protocols,
                                   [](const Protocol& protocol) { return protocol.upcalls(); })) {}

inline PortId AgentPorts::port_of(const MethodPorts& ports, std::size_t protocol,
                                  std::uint16_t method, bool each) {
  const auto found = std::find_if(ports.begin(), ports.end(), [&](const MethodPort& port) {
    return port.protocol == protocol && port.method == method && port.each == each;
  });
  PARLEY_ASSERT(found != ports.end() && "the protocol made a call that it does not declare");
  return PortId{static_cast<std::uint16_t>(found - ports.begin())};
}

}  // namespace parley
