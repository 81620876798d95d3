// SPDX-License-Identifier: Apache-2.0
//
// Tells a frontend on a node without a replica that its object has had events, so that it need not
// poll. The node follows the event feed (feeding_backend.h) for as long as the frontend asks. Only
// the feed's position is used, so lost events and a change of the source need no care. Pure.
#pragma once

#include "apps/service/feeding_backend.h"
#include "apps/service/object_service.h"

namespace parley {

class EventSignal {
 public:
  /// The service outlives it.
  explicit EventSignal(ObjectService& service);

  /// Whether that instance has had events since the last call. Always false beside a replica.
  bool take(InstanceId object);
  /// A node that follows the feed serves none, so it must leave before it gets a replica.
  void leave_feed();

 private:
  void on_timer();
  void send(const FeedOrder& order);

  ObjectService& service_;
  EventCursor seen_;
  std::optional<InstanceId> followed_;
  Duration asked_at_{};
  std::unique_ptr<ServiceDriver::Timer> timer_;
};

}  // namespace parley
