// SPDX-License-Identifier: Apache-2.0
//
// A persistent sequence of byte strings, for lists and streams. Consecutive records share a chunk
// of at most 1 KiB, and a longer one has its own. A chunk is the key of an entry in a weighted
// Tree, and every change replaces it. No two neighbouring chunks would fit into one.
//
//   chunk = { size:varint bytes }
//
// Replicas may cut the same records into different chunks, so nothing else may depend on them.
#pragma once

#include <algorithm>
#include <string>

#include "plugins/object/kv/defragmentation.h"
#include "plugins/object/kv/limits.h"

namespace parley::kv {

/// As Writer::varint, without an allocation.
std::string varint_text(std::uint64_t number);

/// Points to a record until its sequence changes. It can be used like a pointer to an Entry.
class Record {
 public:
  Record() = default;
  explicit Record(const char* start) : start_(start) {}

  std::string_view key() const {
    std::size_t size = 0;
    const char* at = start_;
    for (unsigned shift = 0;; shift += 7) {
      const auto byte = static_cast<std::uint8_t>(*at++);
      size |= std::size_t{byte & 0x7FU} << shift;
      if (byte < 0x80) return {at, size};
    }
  }
  const Record* operator->() const { return this; }

 private:
  const char* start_ = nullptr;
};

class Sequence {
  static constexpr std::size_t chunk_records_max = 128;
  /// With the head of its entry, a full chunk fills a size class of the allocator.
  static constexpr std::size_t chunk_size_max = 1024 - sizeof(Entry);

 public:
  /// The position of a record, or the end. Any change of the sequence invalidates it.
  class Cursor {
   public:
    /// False at the end.
    explicit operator bool() const { return static_cast<bool>(chunk_); }
    Record operator*() const { return Record{chunk_->key().data() + offsets_[index_]}; }
    Record operator->() const { return **this; }
    // Precondition of both: there is such a position.
    void next();
    void previous();

   private:
    friend class Sequence;
    void seek(std::size_t index);

    Tree::Cursor chunk_;
    std::size_t index_ = 0;
    std::array<std::uint16_t, chunk_records_max> offsets_{};  ///< Up to that of `index_`.
  };

  std::size_t size() const { return chunks_.weight(); }
  /// The sum of the sizes of the records.
  std::uint64_t bytes() const { return bytes_; }
  /// What the records take in memory, if their chunks are half full.
  std::uint64_t charge() const { return charge_; }
  static std::uint64_t charge_of(std::uint64_t size) {
    return size + std::min(size / 8 + packed_element_charge, element_charge);
  }

  /// The end if the index is not below size().
  Cursor at(std::size_t index) const;
  /// The number of records for which the test holds. Precondition: they come first.
  std::size_t partition_point(const std::function<bool(Record)>& holds) const;

  /// Inserts one record that consists of both parts before the index, which may be size().
  void insert(std::size_t index, std::string_view head, std::string_view rest = {});
  /// Precondition: the records exist.
  void erase(std::size_t first, std::size_t count);
  bool defragment(Defragmentation& run) { return run.visit(0, chunks_); }
  const Tree& chunks() const { return chunks_; }

 private:
  static bool fits(std::size_t records, std::size_t size) {
    return records <= chunk_records_max && size <= chunk_size_max;
  }
  void merge_around(std::size_t first, std::size_t last);

  Tree chunks_;
  std::uint64_t bytes_ = 0;
  std::uint64_t charge_ = 0;
};

}  // namespace parley::kv
