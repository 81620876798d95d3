// SPDX-License-Identifier: Apache-2.0
//
// Loopback ports for the servers that tests and benchmarks start.
#pragma once

#include <string>

namespace parley::support {

/// Returns "127.0.0.1:PORT". The port stays bound, without a listener, until this program ends, so
/// the kernel assigns it to no other socket. A server that sets SO_REUSEADDR can listen on it.
std::string free_address();

}  // namespace parley::support
