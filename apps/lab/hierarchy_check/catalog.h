// SPDX-License-Identifier: Apache-2.0
//
// Stores each distinct value once, under a small number. A state of a whole hierarchy is a short
// list of such numbers, and the result of a computation is cached under the numbers of its inputs.
// Two values are the same if their keys are equal byte for byte.
#pragma once

#include <deque>
#include <utility>

#include "apps/lab/explorer/byte_interner.h"
#include "core/base/codec.h"

namespace parley::hierarchy_check {

using Number = std::uint32_t;
inline constexpr Number no_number = UINT32_MAX;

template <class T>
class Catalog {
 public:
  /// Returns the number of the value whose key `write_key(Writer&)` writes. If the key is new,
  /// `make()` computes the value; it must not use this catalog.
  template <class WriteKey, class Make>
  Number number(WriteKey&& write_key, Make&& make) {
    key_.clear();
    Writer out{key_};
    std::forward<WriteKey>(write_key)(out);
    const ByteInterner::Number found = keys_.intern(key_);
    if (found.is_new) values_.push_back(std::forward<Make>(make)());
    return found.id;
  }
  /// The same for a key that is a list of numbers.
  template <class Make>
  Number number(std::initializer_list<std::uint64_t> key, Make&& make) {
    const auto write_key = [&](Writer& out) {
      for (const std::uint64_t part : key) out.varint(part);
    };
    return number(write_key, std::forward<Make>(make));
  }

  /// References stay valid while values are added.
  const T& operator[](Number number) const { return values_[number]; }
  std::size_t size() const { return values_.size(); }
  /// An estimate, for values that each own about `heap_bytes` more.
  std::size_t memory(std::size_t heap_bytes) const {
    return keys_.memory() + values_.size() * (sizeof(T) + heap_bytes);
  }

 private:
  ByteInterner keys_;
  std::deque<T> values_;
  Bytes key_;
};

}  // namespace parley::hierarchy_check
