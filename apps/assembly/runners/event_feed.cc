// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/event_feed.h"

#include <algorithm>

#include "core/objects/session_object.h"

namespace parley::feed {
namespace {

constexpr std::size_t batch_parts_max = 4'096;

}  // namespace

Send message_to(PrincipalId to, const Poll& poll) {
  return {to, type_poll, written([&](Writer& out) {
            out.varint(poll.after);
            out.flag(poll.wants_progress);
          })};
}

Send message_to(PrincipalId to, const Batch& batch) {
  return {to, type_batch, written([&](Writer& out) {
            out.varint(batch.after);
            out.varint(batch.through);
            for (const Part& part : batch.parts) {
              out.varint(part.mark);
              out.flag(part.is_last);
              out.bytes(part.bytes);
            }
          })};
}

std::optional<Poll> decode_poll(ByteView record) {
  Reader in{record};
  return in.finished(Poll{in.varint(), in.flag()});
}

std::optional<Batch> decode_batch(ByteView record) {
  Reader in{record};
  Batch batch{in.varint(), in.varint()};
  std::uint64_t latest = batch.after;
  while (in.ok() && in.remaining() > 0 && batch.parts.size() < batch_parts_max) {
    batch.parts.push_back({in.varint(), in.flag(), SharedBytes{in.bytes()}});
    if (batch.parts.back().mark <= latest) in.fail();
    latest = batch.parts.back().mark;
  }
  if (batch.through < latest) in.fail();
  return in.finished(std::move(batch));
}

const EventSource* source_in(const Object& object) {
  const auto* const sessions = dynamic_cast<const SessionObject*>(&object);
  return sessions == nullptr ? nullptr : dynamic_cast<const EventSource*>(&sessions->inner());
}

void write_event(Writer& out, const ObjectEvent& event) {
  out.u8(static_cast<std::uint8_t>(event.kind));
  out.varint(event.database);
  out.text(event.name);
  out.text(event.payload);
  out.varint(event.revision);
}

std::optional<Bytes> encode_events(const EventSource& source, const EventCursor& after) {
  Bytes events;
  Writer out{events};
  std::optional<ObjectEvent> previous;
  const bool is_complete = source.read_events(after, [&](const ObjectEvent& event) {
    // Whether an object merges a repeated signal may depend on its clones, which differ by replica.
    const bool repeats = previous && event.kind < ObjectEvent::Kind::Message &&
                         event.kind == previous->kind && event.database == previous->database &&
                         event.name == previous->name;
    if (!repeats) write_event(out, event);
    previous = event;
  });
  return is_complete ? std::optional{std::move(events)} : std::nullopt;
}

void decode_events(ByteView events, const std::function<void(const ObjectEvent&)>& visit) {
  for (Reader in{events}; in.ok() && in.remaining() > 0;) {
    const ObjectEvent event{static_cast<ObjectEvent::Kind>(in.u8()),
                            static_cast<std::uint32_t>(in.varint()), in.text(), in.text(),
                            in.varint()};
    if (in.ok()) visit(event);
  }
}

void Journal::append(std::uint64_t position, ByteView events) {
  if (events.size() >= parts_max * part_size) return skip_to(position);
  entries_.push_back({position, SharedBytes{events}});
  bytes_ += entries_.back().charge();
  while (bytes_ - entries_.front().charge() > bytes_max) {
    bytes_ -= entries_.front().charge();
    base_ = entries_.front().position;
    entries_.pop_front();
  }
}

void Journal::skip_to(std::uint64_t position) {
  base_ = position;
  entries_.clear();
  bytes_ = 0;
}

Batch Journal::batch_after(std::uint64_t mark, std::uint64_t applied) const {
  if (mark < last_mark_of(base_)) return {last_mark_of(applied), last_mark_of(applied)};
  Batch batch{mark, std::max(mark, last_mark_of(applied))};
  std::size_t bytes = 0;
  auto entry = std::ranges::lower_bound(entries_, batch.after / parts_max, {}, &Entry::position);
  for (; entry != entries_.end(); ++entry) {
    ByteView rest = entry->events;
    for (std::uint64_t next = entry->position * parts_max; !rest.empty(); ++next) {
      const ByteView part = rest.first(std::min(rest.size(), part_size));
      rest = rest.subspan(part.size());
      if (next <= batch.after) continue;
      if (bytes >= part_size || batch.parts.size() == batch_parts_max) {
        batch.through = next - 1;
        return batch;
      }
      batch.parts.push_back({next, rest.empty(), SharedBytes{part}});
      bytes += part.size();
    }
  }
  return batch;
}

bool Journal::read(std::uint64_t after,
                   const std::function<void(const ObjectEvent&)>& visit) const {
  if (after < base_ || after > end()) return false;
  auto entry = std::ranges::upper_bound(entries_, after, {}, &Entry::position);
  for (; entry != entries_.end(); ++entry) decode_events(entry->events, visit);
  return true;
}

/// The range determines the events, so they are not written.
void Journal::encode(StateWriter& out) const {
  out.varint(base_);
  out.varint(end());
}

}  // namespace parley::feed
