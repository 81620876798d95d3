// SPDX-License-Identifier: Apache-2.0
//
// The gateway's side of the event feed (event_feed.h). It believes that an event comes next, that a
// range has none, or that events are lost, only if enough replicas claim so. Fewer replicas can
// therefore neither add, change, reorder nor hide an event. It keeps one batch of each replica.
#pragma once

#include <map>

#include "apps/assembly/runners/event_feed.h"
#include "core/api/input.h"

namespace parley::feed {

class Follower {
 public:
  /// Polls and batches may be lost.
  static constexpr Duration poll_interval = 250ms;

  /// Follows the events after this position, on the word of `needed` of the replicas.
  Follower(const PrincipalSet& replicas, std::size_t needed, std::uint64_t position);

  /// To be called at the start, and whenever timer_poll fires.
  void on_timer(Effects& effects);
  void on_batch(const Deliver& deliver, Effects& effects);

  /// The events that enough replicas have confirmed.
  const Journal& journal() const { return journal_; }
  /// The last position whose events are all settled.
  std::uint64_t position() const { return (cursor_ + 1) / parts_max - 1; }
  void encode(StateWriter& out) const;

 private:
  bool take_part();
  bool pass_quiet_range();
  void skip_lost_range(Effects& effects);
  /// The highest mark that enough claims reach.
  std::uint64_t confirmed(const std::function<std::uint64_t(const Batch&)>& reach) const;
  void move_to(std::uint64_t mark);
  void poll(bool wants_progress, Effects& effects) const;

  std::size_t needed_;
  std::uint64_t cursor_;                   ///< The last mark that is settled.
  std::map<PrincipalId, Batch> claims_{};  ///< Without the parts up to the cursor.
  Bytes partial_{};                        ///< The parts so far of the cursor's position.
  std::uint64_t stuck_at_ = 0;             ///< The cursor when events last seemed to be lost.
  Journal journal_{};
};

}  // namespace parley::feed
