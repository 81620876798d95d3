// SPDX-License-Identifier: Apache-2.0
//
// Digests of the results that one replica has computed for the latest committed calls. A call is
// named by what makes it happen once: its session and sequence, or its client's id. Other methods
// have no name, and leave no digest. Nothing here is stored or part of a snapshot.
#pragma once

#include <deque>
#include <optional>
#include <unordered_map>

#include "core/api/call.h"
#include "core/objects/large_values.h"

namespace parley {

using CallName = std::uint64_t;

CallName name_of_call(SessionCall call);
/// An object may defer a call with an empty result, and give the same id its real result later.
CallName name_of_call(const ClientCallId& id, ByteView result);

class CallResults {
 public:
  /// Several times what the nodes of a cluster have in flight.
  static constexpr std::size_t calls_max = 16'384;

  /// Some copy of the state has applied the method of a SessionObject, perhaps speculatively.
  void on_apply(ByteView method, ByteView result);
  /// The latest application of the method was the committed one. Returns the call that it answered.
  std::optional<CallName> on_commit(ByteView method);

  std::optional<std::uint64_t> digest_of(CallName call) const;

 private:
  struct Applied {
    CallName name;
    std::uint64_t digest;
  };

  std::unordered_map<CallName, Applied> applied_;  ///< By the name for an empty result.
  std::unordered_map<CallName, std::uint64_t> committed_;
  std::deque<CallName> order_;  ///< Of `committed_`; the oldest is first.
};

}  // namespace parley
