// SPDX-License-Identifier: Apache-2.0
//
// The latest events of a store: keys that blocked clients may now read, changed keys and messages.
// They are a value, so a copy of the state that is thrown away takes its events with it. A copy is
// O(1), and an event costs at most one allocation and a copy of its text.
//
// Each sort of event has its own lane, so that a flood of one sort displaces no other. A lane has
// two lists, and when the newer one is full, it replaces the older one. A reader that is a whole
// list behind gets one event that stands for the rest, such as AllReady.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <string_view>

#include "core/api/event_source.h"

namespace parley::kv {

class Events {
 public:
  /// A list is full when its texts, and `event_charge` for each event, have this size.
  static constexpr std::size_t list_bytes_max = std::size_t{8} << 20;
  static constexpr std::size_t event_charge = 128;
  /// Enough for signals: every new collection leaves one, and AllReady loses nothing.
  static constexpr std::size_t short_list_bytes_max = std::size_t{512} << 10;

  /// A reader comes only between methods, so the keyspace notifications of one method stay in one
  /// list, which may grow to a part of `memory`.
  void begin_method(std::uint64_t memory, bool keeps_few_signals = false) {
    signals_bytes_max_ = keeps_few_signals ? short_list_bytes_max : list_bytes_max;
    method_began_ = sequence_;
    burst_bytes_max_ = std::clamp<std::uint64_t>(memory / 2, list_bytes_max, 8 * list_bytes_max);
  }
  void append(const ObjectEvent& event);
  void signal(std::uint32_t database, std::string_view key) {
    append({ObjectEvent::Kind::KeyReady, database, key});
  }
  /// For changes of whole databases.
  void signal_all() { append({}); }
  void publish(std::string_view channel, std::string_view payload, std::uint64_t revision = 0) {
    append({ObjectEvent::Kind::Message, 0, channel, payload, revision});
  }

  /// As in EventSource.
  EventCursor end() const { return {history_, sequence_}; }
  bool read(const EventCursor& cursor, const std::function<void(const ObjectEvent&)>& visit) const;

 private:
  struct Link;
  struct Lane {
    std::shared_ptr<Link> newer;  ///< The latest event, which points to the one before it.
    std::shared_ptr<Link> older;
    std::size_t newer_bytes = 0;
    std::uint64_t forgotten = 0;  ///< The sequence of the latest event that was dropped.
  };

  std::size_t bytes_max_of(std::size_t lane) const;

  std::shared_ptr<const void> history_ = std::make_shared<char>();
  std::uint64_t sequence_ = 0;  ///< Of the latest event.
  std::uint64_t method_began_ = 0;
  std::size_t burst_bytes_max_ = list_bytes_max;
  std::size_t signals_bytes_max_ = list_bytes_max;
  std::array<Lane, 4> lanes_{};
};

}  // namespace parley::kv
