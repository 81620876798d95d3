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
/// As Collection::size. Precondition: the entry is no string.
std::size_t elements_count(const Entry& entry);
/// These take null for an absent key.
inline bool holds_collection(const Entry* entry) {
  return entry != nullptr && !entry->is_string();
}
inline StringValue string_of(const Entry* entry) {
  return entry == nullptr ? StringValue{} : entry->string();
}

/// What the quota charges for a packed collection whose keys and values have that many bytes.
constexpr std::uint64_t packed_charge(std::size_t count, std::uint64_t bytes,
                                      std::uint64_t number_size) {
  return packed_collection_charge + bytes + (packed_element_charge + number_size) * count;
}

class Collection {
 public:
  virtual ~Collection() = default;

  virtual Type type() const = 0;
  /// Takes constant time, because the copy shares the trees.
  virtual std::unique_ptr<Collection> clone() const = 0;
  /// The number of elements. A key is removed when this falls to 0, unless it holds a stream.
  virtual std::size_t size() const = 0;
  /// What it would take with an allocation for each element. Work is charged by this size, and so
  /// is the quota below version_with_packed_charges. It takes constant time, and depends only on
  /// the content.
  virtual std::uint64_t charged_bytes() const = 0;
  /// The part of that which packing saves, likewise. The rest is at least what `write` writes.
  virtual std::uint64_t saved_bytes() const = 0;
  /// Writes one part of the canonical encoding: from `position`, which is 0 at first, until at
  /// least `size` bytes are written. Returns the position of the next part, or 0 after the last.
  /// The parts, joined, do not depend on `size`.
  virtual std::uint64_t write(Writer& out, std::uint64_t position, std::size_t size) const = 0;
  /// Passes its trees to Defragmentation::visit until that returns false, and returns the result.
  virtual bool defragment(Defragmentation& run) = 0;
  /// Copies of all its trees, through which Garbage frees the elements in slices.
  virtual std::vector<Tree> trees() const = 0;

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

  /// For a type that packing.h covers, and that writes a number of this size with each element.
  std::uint64_t saved_by_packing(const Tree& elements, std::uint64_t number_size) const {
    if (elements.empty() || elements.size() > packed_elements_max ||
        elements.bytes() > packed_bytes_max)
      return 0;
    return charged_bytes() - packed_charge(elements.size(), elements.bytes(), number_size);
  }
};

/// The most that a collection which is being read may be charged.
struct ChargeLimit {
  std::uint64_t bytes = 0;
  bool counts_savings = false;

  bool is_exceeded_by(const Collection& collection) const {
    const std::uint64_t charge = collection.charged_bytes();
    return charge > bytes && (!counts_savings || charge - collection.saved_bytes() > bytes);
  }
};

/// The usual charge of a tree of elements.
inline std::uint64_t charge_of(const Tree& elements) {
  return elements.bytes() + element_charge * elements.size();
}

/// Collection::write for a type that writes a count and then each element of a Tree or Sequence.
template <class Items, class WriteElement>
std::uint64_t write_elements(const Items& elements, Writer& out, std::uint64_t position,
                             std::size_t size, WriteElement&& write_element) {
  const std::size_t begin = out.size();
  if (position == 0) out.varint(elements.size());
  for (auto at = elements.at(position); at; at.next()) {
    write_element(*at);
    if (++position < elements.size() && out.size() - begin >= size) return position;
  }
  return 0;
}

/// Reads what Collection::write wrote. Total. If the bytes are malformed, it fails the reader and
/// returns null. It also returns null, but does not fail the reader, as soon as the collection is
/// charged more than `charge_max`.
std::unique_ptr<Collection> read_collection(Type type, PartReader& in, ChargeLimit charge_max);

}  // namespace parley::kv
