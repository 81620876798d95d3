// SPDX-License-Identifier: Apache-2.0
//
// "unix:PATH", which a client port may have in place of "host:port".
#pragma once

#include <string>
#include <string_view>

namespace parley {

inline constexpr std::string_view unix_address_prefix = "unix:";

/// "unix:6379" is a port of a host with that name.
inline bool is_unix_address(std::string_view address) {
  return address.starts_with(unix_address_prefix) &&
         address.find_first_not_of("0123456789", unix_address_prefix.size()) != std::string::npos;
}

/// Precondition: is_unix_address.
inline std::string socket_path_of(std::string_view address) {
  return std::string{address.substr(unix_address_prefix.size())};
}

}  // namespace parley
