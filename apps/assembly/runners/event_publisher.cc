// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/event_publisher.h"

#include <utility>

namespace parley::feed {

void Publisher::record(std::uint64_t position, const EventSource& source,
                       const EventCursor& before) {
  if (source.events_end() == before) return;
  const std::optional<Bytes> events = encode_events(source, before);
  if (!events) return journal_.skip_to(position);
  if (!events->empty()) journal_.append(position, *events);
}

void Publisher::answer(std::uint64_t applied, Effects& effects) {
  for (auto at = polls_.begin(); at != polls_.end();) {
    auto& [gateway, poll] = *at;
    const bool has_news = last_mark_of(journal_.end()) > poll.after;
    const bool wants_progress = std::exchange(poll.wants_progress, false);
    if (has_news || (wants_progress && last_mark_of(applied) > poll.after)) {
      effects.push_back(message_to(gateway, journal_.batch_after(poll.after, applied)));
    }
    at = has_news ? polls_.erase(at) : std::next(at);
  }
}

void Publisher::encode(StateWriter& out) const {
  journal_.encode(out);
  out.varint(polls_.size());
  for (const auto& [gateway, poll] : polls_) {
    out.principal(gateway);
    out.varint(poll.after);
  }
}

}  // namespace parley::feed
