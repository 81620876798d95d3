// SPDX-License-Identifier: Apache-2.0
#include "plugins/object/kv/events.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace parley::kv {
namespace {

enum EventLane : std::uint8_t { signals_lane, changes_lane, notifications_lane, messages_lane };

constexpr std::string_view notification_channels = "__key";
/// By lane. Nothing can stand for lost messages on any channel, so their reader fails.
constexpr ObjectEvent lane_summaries[] = {
    {ObjectEvent::Kind::AllReady},
    {ObjectEvent::Kind::AllChanged},
    {ObjectEvent::Kind::MessagesLost, 0, notification_channels}};

EventLane lane_of(const ObjectEvent& event) {
  using Kind = ObjectEvent::Kind;
  if (event.kind == Kind::KeyReady || event.kind == Kind::AllReady) return signals_lane;
  if (event.kind == Kind::KeyChanged || event.kind == Kind::KeyRead ||
      event.kind == Kind::AllChanged)
    return changes_lane;
  const bool notifies =
      event.kind == Kind::Message && event.name.starts_with(notification_channels);
  return notifies ? notifications_lane : messages_lane;
}

}  // namespace

struct Events::Link {
  Link(const ObjectEvent& event, std::uint64_t number, std::shared_ptr<Link> before)
      : earlier(std::move(before)),
        sequence(number),
        kind(event.kind),
        database(event.database),
        name(event.name),
        payload(event.payload),
        revision(event.revision) {}
  Link(const Link&) = delete;
  /// Frees the list in a loop, because recursion would overflow the stack.
  ~Link() {
    while (earlier.use_count() == 1) earlier = std::shared_ptr<Link>{earlier->earlier};
  }

  std::size_t bytes() const { return event_charge + name.size() + payload.size(); }
  bool is_repeated_by(const ObjectEvent& event) const {
    return kind == event.kind && database == event.database && name == event.name &&
           payload == event.payload;
  }

  std::shared_ptr<Link> earlier;
  std::uint64_t sequence;
  ObjectEvent::Kind kind;
  std::uint32_t database;
  std::string name;
  std::string payload;
  std::uint64_t revision;
};

std::size_t Events::bytes_max_of(std::size_t lane) const {
  return lane == signals_lane ? signals_bytes_max_ : list_bytes_max;
}

void Events::append(const ObjectEvent& event) {
  const EventLane index = lane_of(event);
  Lane& lane = lanes_[index];
  ++sequence_;
  if (index <= changes_lane && lane.newer != nullptr && lane.newer->is_repeated_by(event)) {
    if (lane.newer.use_count() > 1)
      lane.newer = std::make_shared<Link>(event, 0, lane.newer->earlier);
    lane.newer->sequence = sequence_;
    lane.newer->revision = event.revision;
    return;
  }
  const bool is_burst =
      index == notifications_lane && lane.newer != nullptr && lane.newer->sequence > method_began_;
  if (lane.newer_bytes >= (is_burst ? burst_bytes_max_ : bytes_max_of(index))) {
    if (lane.older != nullptr) lane.forgotten = lane.older->sequence;
    lane.older = std::exchange(lane.newer, nullptr);
    lane.newer_bytes = 0;
  }
  lane.newer = std::make_shared<Link>(event, sequence_, std::move(lane.newer));
  lane.newer_bytes += lane.newer->bytes();
}

bool Events::read(const EventCursor& cursor,
                  const std::function<void(const ObjectEvent&)>& visit) const {
  if (cursor.history != history_ || cursor.sequence < lanes_[messages_lane].forgotten ||
      cursor.sequence > sequence_) {
    return false;
  }
  std::vector<const Link*> unread;
  for (std::size_t index = 0; index < lanes_.size(); ++index) {
    const std::size_t first = unread.size();
    std::size_t bytes = 0;
    for (const Link* link : {lanes_[index].newer.get(), lanes_[index].older.get()}) {
      for (; link != nullptr && link->sequence > cursor.sequence; link = link->earlier.get()) {
        unread.push_back(link);
        bytes += link->bytes();
      }
    }
    // For one method the size alone decides, because a gateway compares the replicas' events.
    const bool fits =
        bytes < (index == notifications_lane ? burst_bytes_max_ : bytes_max_of(index));
    if (index == messages_lane || (fits && cursor.sequence >= lanes_[index].forgotten)) continue;
    unread.resize(first);
    visit(lane_summaries[index]);
  }
  std::ranges::sort(unread, {}, &Link::sequence);
  for (const Link* link : unread) {
    visit({link->kind, link->database, link->name, link->payload, link->revision});
  }
  return true;
}

}  // namespace parley::kv
