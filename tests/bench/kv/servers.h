// SPDX-License-Identifier: Apache-2.0
//
// Servers that bench_kv runs as copies of itself. Each returns only if it fails.
#pragma once

#include <chrono>
#include <string>
#include <vector>

namespace parley::bench {

/// A node of the floor, which is the leader if it has followers.
void serve_floor(const std::string& log, const std::string& address,
                 const std::vector<std::string>& followers);

/// Forwards the connections at `address` to `target`, and delays each direction.
void serve_relay(const std::string& address, const std::string& target,
                 std::chrono::microseconds delay);

}  // namespace parley::bench
