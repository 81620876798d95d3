// SPDX-License-Identifier: Apache-2.0
//
// The messages with which nodes check each other's health: a ping, and a reply with one report
// per instance. They travel over the links between statements and never reach a Machine. They
// carry no MAC of their own, and decide readiness only.
//
//   heartbeat = 0xFF to:varint stamp:u64 is_reply:flag count:varint report*
//   report    = instance:u16 available:flag leads:flag term:varint committed:varint
//               quorum_age_ms+1:varint members recovering:flag
#pragma once

#include <optional>
#include <vector>

#include "core/base/duration.h"
#include "core/kernel/frame.h"

namespace parley {

struct InstanceReport {
  InstanceId instance{};
  bool available = false;  ///< The node runs, votes, and its disk completes writes.
  bool leads = false;
  std::uint64_t term = 0;
  std::uint64_t committed = 0;
  /// How long ago the node itself last had an answer from a quorum. Whole milliseconds.
  std::optional<Duration> quorum_age{};
  PrincipalSet members{};
  bool recovering = false;  ///< The node restores lost data from its peers, and does not vote yet.
  friend bool operator==(const InstanceReport&, const InstanceReport&) = default;
};

struct HealthMessage {
  PrincipalId to{};         ///< A multicast link delivers it to other nodes too.
  std::uint64_t stamp = 0;  ///< The steady clock of the node that pings. The reply repeats it.
  bool is_reply = false;
  std::vector<InstanceReport> reports{};
  friend bool operator==(const HealthMessage&, const HealthMessage&) = default;
};

/// In place of a statement's frame version.
inline constexpr std::uint8_t heartbeat_mark = 0xFF;

inline bool is_heartbeat(ByteView frame) {
  return !frame.empty() && frame.front() == heartbeat_mark;
}

Frame encode_heartbeat(const HealthMessage& heartbeat);
/// Accepts any bytes. Principals at or above `principals_count` are refused.
std::optional<HealthMessage> decode_heartbeat(ByteView frame, std::uint32_t principals_count);

}  // namespace parley
