// SPDX-License-Identifier: Apache-2.0
#include "apps/assembly/runners/stored_log.h"

#include <algorithm>

#include "core/api/reconfigure.h"

namespace parley {
namespace {

/// A proposal begins with the number of its methods, which is never 0 because of its tag.
constexpr std::uint8_t members_entry_mark = 0;

/// Leaves the reader at the proposal.
std::optional<Membership> read_entry_members(Reader& in) {
  if (in.remaining() == 0 || Reader{in}.u8() != members_entry_mark) return std::nullopt;
  static_cast<void>(in.u8());
  return decode_reconfiguration(in.bytes());
}

}  // namespace

void LogPlace::write(Writer& out) const {
  out.varint(index);
  out.varint(term);
  out.bytes(encode_reconfiguration(*members));
}

LogPlace LogPlace::read(Reader& in) {
  LogPlace place{read_entry_index(in), in.varint()};
  const std::optional<Membership> members = decode_reconfiguration(in.bytes());
  if (!members) in.fail();
  place.members = std::make_shared<const Membership>(members.value_or(Membership{}));
  return place;
}

SharedBytes StoredLog::entry_with_members(const Membership& members, ByteView proposal) {
  return written([&](Writer& out) {
    out.u8(members_entry_mark);
    out.bytes(encode_reconfiguration(members));
    out.raw(proposal);
  });
}

ByteView StoredLog::proposal_in(ByteView entry) {
  Reader in{entry};
  static_cast<void>(read_entry_members(in));
  return in.rest();
}

LogPlace StoredLog::place_at(EntryIndex index) const {
  const auto later =
      std::ranges::find_if(members_, [&](const auto& each) { return each.first > index; });
  PARLEY_ASSERT(later != members_.begin());
  return {index, entries_.time_at(index), std::prev(later)->second};
}

/// The first record also stores the initial members, which a later file may list differently.
Writer StoredLog::begin_item(Item item) {
  Writer out{record_};
  if (!std::exchange(has_stored_place_, true)) {
    out.u8(static_cast<std::uint8_t>(Item::Place));
    place_at(0).write(out);
  }
  out.u8(static_cast<std::uint8_t>(item));
  return out;
}

void StoredLog::append(std::uint64_t term, SharedBytes entry) {
  Writer out = begin_item(Item::Append);
  out.varint(term);
  out.bytes(entry);
  add_entry(term, std::move(entry));
}

void StoredLog::truncate(EntryIndex last) {
  if (last >= entries_.last()) return;
  begin_item(Item::Truncate).varint(last);
  remove_after(last);
}

void StoredLog::save(ByteView state) {
  if (equal(state, saved_)) return;
  begin_item(Item::Save).bytes(state);
  saved_ = to_bytes(state);
}

void StoredLog::commit(EntryIndex index) {
  PARLEY_ASSERT(index <= entries_.last());
  committed_ = std::max(committed_, index);
}

SharedBytes StoredLog::take_record() {
  if (record_.empty()) return {};
  begin_item(Item::Commit).varint(committed_);
  return SharedBytes{std::exchange(record_, {})};
}

void StoredLog::add_entry(std::uint64_t term, SharedBytes entry) {
  Reader in{entry};
  if (std::optional<Membership> members = read_entry_members(in)) {
    members_.emplace_back(entries_.last() + 1,
                          std::make_shared<const Membership>(*std::move(members)));
  }
  entries_.append({term, EntryKind::Method, std::move(entry)});
}

void StoredLog::remove_after(EntryIndex last) {
  PARLEY_ASSERT(last >= committed_);
  entries_.truncate(last + 1);
  std::erase_if(members_, [&](const auto& each) { return each.first > last; });
}

void StoredLog::discard_through(EntryIndex index) {
  PARLEY_ASSERT(index <= committed_);
  entries_.drop_through(index);
  while (members_.size() > 1 && members_[1].first <= index) members_.erase(members_.begin());
}

/// Entries after another one than the state's cannot be committed. The others may hold a vote.
void StoredLog::begin_after(const LogPlace& place) {
  has_stored_place_ = true;
  const bool continues =
      entries_.reaches(place.index) && entries_.time_at(place.index) == place.term;
  if (continues) {
    commit(place.index);
    discard_through(place.index);
    members_.front().second = place.members;
    return;
  }
  entries_ = {};
  entries_.begin_after(place.index, {place.term, 1});
  members_ = {{place.index, place.members}};
  committed_ = place.index;
}

Bytes StoredLog::image(EntryIndex index) const {
  PARLEY_ASSERT(record_.empty());
  StoredLog copy{nullptr};
  copy.has_stored_place_ = true;
  Writer out = copy.begin_item(Item::Place);
  place_at(index).write(out);
  copy.save(saved_);
  while (index < entries_.last()) {
    const LogEntry& entry = entries_.entry(++index);
    copy.append(entry.time, entry.bytes);
  }
  return std::move(copy.record_);
}

void StoredLog::replay(ByteView record) {
  Reader in{record};
  while (in.ok() && in.remaining() > 0) {
    const auto item = static_cast<Item>(in.u8());
    if (item == Item::Place) {
      begin_after(LogPlace::read(in));
    } else if (item == Item::Append) {
      const std::uint64_t term = in.varint();
      add_entry(term, SharedBytes{in.bytes()});
    } else if (item == Item::Truncate) {
      remove_after(in.varint());
    } else if (item == Item::Save) {
      saved_ = to_bytes(in.bytes());
    } else if (item == Item::Commit) {
      commit(in.varint());
    } else {
      in.fail();
    }
  }
  PARLEY_ASSERT(in.ok() && "the log is of another backend");
}

void StoredLog::encode(StateWriter& out) const {
  out.bytes(image(entries_.base()));
  out.varint(committed_);
  out.flag(has_stored_place_);
}

}  // namespace parley
