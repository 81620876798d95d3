// SPDX-License-Identifier: Apache-2.0
//
// Follows one replica's log on disk: how large its next snapshot will be, how much that snapshot
// would free, and whether one is due to keep a restart short. The backend itself only counts the
// bytes of its log. Pure.
#pragma once

#include <algorithm>
#include <optional>

#include "apps/text/minus_or_zero.h"
#include "core/api/checkpoint.h"

namespace parley {

class SnapshotSchedule {
 public:
  static constexpr Duration work_min = 250ms;
  /// Several times the cost of writing a byte of a snapshot, so snapshots take a small share.
  static constexpr Duration work_per_byte = 40ns;
  static constexpr std::uint64_t deleted_min = std::uint64_t{8} << 20;

  struct Reading {
    CompactionStatus stored{};
    std::optional<std::uint64_t> state{};  ///< The object's size, if it keeps count.
    bool stores_only_state = true;         ///< False: a snapshot may be larger than `state`.
    std::uint64_t snapshots = 0;           ///< Completed since the node started.
    Duration work{};                       ///< Spent on applying entries since the node started.
    std::uint64_t measured_bound = UINT64_MAX;  ///< Of a state that keeps no count.
  };

  void observe(const Reading& reading) {
    const std::uint64_t state = reading.state.value_or(0);
    if (reading.snapshots != last_.snapshots) {
      work_covered_ = before_snapshot_.work;
      state_peak_ = before_snapshot_.state.value_or(0);
    }
    if (reading.stored.written == 0 || reading.snapshots != last_.snapshots)
      before_snapshot_ = reading;
    // A node that has restarted knows the earlier size only from its snapshot.
    if (reading.snapshots == 0) state_peak_ = std::max(state_peak_, reading.stored.snapshot);
    state_peak_ = std::max(state_peak_, state);
    last_ = reading;
  }

  bool is_running() const { return last_.stored.written > 0; }
  bool knows_size() const { return last_.state && last_.stores_only_state; }
  /// A state of unknown size is assumed to grow no faster than its log.
  std::uint64_t next_bytes() const {
    const std::uint64_t bound = knows_size() ? 0 : std::min(stored_bytes(), last_.measured_bound);
    const std::uint64_t begun = is_running() ? before_snapshot_.state.value_or(0) : 0;
    return std::max({last_.state.value_or(0), bound, begun}) + last_.stored.tail;
  }
  /// What the snapshot in progress, or else the next one, has yet to write.
  std::uint64_t remaining_bytes() const {
    return minus_or_zero(next_bytes(), last_.stored.written);
  }
  /// The most that a snapshot would free.
  std::uint64_t garbage_bytes() const { return last_.stored.log + deleted_bytes(); }

  bool is_due() const {
    const auto size = static_cast<Duration::rep>(std::min(next_bytes(), stored_bytes()));
    return last_.work - work_covered_ >= work_min + size * work_per_byte ||
           deleted_bytes() > std::max(last_.state.value_or(0), deleted_min);
  }

 private:
  std::uint64_t stored_bytes() const { return last_.stored.snapshot + last_.stored.log; }
  std::uint64_t deleted_bytes() const { return state_peak_ - last_.state.value_or(state_peak_); }

  Reading last_;
  Reading before_snapshot_;  ///< The last one while no snapshot was in progress.
  Duration work_covered_{};
  std::uint64_t state_peak_ = 0;  ///< Since the last snapshot began.
};

}  // namespace parley
