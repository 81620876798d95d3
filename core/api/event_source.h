// SPDX-License-Identifier: Apache-2.0
//
// An optional second base class of an Object, which a node finds by dynamic_cast. Methods leave
// events in the object, and a node reads them from its committed replica to notify its clients.
// Events are copied by clone and are not in snapshots. No method may depend on them, and the object
// keeps only the latest ones.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

namespace parley {

/// Its texts are borrowed from the object until the object changes.
struct ObjectEvent {
  enum class Kind : std::uint8_t {
    KeyReady,  ///< A command that waits for the key `name` may succeed now.
    AllReady,  ///< The same for every key of every database.
    Message,   ///< `payload` was published on the channel `name`.
    ShardMessage,
    MessagesLost,  ///< On channels that begin with `name`.
    KeyChanged,    ///< The client `payload` has changed the key `name`.
    KeyRead,       ///< A script of the client `payload` has read the key `name`.
    AllChanged,
    UserChanged,  ///< The user `name` has the rules `payload`, or was deleted if that is empty.
  };
  Kind kind = Kind::AllReady;
  std::uint32_t database = 0;
  std::string_view name{};
  std::string_view payload{};
  /// Of a message: what PARLEY.REVISION answers right after it was published. 0: not known.
  std::uint64_t revision = 0;
};

/// A reader's position in the events of an object and its clones.
struct EventCursor {
  /// Identifies the history. An object that is restored from a snapshot begins a new one.
  std::shared_ptr<const void> history{};
  std::uint64_t sequence = 0;
  friend bool operator==(const EventCursor&, const EventCursor&) = default;
};

class EventSource {
 public:
  /// The position after the latest event.
  virtual EventCursor events_end() const = 0;
  /// Visits the events after `cursor`, oldest first. Returns false, and visits none, if some of
  /// them are no longer known. `visit` must not change the object.
  virtual bool read_events(const EventCursor& cursor,
                           const std::function<void(const ObjectEvent&)>& visit) const = 0;

 protected:
  ~EventSource() = default;
};

}  // namespace parley
