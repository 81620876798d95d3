// SPDX-License-Identifier: Apache-2.0
//
// An optional extension of backends, which the object engine finds by dynamic_cast. A backend that
// derives from DirectBackend takes a whole call in one step, in place of a pull, an invoke and a
// push. The engine uses those three for other backends, and for calls that this one declines.
#pragma once

#include <cstdint>

#include "core/api/effects.h"

namespace parley {

struct DirectCall {
  /// The Reply carries the Outcome of a push. A replica that took a read and cannot serve it may
  /// also answer Preempted, with the owner to which the engine then forwards the call.
  RequestId request{};
  SharedBytes method{};
  bool only_reads = false;  ///< Object::reads_only of the method.
  /// The read has to see what was committed when it arrived, but not what was only pushed by then.
  bool skips_uncommitted = false;
  /// If it is not 0, a replica that does not lead may answer the read. The number is equal for all
  /// calls between two restarts of this node and differs otherwise, so that the backend can
  /// recognise a late answer to a request from before a restart.
  std::uint64_t life = 0;
  /// The call should not time out while the log makes progress, because the engine would then
  /// append its method once more.
  bool follows_progress = false;
};

/// A second base class of a backend's Machine.
class DirectBackend {
 public:
  virtual ~DirectBackend() = default;
  /// Whether a pull would succeed at once.
  virtual bool takes_calls() const = 0;
  /// Whether this replica takes a read with a `life` although takes_calls() is false.
  virtual bool takes_follower_reads() const { return false; }
  /// One step of the Machine. Precondition: one of the two functions above admits the call.
  virtual void step_call(DirectCall call, Effects& effects) = 0;
};

}  // namespace parley
