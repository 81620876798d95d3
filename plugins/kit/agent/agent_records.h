// SPDX-License-Identifier: Apache-2.0
//
// What agents say to each other, by its parts: what members contribute, how that folds, and what
// an entity announces. The same bytes for interpreted and for compiled protocols.
//
//   contribution = of each part (nothing | undefined | entries):2 bits, in varints of 32 parts;
//                  then the entries of those that have some
//   announcement = of each property and shared flow: has entries:u8 [entries]
//   entries      = the value, or count:varint (indexes, value)* by ascending indexes
//   by member    = count:varint (member:varint entries)* by ascending members
//
// Sets of one contribution or announcement are written by what they differ in (set_record.h).
// The entries of a property are a std::optional, or those of its Table if it has indexes.
#pragma once

#include <array>
#include <map>
#include <span>
#include <tuple>

#include "plugins/kit/agent/agent_values.h"
#include "plugins/kit/agent/set_record.h"

namespace parley {

/// By the value of the index, or a std::tuple of them.
template <class Key, class T>
using Table = std::map<Key, T>;

inline constexpr std::size_t table_entries_max = 4'096;

/// Each member's entries, kept apart.
template <class Entries>
struct ByMember {
  std::map<EntityId, Entries> members{};
  friend bool operator==(const ByMember&, const ByMember&) = default;
};

/// What is said of one thing in a round.
enum class SaidState : std::uint8_t { Nothing = 0, Undefined = 1, Some = 2 };

/// `all`: what one lacks is undefined, and takes the others with it.
template <class EntriesOf, Fold fold_of_values = Fold::None, bool wants_all = false>
struct Said {
  using Entries = EntriesOf;
  static constexpr Fold fold = fold_of_values;
  static constexpr bool all = wants_all;

  SaidState state = SaidState::Nothing;
  Entries entries{};
};

// What is done with rows of any kind.

/// Fails the reader unless keys ascend and are at most `rows_max`.
template <class Rows, class ReadKey, class ReadValue>
void read_rows(Reader& in, std::size_t rows_max, Rows& rows, ReadKey&& read_key,
               ReadValue&& read_value) {
  rows.clear();
  const std::uint64_t count = in.varint();
  if (count > rows_max) in.fail();
  for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
    typename Rows::key_type key{};
    read_key(key);
    if (!rows.empty() && !(rows.rbegin()->first < key)) in.fail();
    read_value(rows.emplace_hint(rows.end(), std::move(key), typename Rows::mapped_type{})->second);
  }
}

/// Effect: `held` is the fold of both, row by row. `added` is used up.
template <class Rows, class FoldValues>
void fold_rows(Rows& held, Rows& added, bool all, FoldValues&& fold) {
  if (all) {
    std::erase_if(held, [&](const auto& row) { return !added.contains(row.first); });
    std::erase_if(added, [&](const auto& row) { return !held.contains(row.first); });
  }
  for (auto& [key, value] : added) {
    const auto [place, is_new] = held.try_emplace(key, value);
    if (!is_new) fold(place->second, value);
  }
}

/// The same for one part of two contributions. `fold` says whether anything is left.
template <class Part, class FoldEntries>
void fold_part(Part& held, Part& added, bool all, FoldEntries&& fold) {
  if (added.state == SaidState::Nothing) return;
  const bool lacks = held.state == SaidState::Undefined || added.state == SaidState::Undefined;
  if (held.state == SaidState::Nothing || (lacks && !all)) {
    if (held.state != SaidState::Some) std::swap(held, added);
  } else if (lacks || !fold(held, added)) {
    held = Part{};
    held.state = SaidState::Undefined;
  }
}

inline void write_states(Writer& out, std::span<const SaidState> states) {
  std::uint64_t bits = 0;
  for (std::size_t i = 0; i < states.size(); ++i) {
    bits |= static_cast<std::uint64_t>(states[i]) << (2 * (i % 32));
    if (i % 32 != 31 && i + 1 != states.size()) continue;
    out.varint(bits);
    bits = 0;
  }
}

inline void read_states(Reader& in, std::span<SaidState> states) {
  std::uint64_t bits = 0;
  for (std::size_t i = 0; i < states.size(); ++i) {
    if (i % 32 == 0) bits = in.varint();
    const std::uint64_t state = bits & 3;
    bits >>= 2;
    if (state > static_cast<std::uint64_t>(SaidState::Some)) in.fail();
    states[i] = static_cast<SaidState>(state);
    if ((i % 32 == 31 || i + 1 == states.size()) && bits != 0) in.fail();
  }
}

/// Writes the entries of one record.
class RecordWriter : public Writer {
 public:
  explicit RecordWriter(const Writer& out) : Writer(out) {}
  RecordWriter(const RecordWriter&) = delete;
  RecordWriter& operator=(const RecordWriter&) = delete;
  /// The record's limit of ranges applies only if `is_cut`, which is the same for all of its sets.
  /// The engine sees a truncation by comparing the two forms, so none may happen unasked.
  void set(const IntegerSet& set, bool is_cut = false) {
    if (!sets_) sets_.emplace(*this, 0, SIZE_MAX, is_cut ? set_record_runs_max : SIZE_MAX);
    sets_->write(set);
  }

 private:
  std::optional<SetWriter> sets_{};  ///< Many records have none.
};
inline void write_set(RecordWriter& out, const IntegerSet& set, bool is_cut = false) {
  out.set(set, is_cut);
}

/// Reads them again. Effect: in the end `from` is behind them.
class RecordReader : public Reader {
 public:
  /// Tables with more than `rows_max` entries are malformed. SIZE_MAX lifts all limits.
  explicit RecordReader(Reader& from, std::size_t rows_max = table_entries_max)
      : Reader(from), from_(from), rows_max_(rows_max) {}
  ~RecordReader() { from_ = *this; }
  RecordReader(const RecordReader&) = delete;
  RecordReader& operator=(const RecordReader&) = delete;
  std::size_t rows_max() const { return rows_max_; }
  void set(IntegerSet& set) {
    if (!sets_) sets_.emplace(*this, 0, rows_max_ == SIZE_MAX ? SIZE_MAX : folded_record_runs_max);
    sets_->read(set);
  }

 private:
  Reader& from_;
  std::size_t rows_max_;
  std::optional<SetReader> sets_{};
};
inline void read_set(RecordReader& in, IntegerSet& set) {
  in.set(set);
}

// Entries whose types are known. A key is one index, or a std::tuple of several.

template <class Out, class Key>
void write_key(Out& out, const Key& key, std::size_t ranges_max) {
  write_agent_value(out, key, ranges_max);
}
template <class Out, class... Indexes>
void write_key(Out& out, const std::tuple<Indexes...>& key, std::size_t ranges_max) {
  std::apply([&](const auto&... index) { (write_agent_value(out, index, ranges_max), ...); }, key);
}
template <class Key>
void read_key(RecordReader& in, Key& key) {
  read_agent_value(in, key);
}
template <class... Indexes>
void read_key(RecordReader& in, std::tuple<Indexes...>& key) {
  std::apply([&](auto&... index) { (read_agent_value(in, index), ...); }, key);
}

template <class T>
bool has_entries(const std::optional<T>& entries) {
  return entries.has_value();
}
template <class Key, class T>
bool has_entries(const std::map<Key, T>& entries) {
  return !entries.empty();
}
template <class Entries>
bool has_entries(const ByMember<Entries>& entries) {
  return !entries.members.empty();
}

template <class T>
void write_entries(RecordWriter& out, const std::optional<T>& entries, std::size_t ranges_max) {
  write_agent_value(out, *entries, ranges_max);
}
template <class Key, class T>
void write_entries(RecordWriter& out, const std::map<Key, T>& entries, std::size_t ranges_max) {
  out.varint(entries.size());
  for (const auto& [key, value] : entries) {
    write_key(out, key, ranges_max);
    write_agent_value(out, value, ranges_max);
  }
}
template <class Entries>
void write_entries(RecordWriter& out, const ByMember<Entries>& entries, std::size_t ranges_max) {
  out.varint(entries.members.size());
  for (const auto& [member, own] : entries.members) {
    write_agent_value(out, member, ranges_max);
    write_entries(out, own, ranges_max);
  }
}

template <class T>
void read_entries(RecordReader& in, std::optional<T>& entries) {
  if (!entries) entries.emplace();
  read_agent_value(in, *entries);
}
template <class Key, class T>
void read_entries(RecordReader& in, std::map<Key, T>& entries) {
  read_rows(
      in, in.rows_max(), entries, [&](Key& key) { read_key(in, key); },
      [&](T& value) { read_agent_value(in, value); });
  if (entries.empty()) in.fail();
}
template <class Entries>
void read_entries(RecordReader& in, ByMember<Entries>& entries) {
  read_rows(
      in, fanout_max, entries.members, [&](EntityId& member) { read_agent_value(in, member); },
      [&](Entries& own) { read_entries(in, own); });
}

template <Fold fold, bool all, class T>
bool fold_entries(std::optional<T>& held, const std::optional<T>& added) {
  fold_value(fold, *held, *added);
  return true;
}
template <Fold fold, bool all, class Key, class T>
bool fold_entries(std::map<Key, T>& held, std::map<Key, T>& added) {
  fold_rows(held, added, all, [](T& into, const T& value) { fold_value(fold, into, value); });
  return !held.empty();
}
template <Fold fold, bool all, class Entries>
bool fold_entries(ByMember<Entries>& held, ByMember<Entries>& added) {
  held.members.merge(added.members);
  return true;
}

// Contributions, by their parts.

/// A ByMember with one row.
template <class Entries>
struct OwnRow {
  EntityId self;
  const Entries& entries;
};
template <class Entries>
void write_entries(RecordWriter& out, const OwnRow<Entries>& row, std::size_t ranges_max) {
  out.varint(1);
  write_agent_value(out, row.self, ranges_max);
  write_entries(out, row.entries, ranges_max);
}

/// What a member is about to say, without a copy of it.
template <class View>
struct Saying {
  SaidState state;
  View entries;
};

/// `speaks`: false of a candidate, if the aggregate is [strict].
template <class Entries>
SaidState state_of(const Entries& entries, bool speaks) {
  if (!speaks) return SaidState::Nothing;
  return has_entries(entries) ? SaidState::Some : SaidState::Undefined;
}
template <class Entries>
Saying<const Entries&> saying(const Entries& entries, bool speaks = true) {
  return {state_of(entries, speaks), entries};
}
/// The same where each member's entries are kept apart.
template <class Entries>
Saying<OwnRow<Entries>> saying_as(EntityId self, const Entries& entries, bool speaks = true) {
  return {state_of(entries, speaks), {self, entries}};
}

template <class... Parts>
void write_said(Writer& out, std::size_t ranges_max, const Parts&... parts) {
  write_states(out, std::array<SaidState, sizeof...(Parts)>{parts.state...});
  RecordWriter record{out};
  const auto write = [&](const auto& part) {
    if (part.state == SaidState::Some) write_entries(record, part.entries, ranges_max);
  };
  (write(parts), ...);
}

/// Total.
template <class... Parts>
void read_said(Reader& in, Parts&... parts) {
  std::array<SaidState, sizeof...(Parts)> states{};
  read_states(in, states);
  RecordReader record{in};
  auto read = [&, state = states.begin()](auto& part) mutable {
    part.state = *state++;
    if (part.state == SaidState::Some && record.ok()) return read_entries(record, part.entries);
    part.entries = std::decay_t<decltype(part.entries)>{};
  };
  (read(parts), ...);
}

/// Effect: `held` is the fold of both; `added` is used up.
template <class Part>
void fold_said(Part& held, Part& added) {
  fold_part(held, added, Part::all, [](Part& into, Part& from) {
    return fold_entries<Part::fold, Part::all>(into.entries, from.entries);
  });
}

// Announcements, and the states of agents.

template <class... Entries>
void write_announced(Writer& out, std::size_t ranges_max, const Entries&... entries) {
  RecordWriter record{out};
  const auto write = [&](const auto& one) {
    record.flag(has_entries(one));
    if (has_entries(one)) write_entries(record, one, ranges_max);
  };
  (write(entries), ...);
}

/// Total.
template <class... Entries>
void read_announced(Reader& in, Entries&... entries) {
  RecordReader record{in};
  const auto read = [&](auto& one) {
    if (record.flag()) return read_entries(record, one);
    one = std::decay_t<decltype(one)>{};
  };
  (read(entries), ...);
}

}  // namespace parley
