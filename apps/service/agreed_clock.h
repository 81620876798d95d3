// SPDX-License-Identifier: Apache-2.0
//
// The time that one node stamps commands with. It is always the node's monotonic clock plus an
// offset, so a jump of the wall clock has no direct effect. The offset follows the median of the
// members' wall clocks while a majority of them lie within skew_max of each other, and otherwise
// stays as it is.
//
// Nodes exchange reports outside the log. A report bounds the difference between two monotonic
// clocks from below, and its echo bounds it from above, so a delayed report makes a peer's clock
// uncertain and never wrong. Monotonic clocks are assumed to be right within drift_max.
// Pure: the caller reads the clocks and moves the reports.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/base/codec.h"
#include "core/base/duration.h"
#include "core/base/principal_set.h"

namespace parley {

/// Where a node's time comes from, in the order of increasing trust.
enum class TimeSource : std::uint8_t {
  Unknown,      ///< Too few members have reported. Nothing may be stamped.
  Provisional,  ///< No agreement since the cluster started: counted on from the logged time.
  Holdover,     ///< Counted on from an earlier agreement, or taken from a peer.
  Agreed,       ///< A majority of the members' wall clocks agree.
};

/// One node's clocks, read at the same moment.
struct ClockReading {
  Duration monotonic{};
  Duration wall{};  ///< Since 1970.
};

struct ClockReport {
  std::uint64_t incarnation = 0;  ///< The sender's; random, not 0.
  ClockReading reading{};
  TimeSource source = TimeSource::Unknown;
  Duration time{};  ///< The sender's time at that reading; 0 if a gateway has not checked it.
  /// The receiver's incarnation as the sender knows it, 0 if it does not; and a lower bound of the
  /// receiver's monotonic clock minus the sender's.
  std::uint64_t echo_incarnation = 0;
  Duration echo_lead{};
};

void write_clock_report(Writer& out, const ClockReport& report);
/// Total; a malformed one fails the reader.
ClockReport read_clock_report(Reader& in);

/// Tests remove one safety rule at a time to show that it is needed.
enum class ClockMutation : std::uint8_t {
  None,
  MinorityAgrees,
  IgnoresSkewMax,
  FallsBackToOwnClock,
  StartsFromOwnClock,
  IgnoresDelay,
};

class AgreedClock {
 public:
  static constexpr Duration report_interval = 500ms;
  static constexpr Duration report_age_max = 3s;
  /// How long a majority that disagrees waits for the other members before it goes on without them.
  static constexpr Duration start_wait = 1s;
  static constexpr std::int64_t drift_max_inverse = 1'000;  ///< 1 ms per second.

  AgreedClock(PrincipalId self, std::uint64_t incarnation, Duration skew_max,
              ClockMutation mutation = ClockMutation::None)
      : self_(self), incarnation_(incarnation), skew_max_(skew_max), mutation_(mutation) {}

  /// `monotonic`: any moment after the report arrived.
  void receive(PrincipalId peer, const ClockReport& report, Duration monotonic);
  /// Chooses the offset. `logged`: the time in this node's replica, 0 if there is none.
  void update(const ClockReading& now, const PrincipalSet& members, Duration logged);
  /// The same for the gateway of Byzantine replicas, which believes only 2f + 1 of them together.
  /// Until they first agree, its own wall clock gives a provisional time, up to the time that
  /// f + 1 replicas have reached. `heard`: the replicas that run, also with a release that reports
  /// no clock.
  void update_gateway(const ClockReading& now, const PrincipalSet& replicas,
                      const PrincipalSet& heard);
  ClockReport report_for(PrincipalId peer, const ClockReading& now) const;
  /// Whether this node or a peer waits for its first time, so that reports should be sent often.
  bool is_starting(Duration monotonic) const;

  TimeSource source() const { return source_; }
  /// Meaningless while the source is Unknown.
  Duration time_at(Duration monotonic) const { return monotonic + offset_; }
  /// For a Byzantine replica: the latest of its own time and those of these gateways. They have
  /// checked theirs against the replicas, so a slow wall clock here need not delay their calls.
  Duration latest_time_at(Duration monotonic, const PrincipalSet& gateways) const;
  /// This node's wall clock minus its time, at the last update; 0 while the source is Unknown.
  Duration skew() const { return skew_; }
  bool own_clock_agrees() const {
    return source_ == TimeSource::Agreed && std::chrono::abs(skew_) <= skew_max_;
  }

 private:
  struct Peer {
    ClockReport report{};
    Duration received_at{};
    Duration lead_min{};  ///< Of its monotonic clock over this node's, at received_at.
  };
  /// Bounds of a peer's monotonic clock minus this node's.
  struct Lead {
    Duration min;
    Duration max;
    Duration middle() const { return min + (max - min) / 2; }
  };

  std::optional<Lead> lead_of(const Peer& peer, Duration monotonic) const;
  std::vector<Duration> wall_offsets(const ClockReading& now, const PrincipalSet& members) const;
  bool adopt_median(const std::vector<Duration>& walls, std::size_t needed);
  void follow_peers(Duration monotonic);
  void start_provisionally(const ClockReading& now, const PrincipalSet& members,
                           std::size_t measured, Duration logged);

  PrincipalId self_;
  std::uint64_t incarnation_;
  Duration skew_max_;
  ClockMutation mutation_;
  std::map<PrincipalId, Peer> peers_;
  TimeSource source_ = TimeSource::Unknown;
  Duration offset_{};
  Duration skew_{};
  std::optional<Duration> majority_heard_at_;
  bool is_gateway_ = false;
  std::optional<Duration> offset_max_;  ///< That f + 1 replicas had reached when last measured.
};

}  // namespace parley
