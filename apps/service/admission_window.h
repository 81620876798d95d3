// SPDX-License-Identifier: Apache-2.0
//
// How many bytes of calls a node keeps in flight. Calls beyond what the cluster completes in about
// a tenth of a second would only queue in front of links and disks, where they delay heartbeats.
//
// The rule is that of delay-based congestion control, as in FAST TCP: each answer scales the window
// by the ratio of the target latency to the measured one, and adds a little. That addition is
// relatively larger for a small window, so the nodes that share a bottleneck converge to equal
// ones. The window starts small, because one burst that is too large for a thin link causes an
// election.
#pragma once

#include <cstddef>
#include <optional>

#include "core/base/duration.h"

namespace parley {

class AdmissionWindow {
 public:
  static constexpr std::size_t bytes_min = std::size_t{8} << 10;
  static constexpr std::size_t bytes_max = std::size_t{16} << 20;
  /// Every call counts this much more, so that the window also limits small, expensive calls.
  static constexpr std::size_t call_overhead = std::size_t{4} << 10;
  static constexpr Duration queueing_target = 100ms;

  /// One call in flight.
  struct Ticket {
    std::size_t cost = 0;
    std::size_t in_flight = 0;    ///< When it was sent, itself included.
    std::size_t round_trips = 1;  ///< One for each piece of a large method.
    Duration sent_at{};
  };

  explicit AdmissionWindow(std::size_t calls_max) : calls_max_(calls_max) {}

  /// The last call may exceed the window, so that no call is too large for it.
  bool has_room() const { return in_flight_ < bytes_ && calls_ < calls_max_; }
  std::size_t bytes() const { return bytes_; }
  /// The size up to which a caller should combine commands into one call. Heartbeats wait behind a
  /// call on a link, so it is what the cluster completes in a small part of an election timeout.
  std::size_t batch_bytes_max() const { return batch_bytes_; }

  Ticket begin(std::size_t call_size, Duration now);
  /// Adapts the window to a call that succeeded. `disk_delay` is latency that slow syncs explain.
  void measure(const Ticket& ticket, std::size_t reply_size, Duration disk_delay, Duration now);
  /// Shrinks the window if a call was slow before it failed. The load may have caused that.
  void measure_failure(const Ticket& ticket, Duration disk_delay, Duration now);
  void end(const Ticket& ticket);

 private:
  Duration target(Duration disk_delay) const;
  std::size_t fitting_batch(const Ticket& ticket, Duration latency, Duration disk_delay) const;

  std::size_t calls_max_;
  std::size_t calls_ = 0;
  std::size_t bytes_ = 2 * bytes_min;
  std::size_t batch_bytes_ = bytes_min / 2;
  std::size_t in_flight_ = 0;
  std::size_t mean_reply_size_ = 0;
  std::optional<Duration> idle_latency_;  ///< Of a call that meets no queue.
};

}  // namespace parley
