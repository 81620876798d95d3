// SPDX-License-Identifier: Apache-2.0
//
// Decides whether a gateway delays its next call for the clients that it has just answered. Clients
// that wait for their replies would otherwise split into groups that take turns, and each group
// would pay for a round of signatures and syncs. The delay ends as soon as they are back. If they
// do not come back, as under a load with a fixed rate, it is tried less and less often.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/codec.h"
#include "core/base/duration.h"

namespace parley {

class BatchDelay {
 public:
  /// Takes the sizes of the methods that were answered and that are queued. Returns the longest
  /// time to wait, if a delay begins.
  std::optional<Duration> begin(std::size_t answered_bytes, std::size_t queued_bytes) {
    const std::size_t bytes = answered_bytes + queued_bytes;
    if (is_waiting() || answered_bytes == 0 || bytes < bytes_min || bytes > bytes_max)
      return std::nullopt;
    if (calls_to_skip_ > 0) {
      --calls_to_skip_;
      return std::nullopt;
    }
    expected_bytes_ = bytes - answered_bytes / 16;
    return std::min(delay_min + static_cast<std::int64_t>(answered_bytes) * delay_per_byte,
                    delay_max);
  }

  void on_queued(std::size_t queued_bytes) {
    if (!is_waiting() || queued_bytes < expected_bytes_) return;
    expected_bytes_ = 0;
    // One success does not undo a series of timeouts, because a size can match by chance.
    backoff_ /= 2;
  }

  void on_timeout() {
    if (std::exchange(expected_bytes_, 0) == 0) return;
    calls_to_skip_ = std::exchange(backoff_, std::min(4 * backoff_ + 1, backoff_max));
  }

  bool is_waiting() const { return expected_bytes_ > 0; }

  /// Writes nothing in the initial state.
  void encode(Writer& out) const {
    if (expected_bytes_ + calls_to_skip_ + backoff_ == 0) return;
    for (const std::size_t number : {expected_bytes_, calls_to_skip_, backoff_}) out.varint(number);
  }

 private:
  /// A light load is not delayed, and a larger call gains little from growing further.
  static constexpr std::size_t bytes_min = std::size_t{2} << 10;
  static constexpr std::size_t bytes_max = std::size_t{512} << 10;
  static constexpr Duration delay_min = 3ms;
  static constexpr Duration delay_per_byte = 40ns;
  static constexpr Duration delay_max = 8ms;
  static constexpr std::size_t backoff_max = 32;

  std::size_t expected_bytes_ = 0;
  std::size_t calls_to_skip_ = 0;
  std::size_t backoff_ = 0;
};

}  // namespace parley
