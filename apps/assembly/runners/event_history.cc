// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/event_history.h"

#include <algorithm>

#include "apps/service/feeding_backend.h"
#include "apps/service/handover/handover_object.h"
#include "core/base/digest.h"

namespace parley::feed {

void History::record(std::uint64_t position, const Object& state) {
  const EventCursor end = source_in(state)->events_end();
  if (end.history != history_ || position < applied_) {
    history_ = end.history;
    steps_.clear();
  }
  applied_ = position;
  if (!steps_.empty() && steps_.back().sequence == end.sequence) return;
  steps_.push_back({position, end.sequence});
  if (steps_.size() > steps_max) steps_.pop_front();
  // A follower that has failed must not keep a large entry in memory.
  std::erase_if(sent_, [oldest = steps_.front().position](const auto& each) {
    return each.second.entry.end() < oldest;
  });
}

std::optional<std::uint64_t> History::applied(const Object& state) const {
  if (steps_.empty() || source_in(state)->events_end().history != history_) return std::nullopt;
  return handover_stage(state) == HandoverStage::Moved ? feed_end_position : applied_;
}

std::optional<std::uint64_t> History::position_before(const EventCursor& cursor) const {
  const auto next = std::ranges::upper_bound(steps_, cursor.sequence, {}, &Step::sequence);
  if (cursor.history != history_ || next == steps_.begin()) return std::nullopt;
  return next == steps_.end() ? applied_ : std::prev(next)->position;
}

std::optional<EventCursor> History::cursor_before(std::uint64_t position) const {
  const auto next = std::ranges::upper_bound(steps_, position, {}, &Step::position);
  if (next == steps_.begin()) return std::nullopt;
  return EventCursor{history_, std::prev(next)->sequence};
}

void History::take(PrincipalId follower, const Poll& poll, const Object& state, Effects& effects) {
  if (poll.after == position_query) {
    if (const std::optional<std::uint64_t> position = applied(state))
      effects.push_back(message_to(follower, Batch{position_query, last_mark_of(*position)}));
    return;
  }
  polls_.erase(follower);
  if (const auto found = sent_.find(follower); found != sent_.end()) {
    const auto& [after, entry] = found->second;
    if (after <= poll.after && poll.after < last_mark_of(entry.end()) &&
        (after == poll.after || poll.after / parts_max == entry.end()))
      return effects.push_back(message_to(follower, entry.batch_after(poll.after, entry.end())));
    sent_.erase(found);
  }
  if (!serve(follower, poll, state, effects)) polls_.emplace(follower, Poll{poll.after});
}

void History::answer(const Object& state, Effects& effects) {
  for (auto at = polls_.begin(); at != polls_.end();) {
    at = serve(at->first, at->second, state, effects) ? polls_.erase(at) : std::next(at);
  }
}

bool History::serve(PrincipalId follower, const Poll& poll, const Object& state, Effects& effects) {
  const std::optional<std::uint64_t> position = applied(state);
  if (!position || last_mark_of(*position) <= poll.after) return false;
  const std::uint64_t through = last_mark_of(*position);
  const std::uint64_t followed = poll.after / parts_max;
  // The first parts of an entry that this replica no longer has cannot be continued.
  std::optional<Bytes> events =
      poll.after == last_mark_of(followed) ? events_after(followed, state) : std::nullopt;
  if (!events) {
    effects.push_back(message_to(follower, Batch{through, through}));
  } else if (events->empty()) {
    if (!poll.wants_progress && *position != feed_end_position) return false;
    effects.push_back(message_to(follower, Batch{poll.after, through}));
  } else {
    const std::uint64_t checksum = fingerprint(*events);
    Writer{*events}.u64(checksum);
    Journal& entry = sent_.insert_or_assign(follower, Sent{poll.after}).first->second.entry;
    entry.append(*position, *events);
    effects.push_back(message_to(follower, entry.batch_after(poll.after, *position)));
  }
  return true;
}

/// nullopt: the replica no longer has all of them.
std::optional<Bytes> History::events_after(std::uint64_t position, const Object& state) const {
  std::optional<EventCursor> start = cursor_before(position);
  if (const auto* const successor = dynamic_cast<const HandoverObject*>(&state);
      successor != nullptr && position == 0) {
    if (!successor->status().was_opened()) return Bytes{};
    start = successor->opened_at();
  }
  return start ? encode_events(*source_in(state), *start) : std::nullopt;
}

void History::encode(StateWriter& out) const {
  for (const auto& [follower, poll] : polls_) {
    out.principal(follower);
    out.varint(poll.after);
  }
  for (const auto& [follower, sent] : sent_) {
    out.principal(follower);
    out.varint(sent.after);
    sent.entry.encode(out);
  }
}

}  // namespace parley::feed
