// SPDX-License-Identifier: Apache-2.0
//
// The replica's side of the event feed (event_feed.h). It records the events of each method and
// answers the polls of gateways. Nothing is stored: a restart recovers the events that follow the
// replica's snapshot.
#pragma once

#include <map>

#include "apps/assembly/runners/event_feed.h"

namespace parley::feed {

class Publisher {
 public:
  /// Records what the method at this position has added to the source since `before`.
  void record(std::uint64_t position, const EventSource& source, const EventCursor& before);
  std::uint64_t end() const { return journal_.end(); }
  /// To be called when a snapshot has replaced the replica's state.
  void skip_to(std::uint64_t position) { journal_.skip_to(position); }

  void take(PrincipalId gateway, const Poll& poll) { polls_[gateway] = poll; }
  /// Answers the polls for which there is news. `applied` is the replica's position.
  void answer(std::uint64_t applied, Effects& effects);
  void encode(StateWriter& out) const;

 private:
  Journal journal_{};
  std::map<PrincipalId, Poll> polls_{};
};

}  // namespace parley::feed
