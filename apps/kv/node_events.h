// SPDX-License-Identifier: Apache-2.0
//
// The one stream of the store's events that a port reads. They come from the node's replica while
// that follows the log, and otherwise from the event feed of the other replicas. When the node
// gains or loses its replica, the stream continues at the same position in the other source. If it
// cannot, the next read fails, so that no gap goes unnoticed. Pure: the service supplies its timer.
#pragma once

#include "apps/kv/session_host.h"
#include "apps/service/feeding_backend.h"
#include "apps/service/object_service.h"

namespace parley::resp {

class NodeEvents {
 public:
  struct Port {
    std::function<bool()> has_listeners;
    /// The events come from another source now, so `replica` has changed.
    std::function<void()> on_switched;
  };

  /// The references outlive it, and it must live as long as the service's driver runs tasks.
  NodeEvents(ObjectService& service, const PortFacts& facts, Port port);

  /// The replica, if the events come from it. One that is still catching up does not count.
  const Object* replica() const;
  bool is_available() const { return source() != nullptr; }
  bool has_unread() const;
  /// Visits the events since the last call. Returns false if some were lost.
  bool read(const std::function<void(const ObjectEvent&)>& visit);
  /// To be called before the first listener joins, who needs no earlier event.
  void begin_listening();
  /// To be called whenever the node has taken steps. It does not call the node.
  void on_settled();

  /// As Handovers::next_events.
  std::optional<EventCursor> start_at(InstanceId successor) const;
  /// To be called when the facts name the successor of this instance.
  void continue_after(InstanceId predecessor, const EventCursor& start);

 private:
  enum class Origin : std::uint8_t {
    Own,        ///< The replica, or the backend of a gateway.
    Undecided,  ///< The node does not know yet whether the members serve the feed.
    Nowhere,    ///< They do not, until the cluster version rises.
    Feed,
  };

  const FeedingBackend* feed_of(InstanceId instance) const;
  const EventSource* source() const;
  bool is_feed_served() const;
  void update();
  void await_version();
  void enter_feed(std::optional<std::uint64_t> start);
  bool leave_feed(const FeedingBackend& feed);
  void switch_to(Origin origin);
  void skip_unread();
  void order_feed(std::optional<std::uint64_t> start = {});
  void send(InstanceId instance, const FeedOrder& order);
  void log_something();

  ObjectService& service_;
  const PortFacts& facts_;
  Port port_;
  Origin origin_ = Origin::Own;
  bool had_replica_ = false;
  bool has_used_feed_ = false;
  bool updates_soon_ = false;
  EventCursor cursor_;
  std::uint64_t latest_message_ = 0;    ///< Its revision.
  std::uint64_t repeated_through_ = 0;  ///< The same, when the source last changed.
  std::uint64_t earlier_position_ = 0;  ///< Of the feed, at the last order.
  Duration wants_events_until_{};
  Duration may_log_at_{};
  std::optional<Duration> low_version_since_;
  std::unique_ptr<ServiceDriver::Timer> timer_;
};

}  // namespace parley::resp
