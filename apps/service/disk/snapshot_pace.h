// SPDX-License-Identifier: Apache-2.0
//
// Decides how much of a running snapshot the node orders. The backend already writes it twice as
// fast as its log grows. More than that competes with clients for the disk and the processor, so
// the full pace applies only while no client writes, or while space is short. Pure.
#pragma once

#include <algorithm>
#include <utility>

#include "apps/service/disk/snapshot_schedule.h"

namespace parley {

class SnapshotPace {
 public:
  static constexpr Duration full_time_per_byte = 20ns;
  static constexpr std::uint64_t order_bytes_max = std::uint64_t{1} << 20;

  struct Reading {
    Duration now{};
    std::uint64_t log_bytes = 0;  ///< It changes when clients write.
    Duration work{};              ///< Spent on applying entries since the node started.
    bool is_short_of_space = false;
  };

  /// Returns the bytes to order now.
  std::uint64_t advance(const Reading& reading) {
    const Reading last = std::exchange(last_, reading);
    if (reading.log_bytes != last.log_bytes) busy_until_ = reading.now + busy_period;
    const Duration elapsed = reading.now - last.now;
    Duration::rep earned = elapsed / full_time_per_byte;
    if (reading.is_short_of_space) {
      earned *= 4;
    } else if (reading.now < busy_until_) {
      // Expensive entries speed it up, so that it ends before their work makes the next one due.
      const Duration work = std::max(reading.work - last.work, Duration{});
      earned = elapsed / busy_time_per_byte + work / SnapshotSchedule::work_per_byte;
    }
    credit_ = std::min(credit_ + static_cast<std::uint64_t>(earned), order_bytes_max);
    return credit_ < order_bytes_min ? 0 : std::exchange(credit_, 0);
  }

 private:
  static constexpr Duration busy_time_per_byte = 200ns;
  static constexpr Duration busy_period = 100ms;
  /// A backend rounds an order up to whole parts, so smaller orders would exceed the pace.
  static constexpr std::uint64_t order_bytes_min = std::uint64_t{56} << 10;

  Reading last_;
  Duration busy_until_{};
  std::uint64_t credit_ = 0;
};

}  // namespace parley
