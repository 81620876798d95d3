// SPDX-License-Identifier: Apache-2.0
//
// What agents remember and what they forget: what components keep over a crash, what an entity
// goes on from where its leader crashed, and tables by View, which would grow for ever.
//
// A property that is kept is known by its declaration, so that another version of the protocol
// finds what it still has:
//
//   kept = (declaration:text entries:bytes)*        entries as in agent_records.h
#pragma once

#include <set>
#include <string_view>

#include "plugins/kit/agent/agent_offers.h"

namespace parley {

/// `write` has the property's entries written.
template <class Write>
void keep_property(Writer& out, std::string_view declaration, Write&& write) {
  Bytes entries;
  Writer writer{entries};
  RecordWriter record{writer};
  write(record);
  out.text(declaration);
  out.bytes(entries);
}

/// Calls `read(declaration, record)` for each property; false: nothing is declared like that any
/// more. Fails the reader where entries are not read to their end.
template <class Read>
void recover_properties(Reader& kept, Read&& read) {
  while (kept.remaining() > 0) {
    const std::string_view declaration = kept.text();
    Reader entries{kept.bytes()};
    bool is_known = false;
    {
      // Nothing bounds what a component wrote itself.
      RecordReader record{entries, SIZE_MAX};
      is_known = read(declaration, record);
    }
    if (is_known && !entries.finished()) kept.fail();
  }
}

template <class Entries>
struct Durable {
  std::string_view declaration;
  Entries& entries;
};
template <class Entries>
Durable(std::string_view, Entries&) -> Durable<Entries>;

template <class... Entries>
void write_durable(Writer& out, const Durable<Entries>&... properties) {
  const auto write = [&](const auto& one) {
    if (!has_entries(one.entries)) return;
    keep_property(out, one.declaration,
                  [&](RecordWriter& record) { write_entries(record, one.entries, SIZE_MAX); });
  };
  (write(properties), ...);
}
template <class... Entries>
void read_durable(Reader& kept, const Durable<Entries>&... properties) {
  recover_properties(kept, [&](std::string_view declaration, RecordReader& record) {
    const auto read = [&](const auto& one) {
      if (one.declaration != declaration) return false;
      read_entries(record, one.entries);
      return true;
    };
    return (read(properties) || ...);
  });
}

/// Effect: sets that were cut to fit into the announcement from which an entity goes on have no
/// more than that. For those that accumulate: members say the rest again, and without this nothing
/// could ever be added to it.
template <class Entries>
void forget_rest(Entries& entries) {
  for_each_entry(entries, [](const auto& /*key*/, auto& value) {
    IntegerSet known;
    known.insert(*set_in(value));
    *set_in(value) = std::move(known);
  });
}

/// Of so many views a table by View has entries, beside the entity's own: of the latest that it
/// heard of. What is said of older ones has no effect.
inline constexpr std::size_t views_kept = 8;

/// Whether the table takes a new entry of that view. Effect: those are gone that are too old then.
/// `view_of` gives the view of a key.
template <class Rows, class ViewOf>
bool makes_room(Rows& rows, std::uint64_t view, std::uint64_t own, ViewOf&& view_of) {
  std::set<std::uint64_t> others;
  for (const auto& row : rows) others.insert(view_of(row.first));
  others.erase(own);
  if (others.contains(view)) return true;
  // The entity's own view always has a place, and was another one's before.
  const std::size_t others_max = view == own ? views_kept : views_kept - 1;
  while (others.size() > others_max) {
    const std::uint64_t oldest = *others.begin();
    if (view != own && view < oldest) return false;
    std::erase_if(rows, [&](const auto& row) { return view_of(row.first) == oldest; });
    others.erase(others.begin());
  }
  return true;
}

}  // namespace parley
