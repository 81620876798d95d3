// SPDX-License-Identifier: Apache-2.0
//
// A key with its value, in one allocation that trees share. Entries are the keys of the keyspace,
// and also the elements of collections. Reference counts are plain numbers, so all trees that
// share an entry belong to one thread.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <initializer_list>
#include <limits>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

#include "core/base/assert.h"
#include "plugins/object/kv/string_value.h"

namespace parley::kv {

class Collection;
class Defragmentation;

/// 48 bits, so that every client can hold a hash as a number.
std::uint64_t hash_of(std::string_view key);
inline constexpr std::uint64_t hash_max = (std::uint64_t{1} << 48) - 1;

inline constexpr std::int64_t no_deadline = std::numeric_limits<std::int64_t>::max();
/// The sum, kept within the range of deadlines.
std::int64_t shifted_deadline(std::int64_t deadline_ms, std::int64_t by_ms);

/// The start of the value of a packed entry (packing.h). The fields are as in Collection.
struct PackedHead {
  std::uint8_t type;
  std::uint8_t size;
  std::uint16_t charged_bytes;
  std::uint16_t saved_bytes;
};

/// The header is followed by the deadline and the collection or the pages, if it has them, and then
/// by the key and any other value.
class Entry {
 public:
  Entry(const Entry&) = delete;
  Entry& operator=(const Entry&) = delete;

  std::string_view key() const { return {text(), key_size_}; }
  /// The value of an element. A key of the keyspace may have pages, and is read with `string`.
  std::string_view value() const {
    PARLEY_ASSERT(has_pages_ == 0);
    return {text() + key_size_, value_size_};
  }
  /// Empty if the entry holds a collection.
  StringValue string() const {
    if (is_packed()) return {};
    return has_pages_ != 0 ? StringValue{*pages(), value_size_} : StringValue{value()};
  }
  bool is_string() const { return (has_collection_ | is_packed_) == 0; }
  /// Null if the value is a string, or is packed.
  const Collection* collection() const { return collection_pointer(); }
  bool is_packed() const { return is_packed_ != 0; }
  // Precondition of these two: is_packed.
  PackedHead packed_head() const {
    PackedHead head{};
    std::memcpy(&head, text() + key_size_, sizeof head);
    return head;
  }
  std::string_view packed_content() const { return value().substr(sizeof(PackedHead)); }
  /// In the keyspace, the version that WATCH compares. A collection may store any number here.
  std::uint64_t version() const { return std::bit_cast<std::uint64_t>(version_); }
  bool expires() const { return expires_ != 0; }
  std::int64_t deadline_ms() const {
    std::int64_t deadline = no_deadline;
    if (expires()) std::memcpy(&deadline, tail(), field_size);
    return deadline;
  }
  /// When the entry or the first of its elements expires.
  std::int64_t first_deadline_ms() const {
    return has_collection_ == 0 ? deadline_ms() : first_deadline_of_collection();
  }
  /// When the entry or the last of its elements expires, which removes the key.
  std::int64_t last_deadline_ms() const;
  /// The sizes of key and value, and what its collection is charged.
  std::uint64_t bytes() const;
  /// As Collection::saved_bytes.
  std::uint64_t saved_bytes() const;

  // Only Tree::own returns an entry that may be changed.
  Collection* collection() { return collection_pointer(); }
  void set_version(std::uint64_t version) { version_ = std::bit_cast<Halves>(version); }
  /// Pads with zeros. False, and no effect, if the allocation does not suit the new size.
  /// Precondition: the value does not shrink.
  bool resize_value(std::size_t size);
  /// Precondition: the value has these positions.
  void write(std::size_t offset, std::string_view part);

 private:
  friend class EntryPointer;
  friend class Tree;
  /// Keeps the header at 20 bytes.
  using Halves = std::array<std::uint32_t, 2>;
  static constexpr std::size_t field_size = 8;

  Entry() = default;
  std::int64_t first_deadline_of_collection() const;
  const char* tail() const { return reinterpret_cast<const char*>(this + 1); }
  std::size_t fields_size() const {
    return field_size * expires_ + field_size * (has_collection_ | has_pages_);
  }
  const char* text() const { return tail() + fields_size(); }
  char* value_to_change() { return reinterpret_cast<char*>(this + 1) + fields_size() + key_size_; }
  void* held() const {
    void* pointer = nullptr;
    std::memcpy(static_cast<void*>(&pointer), tail() + field_size * expires_, field_size);
    return pointer;
  }
  Collection* collection_pointer() const {
    return has_collection_ != 0 ? static_cast<Collection*>(held()) : nullptr;
  }
  Tree* pages() const { return has_pages_ != 0 ? static_cast<Tree*>(held()) : nullptr; }
  void release() const noexcept {
    if (--owners_ == 0) destroy();
  }
  void destroy() const noexcept;
  /// Moves the entry to a new allocation, which every owner must use from now on.
  const Entry* reallocate();
  /// For a collection or pages. Returns false if the step ended within them.
  bool defragment_value(Defragmentation& run);

  mutable std::uint32_t owners_ = 1;
  std::uint32_t key_size_ : 28 = 0;
  std::uint32_t is_packed_ : 1 = 0;
  std::uint32_t has_pages_ : 1 = 0;
  std::uint32_t expires_ : 1 = 0;
  std::uint32_t has_collection_ : 1 = 0;
  std::uint32_t value_size_ = 0;
  Halves version_{};
};

/// Shares an entry. Precondition of all that make one: key and value are below 256 MiB.
class EntryPointer {
 public:
  static EntryPointer make(std::string_view key, std::string_view value = {},
                           std::uint64_t version = 0, std::int64_t deadline_ms = no_deadline);
  static EntryPointer make(std::string_view key, std::unique_ptr<Collection> collection,
                           std::uint64_t version, std::int64_t deadline_ms);
  /// `value` begins with a PackedHead.
  static EntryPointer make_packed(std::string_view key, std::string_view value,
                                  std::uint64_t version, std::int64_t deadline_ms);
  /// Its key consists of these parts, and it has no value.
  static EntryPointer join(std::initializer_list<std::string_view> parts);
  /// The value is cut, or padded with zeros, to `size`. A long one gets pages.
  static EntryPointer make_sized(std::string_view key, std::string_view value, std::size_t size,
                                 std::uint64_t version, std::int64_t deadline_ms);
  /// With the string or the collection of `source`.
  static EntryPointer make_like(std::string_view key, const Entry& source, std::uint64_t version,
                                std::int64_t deadline_ms);

  EntryPointer() = default;
  /// Another owner of an entry, such as one that a tree holds.
  explicit EntryPointer(const Entry& entry) noexcept : entry_(&entry) { ++entry.owners_; }
  EntryPointer(const EntryPointer& other) noexcept : entry_(other.entry_) {
    if (entry_ != nullptr) ++entry_->owners_;
  }
  EntryPointer(EntryPointer&& other) noexcept : entry_(std::exchange(other.entry_, nullptr)) {}
  EntryPointer& operator=(EntryPointer other) noexcept {
    std::swap(entry_, other.entry_);
    return *this;
  }
  ~EntryPointer() {
    if (entry_ != nullptr) entry_->release();
  }
  const Entry* get() const { return entry_; }
  const Entry* operator->() const { return entry_; }
  const Entry& operator*() const { return *entry_; }

 private:
  friend class Tree;
  /// The entry takes over at most one of these.
  struct Held {
    Collection* collection;
    Tree* pages;
  };
  static EntryPointer allocate(std::string_view key, std::string_view value, std::size_t size,
                               Held held, std::uint64_t version, std::int64_t deadline_ms);

  const Entry* entry_ = nullptr;
};

}  // namespace parley::kv
