// SPDX-License-Identifier: Apache-2.0
//
// When a node begins the next comparison of an object's replicas. Time is an argument.
#pragma once

#include <algorithm>
#include <optional>

#include "core/base/duration.h"
#include "core/base/principal_set.h"

namespace parley {

class ComparisonSchedule {
 public:
  /// The interval is at least this many times what a replica takes to digest its state.
  static constexpr int cost_factor = 100;
  static constexpr Duration idle_interval = 3600s;
  /// A mark ends an open branch, as any write does, so it waits this long for the push.
  static constexpr Duration branch_wait = 30s;

  struct Situation {
    Duration interval{};  ///< [check] compare_every.
    Duration cost{};
    bool has_writes = false;
    PrincipalSet unchecked{};  ///< Replicas that have restarted, or missed the latest comparison.
    Duration yield{};          ///< How long this node lets other nodes go first.
  };

  /// The interval counts from the latest call.
  void restart(Duration now) {
    since_ = now;
    due_since_.reset();
  }
  void on_attempt() { attempts_ = std::min(attempts_ + 1, doublings_max); }
  void on_branch(Duration now, bool is_open) { branch_until_ = is_open ? now + branch_wait : now; }

  bool is_due(Duration now, const Situation& situation) {
    if (!unchecked_.includes(situation.unchecked)) attempts_ = 0;
    unchecked_ = situation.unchecked;
    if (situation.interval == Duration{} || now - since_ < wait_in(situation)) {
      due_since_.reset();
      return false;
    }
    due_since_ = due_since_.value_or(now);
    const Duration late = now - *due_since_;
    return late >= situation.yield && (now >= branch_until_ || late >= branch_wait);
  }

 private:
  static constexpr int doublings_max = 12;

  Duration wait_in(const Situation& situation) const {
    const Duration busy = std::max(situation.interval, cost_factor * situation.cost);
    const Duration periodic = situation.has_writes ? busy : std::max(busy, idle_interval);
    if (situation.unchecked.empty()) return periodic;
    const Duration prompt = std::max<Duration>(2s, 10 * situation.cost);
    return std::min(periodic, prompt * (1 << attempts_));
  }

  Duration since_{};
  std::optional<Duration> due_since_;
  Duration branch_until_{};
  PrincipalSet unchecked_;
  int attempts_ = 0;  ///< Since a replica last became unchecked.
};

}  // namespace parley
