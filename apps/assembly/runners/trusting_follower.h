// SPDX-License-Identifier: Apache-2.0
//
// The follower's side of the event feed (event_feed.h) where a single replica can be trusted. It
// reads from one replica, its feeder, and asks all others only for their positions. If the feeder
// is silent, lags or lacks the events, the follower continues at the same position with another.
//
// Events are lost only if no replica that answers still has them. The follower then begins a new
// history, so that every reader's cursor fails and no gap goes unnoticed.
#pragma once

#include <map>

#include "apps/assembly/runners/event_feed.h"
#include "apps/service/feeding_backend.h"

namespace parley::feed {

class TrustingFollower {
 public:
  /// Precondition: the mode is not Off.
  void on_order(const FeedOrder& order, Effects& effects);
  void on_batch(PrincipalId replica, const Batch& batch, Effects& effects);

  // As in FeedingBackend.
  std::optional<std::uint64_t> position() const;
  bool is_behind() const;
  EventCursor end() const { return {history_, journal_.end()}; }
  bool read(const EventCursor& cursor, const std::function<void(const ObjectEvent&)>& visit) const {
    return cursor.history == history_ && journal_.read(cursor.sequence, visit);
  }
  void encode(StateWriter& out) const;

 private:
  /// What a replica has last said about itself.
  struct Report {
    std::uint64_t position = 0;
    std::uint32_t age = 0;      ///< In orders.
    bool lacks_events = false;  ///< Those that follow the follower's position.
  };

  void restart(std::uint64_t position, std::shared_ptr<const void> history);
  void move_to(std::uint64_t position);
  void review();
  void choose_feeder(std::uint64_t furthest);
  void take_parts(PrincipalId replica, const Batch& batch);
  bool append_entry(std::uint64_t position, ByteView entry);
  void poll(bool wants_progress, Effects& effects) const;

  bool has_begun_ = false;
  bool wants_events_ = false;
  bool skips_events_ = false;  ///< The seeded bug: it drops the events of every second entry.
  std::shared_ptr<const void> history_{};
  Journal journal_{};
  std::uint64_t position_ = 0;
  std::uint64_t cursor_ = 0;  ///< The last mark that was received.
  Bytes partial_{};           ///< The parts so far of the feeder's next entry.
  bool has_new_part_ = false;
  std::uint64_t latest_message_ = 0;  ///< Its revision.
  std::map<PrincipalId, Report> reports_{};
  std::optional<PrincipalId> feeder_{};
  std::uint64_t target_ = 0;       ///< The furthest replica's position when it last kept up,
  std::uint32_t stalled_for_ = 0;  ///< which was this many orders ago.
};

}  // namespace parley::feed
