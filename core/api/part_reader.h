// SPDX-License-Identifier: Apache-2.0
//
// A Reader for bytes that arrive in parts, as Object::restore_parts gets them. It holds at most
// one field that spans parts. Like Reader it is total: after a failure every read returns zero or
// nothing, and ok() is false.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/codec.h"

namespace parley {

/// Returns the next part, valid until the next call, and an empty one at the end.
using NextPart = std::function<ByteView()>;

/// Yields `whole` as the only part.
inline NextPart single_part(ByteView whole) {
  return [whole]() mutable { return std::exchange(whole, {}); };
}

class PartReader {
 public:
  /// `next` outlives the reader.
  explicit PartReader(const NextPart& next) : next_(next) {}
  explicit PartReader(NextPart&&) = delete;

  /// The next byte, which stays unread; 0 at the end.
  std::uint8_t peek() { return fill() ? part_.front() : 0; }
  std::uint8_t u8() { return Reader{raw(1)}.u8(); }
  std::uint64_t u64() { return Reader{raw(sizeof(std::uint64_t))}.u64(); }
  std::uint64_t varint() {
    std::uint8_t digits[10] = {};
    std::size_t count = 0;
    do {
      digits[count++] = u8();
    } while (digits[count - 1] >= 0x80 && count < sizeof(digits));
    Reader reader{ByteView{digits, count}};
    const std::uint64_t value = reader.varint();
    if (!reader.finished()) fail();
    return failed_ ? 0 : value;
  }
  /// Valid until the next read.
  ByteView raw(std::uint64_t size) {
    if (size == 0) return {};
    if (fill() && size <= part_.size()) return take(size);
    joined_.clear();
    while (joined_.size() < size) {
      if (!fill()) return fail();
      const ByteView more = take(std::min<std::uint64_t>(size - joined_.size(), part_.size()));
      joined_.insert(joined_.end(), more.begin(), more.end());
    }
    return joined_;
  }
  /// A field of Writer::bytes, valid until the next read.
  ByteView bytes(std::uint64_t size_max = UINT64_MAX) {
    const std::uint64_t size = varint();
    return size <= size_max ? raw(size) : fail();
  }
  /// The next part of what has not been read; empty at the end.
  ByteView next_part() { return fill() ? take(part_.size()) : ByteView{}; }

  bool ok() const { return !failed_; }
  /// Whether everything was read without a failure.
  bool finished() { return !failed_ && !fill(); }
  ByteView fail() {
    failed_ = ended_ = true;
    part_ = {};
    return {};
  }

 private:
  bool fill() {
    if (part_.empty() && !ended_) {
      part_ = next_();
      ended_ = part_.empty();
    }
    return !part_.empty();
  }
  ByteView take(std::uint64_t size) {
    const ByteView taken = part_.first(static_cast<std::size_t>(size));
    part_ = part_.subspan(taken.size());
    return taken;
  }

  const NextPart& next_;
  ByteView part_{};
  Bytes joined_{};
  bool ended_ = false;
  bool failed_ = false;
};

}  // namespace parley
