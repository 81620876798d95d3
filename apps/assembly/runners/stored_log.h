// SPDX-License-Identifier: Apache-2.0
//
// The log that Parley keeps for a LogProtocol: its entries, the members that they name, and the
// protocol's saved state. Each change is also collected as an item of the next record.
//
//   record = item+
//   item   = 1 place | 2 term:varint entry:bytes | 3 last:varint | 4 saved:bytes | 5 commit:varint
//   place  = index:varint term:varint members:bytes
//   entry  = (0 members:bytes)? proposal
//
// A snapshot holds one record, which begins with the place of the state.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "core/api/membership.h"
#include "core/api/state_writer.h"
#include "plugins/kit/backend/replicated_log.h"

namespace parley {

/// What a log needs to know of the entries that a state replaces.
struct LogPlace {
  EntryIndex index = 0;
  std::uint64_t term = 0;
  SharedMembership members{};

  void write(Writer& out) const;
  /// Fails the reader if the bytes are malformed.
  static LogPlace read(Reader& in);
};

class StoredLog {
 public:
  static SharedBytes entry_with_members(const Membership& members, ByteView proposal);
  static ByteView proposal_in(ByteView entry);

  /// `initial` applies unless a record names other members.
  explicit StoredLog(SharedMembership initial) : members_{{0, std::move(initial)}} {}

  const ReplicatedLog& entries() const { return entries_; }
  EntryIndex committed() const { return committed_; }
  ByteView saved() const { return saved_; }
  /// As of the last entry.
  const SharedMembership& members() const { return members_.back().second; }
  /// The entry that named those members, or one before the first.
  EntryIndex members_index() const { return members_.back().first; }
  /// Precondition: the entries reach the index.
  LogPlace place_at(EntryIndex index) const;

  void append(std::uint64_t term, SharedBytes entry);
  void truncate(EntryIndex last);
  void save(ByteView state);
  /// It needs no record of its own, because a leader tells it again.
  void commit(EntryIndex index);
  /// The changes since the previous call. Empty if there are none.
  SharedBytes take_record();

  /// Frees committed entries in memory.
  void discard_through(EntryIndex index);
  /// Continues after a fetched state. The next thing to be stored must be an image.
  void begin_after(const LogPlace& place);
  /// The record that replaces all earlier ones, beside the state after `index`.
  Bytes image(EntryIndex index) const;
  void replay(ByteView record);
  void encode(StateWriter& out) const;

 private:
  enum class Item : std::uint8_t { Place = 1, Append, Truncate, Save, Commit };

  Writer begin_item(Item item);
  void add_entry(std::uint64_t term, SharedBytes entry);
  void remove_after(EntryIndex last);

  ReplicatedLog entries_{};
  /// Ascending. The first applies at the base of the entries.
  std::vector<std::pair<EntryIndex, SharedMembership>> members_;
  EntryIndex committed_ = 0;
  Bytes saved_{};
  Bytes record_{};
  bool has_stored_place_ = false;
};

}  // namespace parley
