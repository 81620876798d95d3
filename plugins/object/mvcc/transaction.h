// SPDX-License-Identifier: Apache-2.0
//
// Runs one request of etcd's KV service: a range, a put, a deletion or a transaction. The request
// takes effect entirely or not at all, and all its changes share one revision.
#pragma once

#include "plugins/object/mvcc/state.h"

namespace parley::mvcc {

/// What the requests of one method may use, and have used.
struct Allowance {
  std::uint64_t quota = UINT64_MAX;
  std::uint64_t work = 0;  ///< In keys that were looked at.

  /// A reply is copied several times on its way, and must not exhaust the node's memory.
  std::size_t reply_size_max() const {
    return std::clamp<std::uint64_t>(quota / 8, std::uint64_t{8} << 20, std::uint64_t{128} << 20);
  }
  bool has_room(const State& state, std::uint64_t bytes) const {
    return state.charged_bytes() + bytes <= quota;
  }
};

/// Writes the response without its header. After an error, `response` has no meaning.
Code run_operation(const Operation& operation, State& state, Allowance& allowance,
                   std::string& response);

}  // namespace parley::mvcc
