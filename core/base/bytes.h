// SPDX-License-Identifier: Apache-2.0
//
// Byte sequences: owned (Bytes), borrowed (ByteView) and shared (SharedBytes).
// A record is encoded once into SharedBytes; after that only pointers move.
#pragma once

#include <algorithm>
#include <atomic>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <new>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace parley {

using Bytes = std::vector<std::uint8_t>;
using ByteView = std::span<const std::uint8_t>;

inline ByteView view_of(std::string_view text) {
  return {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()};
}

inline std::string_view text_of(ByteView bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

inline Bytes to_bytes(ByteView bytes) {
  return {bytes.begin(), bytes.end()};
}
inline Bytes to_bytes(std::string_view text) {
  return to_bytes(view_of(text));
}

inline bool equal(ByteView left, ByteView right) {
  return left.size() == right.size() &&
         (left.empty() || std::memcmp(left.data(), right.data(), left.size()) == 0);
}

/// Immutable bytes with a shared owner: one allocation, copied by pointer,
/// released by whoever drops it last, on any thread.
class SharedBytes {
 public:
  SharedBytes() = default;

  explicit SharedBytes(ByteView source) : SharedBytes(source, {}) {}
  /// The concatenation of the two.
  SharedBytes(ByteView head, ByteView tail) {
    if (head.empty() && tail.empty()) return;
    append_to(append_to(allocate(head.size() + tail.size(), 0), head), tail);
  }
  /// The same. If `tail` is the end of `donor`, which has no other owner and room for `head`, this
  /// takes the donor's memory and leaves `tail` where it is. `head` lies outside the donor.
  SharedBytes(ByteView head, ByteView tail, SharedBytes& donor) {
    Block* const block = donor.block_;
    const std::size_t size = head.size() + tail.size();
    if (block == nullptr || tail.empty() ||
        tail.data() + tail.size() != data(block) + block->size ||
        size > block->offset + block->size || block->offset + block->size - size > offset_max ||
        block->owners.load(std::memory_order_acquire) != 1) {
      *this = SharedBytes{head, tail};
      return;
    }
    block->offset = static_cast<std::uint32_t>(block->offset + block->size - size);
    block->size = size;
    append_to(data(block), head);
    block_ = std::exchange(donor.block_, nullptr);
  }

  SharedBytes(const SharedBytes& other) noexcept : block_(other.block_) {
    if (block_ != nullptr) block_->owners.fetch_add(1, std::memory_order_relaxed);
  }
  SharedBytes(SharedBytes&& other) noexcept : block_(std::exchange(other.block_, nullptr)) {}
  SharedBytes& operator=(SharedBytes other) noexcept {
    std::swap(block_, other.block_);
    return *this;
  }
  ~SharedBytes() { release(); }

  ByteView view() const {
    return block_ == nullptr ? ByteView{} : ByteView{data(block_), block_->size};
  }
  operator ByteView() const { return view(); }  // NOLINT: a shared buffer is read as a view.
  std::size_t size() const { return block_ == nullptr ? 0 : block_->size; }
  bool empty() const { return block_ == nullptr; }

  friend bool operator==(const SharedBytes& left, const SharedBytes& right) {
    return left.block_ == right.block_ || equal(left.view(), right.view());
  }
  friend std::strong_ordering operator<=>(const SharedBytes& left, const SharedBytes& right) {
    const ByteView a = left.view();
    const ByteView b = right.view();
    return std::lexicographical_compare_three_way(a.begin(), a.end(), b.begin(), b.end());
  }

 private:
  friend class GatheredBytes;

  struct Block {
    std::atomic<std::uint32_t> owners;
    std::uint32_t offset;  ///< Unused bytes between this header and the data.
    std::size_t size;
  };
  /// A short value must not keep a large block alive.
  static constexpr std::size_t offset_max = 64;

  static std::uint8_t* data(Block* block) {
    return reinterpret_cast<std::uint8_t*>(block + 1) + block->offset;
  }

  static std::uint8_t* append_to(std::uint8_t* out, ByteView bytes) {
    if (!bytes.empty()) std::memcpy(out, bytes.data(), bytes.size());
    return out + bytes.size();
  }

  std::uint8_t* allocate(std::size_t size, std::uint32_t offset) {
    void* memory = ::operator new(sizeof(Block) + offset + size);
    block_ = new (memory) Block{.owners = {1}, .offset = offset, .size = size};
    return data(block_);
  }

  void release() noexcept {
    if (block_ == nullptr || block_->owners.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
    block_->~Block();
    ::operator delete(block_);
  }

  Block* block_ = nullptr;
};

}  // namespace parley
