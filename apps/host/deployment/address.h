// SPDX-License-Identifier: Apache-2.0
//
// "host:port" as deployments write it. Names are not looked up here.
#pragma once

#include <string>
#include <string_view>

namespace parley {

struct PrincipalEntry;

/// What is wrong with it, in a few words; empty when nothing is.
std::string address_fault(std::string_view address);

/// The part before the port. An IPv6 address keeps its brackets.
std::string_view host_of(std::string_view address);

/// The rest after host_of: the colon and the port.
std::string port_suffix(std::string_view address);

/// Whether the host is 0.0.0.0 or [::], which stand for every interface of a machine.
bool has_wildcard_host(std::string_view address);

/// Whether the host is localhost, [::1] or in 127.0.0.0/8.
bool has_loopback_host(std::string_view address);

/// Where a client connects to `listener`, which is the principal's `metrics` or `resp`. A wildcard
/// host is replaced by the host of the principal's `address`.
std::string reachable_address(const PrincipalEntry& principal, std::string_view listener);

}  // namespace parley
