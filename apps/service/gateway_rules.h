// SPDX-License-Identifier: Apache-2.0
//
// How the gateway of a Byzantine backend behaves. Its host appends this to encode_host_clock. It is
// an input of the machine, so that a trace replays under the rules that it was recorded with.
#pragma once

#include <cstdint>

namespace parley {

enum class GatewayRules : std::uint8_t {
  FixedTimeouts = 0,  ///< As in release 0.2.0, whose hosts append nothing.
  FollowsProgress = 1,
  TrustsOneReplica = 2,  ///< A seeded bug for the simulator: one replica's events are believed.
};

/// A second base class of a gateway's machine. A position counts the methods in the log.
class GatewayFeed {
 public:
  /// Of the latest call that the replicas have answered.
  virtual std::uint64_t answered_position() const = 0;
  /// The gateway has read the events up to here.
  virtual std::uint64_t followed_position() const = 0;

 protected:
  ~GatewayFeed() = default;
};

}  // namespace parley
