// SPDX-License-Identifier: Apache-2.0
//
// The value of a key that is not a string. Each type derives from Collection in a folder of its
// own, and has a member `static constexpr Type type_id`, by which Keys finds it.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "core/api/part_reader.h"
#include "plugins/object/kv/defragmentation.h"
#include "plugins/object/kv/limits.h"
#include "plugins/object/kv/meter.h"
#include "plugins/object/kv/tree.h"

namespace parley::kv {

/// Snapshots store these numbers.
enum class Type : std::uint8_t { String, List, Set, SortedSet, Hash, Stream };

/// As the command TYPE prints it.
std::string_view name_of(Type type);
Type type_of(const Entry& entry);
/// These take null for an absent key.
inline bool holds_collection(const Entry* entry) {
  return entry != nullptr && entry->collection() != nullptr;
}
inline StringValue string_of(const Entry* entry) {
  return entry == nullptr ? StringValue{} : entry->string();
}

class Collection {
 public:
  virtual ~Collection() = default;

  virtual Type type() const = 0;
  /// Takes constant time, because the copy shares the trees.
  virtual std::unique_ptr<Collection> clone() const = 0;
  /// The number of elements. A key is removed when this falls to 0, unless it holds a stream.
  virtual std::size_t size() const = 0;
  /// What counts against the quota, in constant time. It depends only on the content, and it is
  /// at least the size of what `write` writes.
  virtual std::uint64_t charged_bytes() const = 0;
  /// What OBJECT ENCODING reports.
  virtual std::string_view encoding() const = 0;
  /// Writes one part of the canonical encoding: from `position`, which is 0 at first, until at
  /// least `size` bytes are written. Returns the position of the next part, or 0 after the last.
  /// The parts, joined, do not depend on `size`.
  virtual std::uint64_t write(Writer& out, std::uint64_t position, std::size_t size) const = 0;
  /// Passes its trees to Defragmentation::visit until that returns false, and returns the result.
  virtual bool defragment(Defragmentation& run) = 0;

  /// The elements that have a deadline, ordered by it. Null if there are none.
  virtual const Tree* by_deadline() const { return nullptr; }
  /// The number of elements that have expired. `size` includes them until they are removed.
  std::size_t expired_count(std::int64_t now_ms) const {
    const Tree* const expiring = by_deadline();
    return expiring == nullptr
               ? 0
               : expiring->lower_bound(static_cast<std::uint64_t>(now_ms) + 1).rank();
  }

 protected:
  Collection() = default;
  Collection(const Collection&) = default;
  Collection& operator=(const Collection&) = default;
};

/// The usual charge of a tree of elements.
inline std::uint64_t charge_of(const Tree& elements) {
  return elements.bytes() + element_charge * elements.size();
}

/// Collection::write for a type that writes a count and then each element of one tree.
template <class WriteElement>
std::uint64_t write_elements(const Tree& elements, Writer& out, std::uint64_t position,
                             std::size_t size, WriteElement&& write_element) {
  const std::size_t begin = out.size();
  if (position == 0) out.varint(elements.size());
  for (Tree::Cursor at = elements.at(position); at; at.next()) {
    write_element(*at);
    if (++position < elements.size() && out.size() - begin >= size) return position;
  }
  return 0;
}

/// Reads what Collection::write wrote. Total. If the bytes are malformed, it fails the reader and
/// returns null. It also returns null, but does not fail the reader, as soon as the collection is
/// charged more than `charge_max`.
std::unique_ptr<Collection> read_collection(Type type, PartReader& in, std::uint64_t charge_max);

}  // namespace parley::kv
