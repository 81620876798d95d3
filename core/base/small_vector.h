// SPDX-License-Identifier: Apache-2.0
//
// A vector that has room for its first few elements in itself, for values that are made and copied
// all the time and are mostly short. Plugins see it, and they see no library but the standard one.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <cstring>
#include <memory>
#include <type_traits>
#include <utility>

#include "core/base/assert.h"

namespace parley {

/// What has the name of a member of std::vector does the same, but a move invalidates pointers.
template <class T, std::uint32_t within>
requires std::is_trivially_copyable_v<T>
class SmallVector {
 public:
  SmallVector() = default;
  SmallVector(const SmallVector& other) { *this = other; }
  SmallVector(SmallVector&& other) noexcept { take(other); }
  SmallVector& operator=(const SmallVector& other) {
    if (this == &other) return *this;
    resize_for_overwrite(other.size_);
    if (size_ <= within) {
      copy_few(other.data_, data_);
    } else {
      std::copy_n(other.data_, size_, data_);
    }
    return *this;
  }
  SmallVector& operator=(SmallVector&& other) noexcept {
    if (this == &other) return *this;
    release();
    take(other);
    return *this;
  }
  ~SmallVector() { release(); }

  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  T* begin() { return data_; }
  T* end() { return data_ + size_; }
  T& back() { return data_[size_ - 1]; }
  const T* begin() const { return data_; }
  const T* end() const { return data_ + size_; }
  const T& operator[](std::size_t index) const { return data_[index]; }

  void clear() { size_ = 0; }
  /// New elements have any value.
  void resize_for_overwrite(std::size_t size) {
    if (size > capacity_) grow(size);
    size_ = static_cast<std::uint32_t>(size);
  }
  void push_back(T value) {
    resize_for_overwrite(size() + 1);
    back() = value;
  }
  void pop_back() { --size_; }
  void insert(const T* before, T value) {
    const std::ptrdiff_t index = before - data_;
    resize_for_overwrite(size() + 1);
    std::copy_backward(data_ + index, end() - 1, end());
    data_[index] = value;
  }
  void erase(T* first, T* last) {
    size_ = static_cast<std::uint32_t>(std::copy(last, end(), first) - data_);
  }

  friend bool operator==(const SmallVector& left, const SmallVector& right) {
    return left.size_ == right.size_ && std::equal(left.begin(), left.end(), right.begin());
  }
  friend auto operator<=>(const SmallVector& left, const SmallVector& right) {
    return std::lexicographical_compare_three_way(left.begin(), left.end(), right.begin(),
                                                  right.end());
  }

 private:
  /// A copy whose length is known needs no call.
  static void copy_few(const T* from, T* to) { std::memcpy(to, from, sizeof(T) * within); }

  [[gnu::noinline]] void grow(std::size_t size) {
    const std::size_t capacity = std::max(size, std::size_t{capacity_} * 2);
    PARLEY_ASSERT(capacity <= UINT32_MAX);
    T* const larger = std::allocator<T>{}.allocate(capacity);
    std::uninitialized_copy_n(data_, size_, larger);
    release();
    data_ = larger;
    capacity_ = static_cast<std::uint32_t>(capacity);
  }
  void release() {
    if (data_ != own_) std::allocator<T>{}.deallocate(data_, capacity_);
  }
  /// Precondition: this one owns no memory. Effect: the other one is empty.
  void take(SmallVector& other) {
    copy_few(other.own_, own_);
    data_ = other.data_ == other.own_ ? own_ : std::exchange(other.data_, other.own_);
    size_ = std::exchange(other.size_, 0);
    capacity_ = std::exchange(other.capacity_, within);
  }

  T* data_ = own_;
  std::uint32_t size_ = 0;
  std::uint32_t capacity_ = within;
  T own_[within]{};
};

}  // namespace parley
