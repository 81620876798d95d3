// SPDX-License-Identifier: Apache-2.0
#include "apps/host/os/recent_events.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <mutex>

namespace parley {
namespace {

struct EventRings {
  std::mutex mutex;
  std::map<std::string, std::deque<RecentEvent>, std::less<>> by_source;
};

EventRings& event_rings() {
  static EventRings rings;
  return rings;
}

std::string event_text(std::string_view message) {
  message = message.substr(0, message.find('\n'));
  if (message.size() <= event_text_size_max) return std::string{message};
  std::size_t end = event_text_size_max - 3;
  while (end > 0 && (message[end] & 0xC0) == 0x80) --end;  // Not inside a UTF-8 sequence.
  return std::string{message.substr(0, end)} + "...";
}

}  // namespace

void record_event(std::string_view source, std::string_view level, std::string_view message) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  RecentEvent event{.time_ms = std::chrono::floor<std::chrono::milliseconds>(now).count(),
                    .source = std::string{source},
                    .level = std::string{level},
                    .text = event_text(message)};
  EventRings& rings = event_rings();
  const std::lock_guard lock{rings.mutex};
  std::deque<RecentEvent>& ring = rings.by_source[event.source];
  if (ring.size() == recent_events_max) ring.pop_front();
  ring.push_back(std::move(event));
}

std::vector<RecentEvent> recent_events(const std::function<bool(std::string_view)>& wanted) {
  std::vector<RecentEvent> events;
  {
    EventRings& rings = event_rings();
    const std::lock_guard lock{rings.mutex};
    for (const auto& [source, ring] : rings.by_source) {
      if (wanted(source)) events.insert(events.end(), ring.begin(), ring.end());
    }
  }
  std::ranges::stable_sort(events, {}, &RecentEvent::time_ms);
  if (events.size() > recent_events_max) {
    events.erase(events.begin(), events.end() - recent_events_max);
  }
  return events;
}

}  // namespace parley
