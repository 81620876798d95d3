// SPDX-License-Identifier: Apache-2.0
//
// Wraps the attempts of one blocking command in PARLEY.WAIT, so that the object records the client
// and an attempt that is delayed takes no job for a client that has left.
//
// An attempt names the latest revision that the node knew while the client was connected. If the
// keys were empty then, it takes nothing: the object answers READY, and the node checks its client
// before it tries again. A busy queue changes during every round trip, so an attempt for keys that
// had an element is valid for a short time regardless. Each READY doubles that time. Pure.
#pragma once

#include <string>

#include "apps/kv/session_host.h"

namespace parley::resp {

/// The arguments of PARLEY.WAIT.
struct WaitTerms {
  std::int64_t lease_ms = 0;  ///< Negative: the object only forgets the client.
  std::int64_t revision = 0;
  std::int64_t fresh_until_ms = 0;

  Words wrap(std::uint64_t life, std::uint64_t client, const Words& words) const;
};

class WaitTicket {
 public:
  static constexpr Duration fresh_time_min = 50ms;
  /// It ends long before a client is told that the outcome is unknown.
  static constexpr Duration fresh_time_max(Duration request_timeout) { return request_timeout / 4; }
  static constexpr Duration lease_max = 120s;
  /// A client that stays parked for this long makes an attempt, which renews its lease.
  static constexpr Duration renewal_interval = lease_max / 2;
  /// A client that waits behind those of another node tries again this often.
  static constexpr Duration behind_interval = Waiters::yield_time;
  /// Such a client stays blocked for at least this long, unless it has found its keys empty.
  static constexpr Duration behind_lease = 5 * behind_interval;

  WaitTicket(const PortFacts& facts, std::uint64_t client, const BlockingCommand& command);

  /// Whether the last `wrap` asked for a lease, so that the object may have recorded the client.
  bool is_used() const { return is_used_; }
  /// The words of the next attempt. `words` is the command, perhaps for some of its keys.
  Words wrap(const Words& words, SessionHost& host);
  static bool is_behind(const CommandReply& reply);
  /// Whether the reply is READY, which this then remembers for the next attempt.
  bool take_ready(const CommandReply& reply);
  /// Whether so many attempts in a row came too late that the command should fail.
  bool is_exhausted() const;
  /// The words that make the object forget the client.
  Words cancellation(const Words& words) const;

 private:
  Duration fresh_time() const;

  const PortFacts& facts_;
  std::uint64_t client_;
  std::uint32_t database_;
  bool consumes_;
  std::int64_t revision_ = 0;
  std::uint32_t late_attempts_ = 0;
  bool is_used_ = false;
};

}  // namespace parley::resp
