// SPDX-License-Identifier: Apache-2.0
//
// Forms of what backends with a replicated log have in their messages.
#pragma once

#include "core/api/message.h"
#include "plugins/kit/backend/image_transfer.h"
#include "plugins/kit/backend/replicated_log.h"

namespace parley {

inline constexpr NumberForm as_entry_index{.most = entry_index_max};

constexpr NumberForm as_time_of(const LogicalTimes& times) {
  return {.least = times.least, .most = times.most};
}
constexpr NumberForm as_time_or_none_of(const LogicalTimes& times) {
  return {.least = times.least, .most = times.most, .or_none = true};
}

struct PositionForm {
  LogicalTimes times;

  void write(Writer& out, const Position& value) const { write_position(out, value); }
  Position read(Reader& in) const { return read_position(in, times); }
};

struct EntriesForm {
  LogicalTimes times;
  EntryKind last;  ///< No kind after this one.

  void write(Writer& out, const std::vector<LogEntry>& value) const { write_entries(out, value); }
  std::vector<LogEntry> read(Reader& in) const { return read_entries(in, times, last); }
};

struct ImagePartForm {
  LogicalTimes times;

  void write(Writer& out, const ImagePart& value) const { write_part(out, value); }
  ImagePart read(Reader& in) const { return read_part(in, times); }
};

struct PartsTakenForm {
  void write(Writer& out, const PartsTaken& value) const { write_taken(out, value); }
  PartsTaken read(Reader& in) const { return read_taken(in); }
};
inline constexpr PartsTakenForm as_parts_taken;

/// Whether a node whose time is `now` can have a log that has `previous`, of `previous_time`,
/// followed by these entries, whose times do not fall.
inline bool can_follow(EntryIndex previous, LogicalTime previous_time, LogicalTime now,
                       const std::vector<LogEntry>& entries) {
  if ((previous == 0) != (previous_time == 0) || previous_time > now) return false;
  if (entries.empty()) return true;
  return entries.size() <= entries_per_message_max && entries.front().time >= previous_time &&
         entries.back().time <= now;
}

}  // namespace parley
