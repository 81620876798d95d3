// SPDX-License-Identifier: Apache-2.0
//
// How a node without a replica gets the events of an object whose backend tolerates only crashes.
// The assembly wraps such a backend in a FeedingBackend (apps/assembly/runners/event_relay.h). On a
// replica, the wrapper serves the event feed. On any other node, it follows that feed for as long
// as the host sends orders. A position is that of a Decide, so it is the same on all replicas.
#pragma once

#include <optional>

#include "core/api/event_source.h"
#include "core/api/machine.h"

namespace parley {

class ObjectService;

/// Takes an encoded FeedOrder, and is answered at once.
inline constexpr PortId port_feed_order{0xFE4D};
/// The position of an instance that has handed its state over, and so has no further events.
inline constexpr std::uint64_t feed_end_position = std::uint64_t{1} << 48;

/// The follower has no timer. It counts time in orders, which its host repeats at `interval`.
struct FeedOrder {
  static constexpr Duration interval = 250ms;

  enum class Mode : std::uint8_t {
    Off,
    Position,  ///< No client needs events, so the follower only learns where they would begin.
    Events,
  };
  Mode mode = Mode::Off;
  PrincipalSet sources{};  ///< The nodes that may have a replica.
  /// Restarts after this position, with a cursor that has no history. 0 stands for the opening
  /// of a handover's successor. A follower that is given no start asks the replicas for one.
  std::optional<std::uint64_t> start{};
  bool skips_events = false;  ///< A seeded bug for the simulator.

  Bytes encode() const;
  static std::optional<FeedOrder> decode(ByteView value);
};

/// As an EventSource, it has the events that this node has received from the replicas.
class FeedingBackend : public Machine, public EventSource {
 public:
  virtual const Machine& wrapped() const = 0;

  /// This node has received the events up to here. nullopt: it follows no feed yet.
  virtual std::optional<std::uint64_t> followed_position() const = 0;
  /// Whether the follower has orders, but has not begun or has not kept up for 2.5 s.
  virtual bool is_behind() const = 0;

  // These three describe this node's own replica. They return nullopt if its state comes from a
  // snapshot and it has applied nothing since, or if it does not remember that far back.
  virtual std::optional<std::uint64_t> applied_position() const = 0;
  /// A position whose events all precede the replica's cursor.
  virtual std::optional<std::uint64_t> position_before(const EventCursor& cursor) const = 0;
  /// A cursor of the replica that precedes all events after the position.
  virtual std::optional<EventCursor> cursor_before(std::uint64_t position) const = 0;
};

/// The wrapper inside an object's machine. Null if it has none, and for null.
const FeedingBackend* feeding_backend_in(const Machine* machine);

/// For FeedOrder::sources.
PrincipalSet feed_sources(const ObjectService& service, InstanceId object);
/// Whether the cluster version is too low. A node that the log has not answered may only be behind.
bool is_feed_known_absent(ObjectService& service, InstanceId object);

/// Whether the event is a message that a reader has had if it has read whole methods through this
/// revision. The other kinds of events do no harm if they come twice.
inline bool is_repeated_message(const ObjectEvent& event, std::uint64_t revision) {
  using Kind = ObjectEvent::Kind;
  return (event.kind == Kind::Message || event.kind == Kind::ShardMessage) && event.revision != 0 &&
         event.revision <= revision;
}

/// The highest revision of a message that a reader has had, once it has had this event too.
inline std::uint64_t latest_message(const ObjectEvent& event, std::uint64_t revision) {
  return is_repeated_message(event, UINT64_MAX) && event.revision > revision ? event.revision
                                                                             : revision;
}

}  // namespace parley
