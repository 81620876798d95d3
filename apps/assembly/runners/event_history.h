// SPDX-License-Identifier: Apache-2.0
//
// The side of the event feed (event_feed.h) on a replica that other nodes trust. The object keeps
// its latest events anyway, so this remembers only where in them each step of the replica ended. It
// copies events only for a follower that asks, so a cluster without followers pays next to nothing.
//
// A follower gets everything after its position as one entry, which ends with a checksum. Replicas
// apply different numbers of methods in a step, so an entry may begin with events that the follower
// has had from another replica.
#pragma once

#include <map>

#include "apps/assembly/runners/event_feed.h"

namespace parley::feed {

/// In every function, `state` is the replica's committed state, for which source_in is not null.
class History {
 public:
  /// A follower that is more steps with events behind has lost some.
  static constexpr std::size_t steps_max = 65'536;

  /// To be called after each step in which the replica has applied methods, up to `position`.
  void record(std::uint64_t position, const Object& state);
  /// Answers the poll now, or keeps it until there is news.
  void take(PrincipalId follower, const Poll& poll, const Object& state, Effects& effects);
  /// Answers the polls for which there is news.
  void answer(const Object& state, Effects& effects);

  // As in FeedingBackend.
  std::optional<std::uint64_t> applied(const Object& state) const;
  std::optional<std::uint64_t> position_before(const EventCursor& cursor) const;
  std::optional<EventCursor> cursor_before(std::uint64_t position) const;
  /// Writes nothing unless a follower has asked for events.
  void encode(StateWriter& out) const;

 private:
  struct Step {
    std::uint64_t position = 0;
    std::uint64_t sequence = 0;  ///< Of the object's EventCursor.
  };
  /// What was last sent to a follower, who may ask for it again or for its next part.
  struct Sent {
    std::uint64_t after = 0;
    Journal entry{};
  };

  /// Returns false if the poll has to wait.
  bool serve(PrincipalId follower, const Poll& poll, const Object& state, Effects& effects);
  std::optional<Bytes> events_after(std::uint64_t position, const Object& state) const;

  std::shared_ptr<const void> history_{};  ///< Of the object's EventCursor.
  std::deque<Step> steps_{};               ///< The first one, and those that had events.
  std::uint64_t applied_ = 0;
  std::map<PrincipalId, Poll> polls_{};
  std::map<PrincipalId, Sent> sent_{};
};

}  // namespace parley::feed
