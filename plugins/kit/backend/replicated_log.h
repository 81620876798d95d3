// SPDX-License-Identifier: Apache-2.0
//
// The log that members of a backend replicate, in memory and as bytes: the entries
// after a base that an image of the state stands for. Entries keep the logical time
// (ballot, epoch) in which they were created. It never falls along the log, so that
// those of one time are neighbours and count their versions: that is their place in
// the cache tree of the ADO model.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "core/api/object.h"
#include "core/api/reconfigure.h"
#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/codec.h"

namespace parley {

using LogicalTime = std::uint64_t;
/// Place in a replicated log, from 1. (LogIndex numbers the records of a store.)
using EntryIndex = std::uint64_t;

/// Larger ones are malformed, so that arithmetic cannot overflow.
inline constexpr EntryIndex entry_index_max = std::uint64_t{1} << 62;
inline constexpr std::size_t method_size_max = std::size_t{1} << 20;
inline constexpr std::size_t entries_per_message_max = 65'536;
/// What an entry costs in a message or a record, at most, beside its bytes.
inline constexpr std::size_t entry_overhead = 24;

enum class EntryKind : std::uint8_t {
  Barrier = 0,  ///< The first of a time: what commits it commits all before it.
  Method = 1,   ///< Of the object.
  Members = 2,  ///< An encoded Reconfiguration; in force where it stands in the log.
};

struct LogEntry {
  LogicalTime time = 0;
  EntryKind kind = EntryKind::Barrier;
  SharedBytes bytes{};
  friend bool operator==(const LogEntry&, const LogEntry&) = default;
};

class ReplicatedLog {
 public:
  EntryIndex base() const { return base_; }
  EntryIndex last() const { return base_ + entries_.size(); }
  /// Where the log ends in the cache tree; {0, 0} when nothing was ever appended.
  Position tip() const { return position_at(last()); }
  /// Precondition of the three: base < index <= last, for the latter two also the base.
  const LogEntry& entry(EntryIndex index) const { return slot(index).entry; }
  Position position_at(EntryIndex index) const {
    if (index == base_) return base_position_;
    return {slot(index).entry.time, slot(index).version};
  }
  LogicalTime time_at(EntryIndex index) const { return position_at(index).time; }
  bool reaches(EntryIndex index) const { return index >= base_ && index <= last(); }

  /// The entry's time should not be before the tip's. Modules with a known mistake get
  /// there, for the checkers to see, hence no assertion.
  void append(LogEntry entry) {
    const Position before = tip();
    const bool same = before.time == entry.time;
    const std::uint64_t total = total_at(last()) + entry.bytes.size() + entry_overhead;
    entries_.push_back({std::move(entry), same ? before.version + 1 : 1, total});
  }
  /// Effect: drops this entry and all after it. Precondition: index > base.
  void truncate(EntryIndex index) {
    PARLEY_ASSERT(index > base_);
    while (last() >= index) entries_.pop_back();
  }
  /// Effect: drops the entries up to and including this one. Precondition: base <= index <= last.
  void drop_through(EntryIndex index) {
    PARLEY_ASSERT(reaches(index));
    base_position_ = position_at(index);
    base_total_ = total_at(index);
    for (; base_ < index; ++base_) entries_.pop_front();
  }
  /// Effect: begins after that place, with what it had after it if it had that place.
  void begin_after(EntryIndex index, Position position) {
    if (reaches(index) && position_at(index) == position) return drop_through(index);
    *this = ReplicatedLog{};
    base_ = index;
    base_position_ = position;
  }
  /// What the entries after `first` up to `last` take. Precondition: base <= first <= last.
  std::uint64_t bytes_between(EntryIndex first, EntryIndex last) const {
    return total_at(last) - total_at(first);
  }
  /// Those after `first` up to `last`. Precondition: base <= first <= last.
  std::vector<LogEntry> entries_between(EntryIndex first, EntryIndex last) const {
    std::vector<LogEntry> entries;
    entries.reserve(static_cast<std::size_t>(last - first));
    while (first < last) entries.push_back(entry(++first));
    return entries;
  }

 private:
  struct Slot {
    LogEntry entry;
    std::uint32_t version;
    std::uint64_t total;  ///< Bytes of all entries up to this one; differences count.
  };
  std::uint64_t total_at(EntryIndex index) const {
    return index == base_ ? base_total_ : slot(index).total;
  }
  const Slot& slot(EntryIndex index) const {
    PARLEY_ASSERT(index > base_ && index <= last());
    return entries_[static_cast<std::size_t>(index - base_ - 1)];
  }

  EntryIndex base_ = 0;
  Position base_position_{};
  std::deque<Slot> entries_;
  std::uint64_t base_total_ = 0;
};

// Parts of messages and of records. The readers are total and fail the Reader where
// they find what no correct member writes.

/// The logical times that a backend uses.
struct LogicalTimes {
  LogicalTime least = 1;
  LogicalTime most = std::uint64_t{1} << 62;
  bool contain(LogicalTime time) const { return time >= least && time <= most; }
  LogicalTimes between(LogicalTime oldest, LogicalTime newest) const {
    return {std::max(least, oldest), std::min(most, newest)};
  }
};

inline LogicalTime read_time(Reader& in, const LogicalTimes& times) {
  const LogicalTime time = in.varint();
  if (!times.contain(time)) in.fail();
  return time;
}

/// 0 is before every time.
inline LogicalTime read_time_or_none(Reader& in, const LogicalTimes& times) {
  const LogicalTime time = in.varint();
  if (time != 0 && !times.contain(time)) in.fail();
  return time;
}

inline EntryIndex read_entry_index(Reader& in) {
  const EntryIndex index = in.varint();
  if (index > entry_index_max) in.fail();
  return index;
}

inline void write_position(Writer& out, const Position& position) {
  out.varint(position.time);
  out.varint(position.version);
}

inline Position read_position(Reader& in, const LogicalTimes& times) {
  const LogicalTime time = read_time_or_none(in, times);
  const std::uint64_t version = in.varint();
  if (version > UINT32_MAX || (time == 0) != (version == 0)) in.fail();
  return {time, static_cast<std::uint32_t>(version)};
}

inline void write_entries(Writer& out, const std::vector<LogEntry>& entries) {
  out.varint(entries.size());
  for (const LogEntry& entry : entries) {
    out.varint(entry.time);
    out.u8(static_cast<std::uint8_t>(entry.kind));
    out.bytes(entry.bytes);
  }
}

inline bool is_sound(EntryKind kind, ByteView bytes) {
  if (kind == EntryKind::Barrier) return bytes.empty();
  if (kind == EntryKind::Members) return decode_reconfiguration(bytes).has_value();
  return bytes.size() <= method_size_max;
}

/// Fails the reader where times fall or are none of these, and at kinds after `last`.
inline std::vector<LogEntry> read_entries(Reader& in, LogicalTimes times, EntryKind last) {
  std::vector<LogEntry> entries;
  const std::uint64_t count = in.varint();
  if (count > in.remaining()) in.fail();
  for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
    const LogicalTime time = times.least = read_time(in, times);
    const std::uint8_t kind = in.u8();
    const ByteView bytes = in.bytes();
    if (kind > static_cast<std::uint8_t>(last) || !is_sound(static_cast<EntryKind>(kind), bytes)) {
      in.fail();
    }
    if (in.ok()) entries.push_back({time, static_cast<EntryKind>(kind), SharedBytes{bytes}});
  }
  return entries;
}

}  // namespace parley
