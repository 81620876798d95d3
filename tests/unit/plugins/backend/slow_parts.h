// SPDX-License-Identifier: Apache-2.0
//
// Slow links and slow hosts for a Cluster, in virtual time.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/api/node_delays.h"

namespace parley::testing {

/// One direction of a connection, which delivers in order.
struct SlowLink {
  std::int64_t bytes_per_second = 0;
  Duration latency{};
  Duration free_at{};

  /// When a message arrives that is sent at `now`.
  Duration carry(std::size_t bytes, Duration now) {
    const Duration on_wire = Duration{1s} * static_cast<std::int64_t>(bytes) / bytes_per_second;
    free_at = std::max(free_at, now) + on_wire;
    return free_at + latency;
  }
};

/// What the driver does with a node's output: it holds it behind syncs and long steps, and
/// reports the delay.
struct SlowHost {
  Duration sync{};  ///< How long a sync takes.
  Duration slow_since{};
  Duration synced_at{};  ///< When all that was written is durable.
  Duration step_began{};
  Duration step_ends{};
  Duration sync_reported{};

  /// What is written during a sync is the next batch.
  void write(Duration now) {
    if (synced_at - sync <= now) synced_at = std::max(synced_at, now) + sync;
    if (sync == Duration{} && sync_reported > Duration{}) recovered_ = true;
  }
  /// Called once every period.
  std::optional<DelayReport> report(Duration now) {
    const bool busy = now < step_ends && now - step_began >= DelayReport::period;
    const bool syncing = now < synced_at && sync >= DelayReport::period;
    if (!busy && !syncing && !std::exchange(recovered_, false)) return std::nullopt;
    sync_reported = syncing ? std::min(sync, now - slow_since) : Duration{};
    return DelayReport{.busy = busy ? now - step_began : Duration{},
                       .sync = sync_reported,
                       .sustained = syncing && sync >= 100ms && now - slow_since >= 500ms};
  }

 private:
  bool recovered_ = false;
};

}  // namespace parley::testing
