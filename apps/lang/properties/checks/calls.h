// SPDX-License-Identifier: Apache-2.0
//
// Calls between a component and its protocol, with MOMMIE values as their arguments, and the
// conversion from and to the bytes of the protocol's ports (core/api/agent_ports.h).
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "apps/lang/properties/checks/checks.h"

namespace parley::checks {

struct Call {
  std::uint32_t component = 0;
  std::uint32_t method = 0;  ///< In Checks::methods.
  mommie::Value::List arguments{};
  bool refused = false;  ///< The application answered this upcall with false.
  friend bool operator==(const Call&, const Call&) = default;
};

/// The checks store each number of a set separately, so they cannot follow a larger one.
inline constexpr std::uint64_t set_members_max = std::uint64_t{1} << 20;

/// The calls in the bytes of a port: one, or one per number for a NAME_each port. Returns nothing
/// if the bytes are malformed, a set exceeds set_members_max, or a number exceeds 63 bits.
std::optional<std::vector<Call>> read_calls(const Checks& checks, std::uint32_t component,
                                            std::uint32_t method, bool each, ByteView arguments);

/// The bytes for the method's plain port.
Bytes write_arguments(const Checks& checks, const Call& call);

/// The arguments of the call that a member of the method's history stands for.
mommie::Value::List arguments_of(const Method& method, const mommie::Value& member);

/// `Forward(3, c2)`. `names` holds the names of the components by their numbers.
std::string call_text(const Checks& checks, const Call& call, std::span<const std::string> names);

}  // namespace parley::checks
