// SPDX-License-Identifier: Apache-2.0
//
// Searches and changes the bytes of a packed collection (packing.h) without building its trees.
// The bytes are those of Collection::write, which only this process has produced, so they are not
// validated. Every operation takes one or two passes over at most packed_elements_max elements.
//
//   hash       = next_sequence:varint count:varint { sequence:varint field:text value:text }
//   set        = count:varint { member:text }
//   sorted set = count:varint { score:u64 member:text }
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "plugins/object/kv/collection.h"

namespace parley::kv {

constexpr bool can_be_packed(Type type) {
  return type == Type::Hash || type == Type::Set || type == Type::SortedSet;
}

/// An element of a collection in either form, with the accessors of an Entry. It is valid until the
/// collection changes.
class Element {
 public:
  Element() = default;
  Element(std::string_view key, std::string_view value, std::uint64_t version,
          std::int64_t deadline_ms = no_deadline)
      : key_(key), value_(value), version_(version), deadline_ms_(deadline_ms) {}
  static Element of(const Entry& entry) {
    return {entry.key(), entry.value(), entry.version(), entry.deadline_ms()};
  }
  /// Nullopt for null.
  static std::optional<Element> of(const Entry* entry) {
    return entry == nullptr ? std::nullopt : std::optional{of(*entry)};
  }

  std::string_view key() const { return key_; }
  std::string_view value() const { return value_; }
  /// The sequence number of a field, or the bits of a score.
  std::uint64_t version() const { return version_; }
  std::int64_t deadline_ms() const { return deadline_ms_; }
  bool expires() const { return deadline_ms_ != no_deadline; }
  std::uint64_t bytes() const { return key_.size() + value_.size(); }

 private:
  std::string_view key_;
  std::string_view value_;
  std::uint64_t version_ = 0;
  std::int64_t deadline_ms_ = no_deadline;
};

/// Refers to the elements of a packed entry. They have the order of the collection's `tree`.
class PackedElements {
 public:
  /// Has no elements.
  explicit PackedElements(Type type) : type_(type) {}
  /// Precondition: the entry is packed.
  explicit PackedElements(const Entry& entry);

  Type type() const { return type_; }
  std::size_t size() const { return size_; }
  std::optional<Element> find(std::string_view key) const;
  /// Precondition: the position exists.
  Element at(std::size_t index) const;
  /// The position of the element, or size() if there is none.
  std::size_t index_of(std::string_view key) const;
  /// As SortedSet::count_below.
  std::size_t count_below(double score, bool or_equal) const;

 private:
  friend class DecodedElements;
  friend class PackedDraft;
  /// An element and the offsets of its record. After the last element, both offsets are the end.
  struct Place {
    Element element{};
    std::size_t index = 0;
    std::size_t begin = 0;
    std::size_t end = 0;

    bool is_element() const { return begin != end; }
  };

  /// The first element for which `stops(element, offset)` holds.
  template <class Stops>
  Place first_where(const Stops& stops) const;
  Place place_of(std::string_view key) const;
  Place place_at(std::size_t index) const;
  /// The offset at which a new element belongs.
  std::size_t offset_for(const Element& element) const;

  Type type_;
  std::size_t size_ = 0;
  std::uint64_t next_sequence_ = 0;  ///< Of a hash.
  std::string_view records_;
};

/// All elements of a packed collection, for code that selects by position as it does in a Tree.
class DecodedElements {
 public:
  struct Cursor {
    const Element* element;

    const Element* operator->() const { return element; }
    void next() { ++element; }
  };

  explicit DecodedElements(const PackedElements& packed);

  std::size_t size() const { return size_; }
  Cursor at(std::size_t index) const { return {elements_.data() + index}; }

 private:
  std::array<Element, packed_elements_max> elements_;
  std::size_t size_ = 0;
};

/// A packed collection that is being changed. Its first change copies the bytes into this object.
class PackedDraft {
 public:
  /// Begins with no elements.
  explicit PackedDraft(Type type) : elements_(type) {}
  PackedDraft(const PackedDraft&) = delete;
  PackedDraft& operator=(const PackedDraft&) = delete;

  /// Begins with the elements of a packed entry instead, which must outlive the draft.
  void open(const Entry& packed);
  const PackedElements& elements() const { return elements_; }
  bool is_changed() const { return elements_.records_.data() == buffer_.data() + head_size_max; }

  /// As Hash::put, Set::add or SortedSet::put, so the result tells whether the element is new. It
  /// is nullopt, and nothing changes, if the collection could not stay packed. Precondition: the
  /// texts are not part of this draft.
  std::optional<bool> put(std::string_view key, std::string_view value, double score);
  bool erase(std::string_view key);
  /// Precondition: these positions exist.
  void erase_range(std::size_t first, std::size_t count);

  /// The same entry that make_collection_entry would return. Precondition: there is an element.
  EntryPointer make_entry(std::string_view key, std::uint64_t version, std::int64_t deadline_ms);
  std::unique_ptr<Collection> unpacked();

 private:
  static constexpr std::size_t varint_size_max = 10;
  static constexpr std::size_t head_size_max = sizeof(PackedHead) + varint_size_max + 1;
  /// Each element has at most one number, and two lengths of at most two bytes.
  static constexpr std::size_t records_size_max =
      packed_bytes_max + packed_elements_max * (varint_size_max + 4);

  /// Replaces the bytes between two offsets with a gap of `size` bytes, and returns the gap.
  char* splice(std::size_t begin, std::size_t end, std::size_t size);
  void write_record(std::size_t begin, std::size_t end, const Element& element);
  /// Writes the counts before the records, and returns the offset in the buffer of the first.
  std::size_t write_counts();
  /// The buffer from that offset to the end of the records.
  std::string_view buffer_from(std::size_t offset) const;

  PackedElements elements_;
  std::uint64_t bytes_ = 0;  ///< Of all keys and values.
  /// It is not initialized, because most commands use little or none of it.
  std::array<char, head_size_max + records_size_max> buffer_;
};

}  // namespace parley::kv
