// SPDX-License-Identifier: Apache-2.0
//
// Keyspace notifications: the setting notify-keyspace-events, and the messages that it enables.
// They are published like those of PUBLISH, so every node delivers them in the order of the log,
// and a command that is rolled back publishes none.
#pragma once

#include <optional>
#include <string>

#include "plugins/object/kv/collection.h"

namespace parley::kv {

struct State;

/// The bits of the setting. The first six have the numbers of their Type.
enum class EventClass : std::uint8_t {
  String,
  List,
  Set,
  SortedSet,
  Hash,
  Stream,
  Generic,
  Expired,
  Evicted,
  Module,
  New,
  Keyspace,
  Keyevent
};

constexpr EventClass event_class_of(Type type) {
  return static_cast<EventClass>(type);
}
constexpr std::uint64_t bit_of(EventClass kind) {
  return std::uint64_t{1} << static_cast<unsigned>(kind);
}

/// Reads letters such as `KEA`. Returns nullopt if one is not supported.
std::optional<std::uint64_t> parse_event_classes(std::string_view letters);
std::string print_event_classes(std::uint64_t bits);

/// Publishes on the enabled channels. Precondition: the change has raised State::version.
void publish_notification(State& state, std::size_t database, std::string_view event,
                          std::string_view key);

}  // namespace parley::kv
