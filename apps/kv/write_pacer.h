// SPDX-License-Identifier: Apache-2.0
//
// Keeps one batch of small writes in flight while the disk is what they wait for. A second batch
// could not be synced before the first anyway. Many small ones fill the leader's window, reach the
// members during different syncs, and then take two syncs or more.
//
// If calls take much longer than a sync, the network or the CPU is the limit, and batches should
// overlap. The pacer then pauses. It only ever delays a write. Pure.
#pragma once

#include <algorithm>

#include "apps/service/commit_delay.h"

namespace parley::resp {

class WritePacer {
 public:
  /// The duration of this node's syncs. Nothing is delayed while it is unknown.
  void set_sync_time(Duration sync) { sync_ = sync; }

  void on_write(Duration now) { delay_.on_write(now); }
  void on_sent(Duration now) {
    sent_at_ = now;
    if (!is_active(now)) unpaced_at_ = now;
  }
  void on_answered(std::size_t writes, Duration took, Duration now) {
    delay_.on_committed(writes, std::min(took, 2 * sync_), now);
    if (now - took <= unpaced_at_) return;
    // Writers that return form one group, so none of them waits for the call of another.
    const Duration took_max = delay_.writers_return() ? 3 * sync_ : 3 * sync_ / 2;
    slow_calls_ = took > took_max ? slow_calls_ + 1 : 0;
    if (slow_calls_ < slow_calls_max) return;
    slow_calls_ = 0;
    paused_until_ = now + pause;
  }

  /// How much longer the waiting writes are held, unless a write or an answer arrives.
  Duration remaining(bool has_call_in_flight, Duration now) const {
    if (!is_active(now)) return {};
    if (!has_call_in_flight) return delay_.remaining(now);
    return std::max(sent_at_ + 3 * sync_ - now, Duration{});
  }

 private:
  static constexpr int slow_calls_max = 8;
  static constexpr Duration pause = 2s;
  /// A slower disk is faulty. The other members may well commit without it.
  static constexpr Duration sync_max = 50ms;

  bool is_active(Duration now) const {
    return sync_ >= CommitDelay::sync_min && sync_ <= sync_max && now >= paused_until_;
  }

  CommitDelay delay_;
  Duration sync_{};
  Duration sent_at_{};
  Duration unpaced_at_{};  ///< Calls up to then say nothing about pacing.
  Duration paused_until_{};
  int slow_calls_ = 0;
};

}  // namespace parley::resp
